// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "formats/ceremony.hpp"
#include "transcript.hpp"

// The chain of contributions that leads from a first key to a finished one.

namespace vcp::zk {

/// Returns the hash by which a contributor recognises their contribution.
[[nodiscard]] std::string hash_of(const Contribution& contribution);

/// Returns the digest from which a contribution's G2 point is derived. It covers the transcript so
/// far, s and x·s.
[[nodiscard]] std::string transcript_of(const Transcript& before, const G1& s, const G1& sx);

/// Checks that each contribution follows from the previous ones and that the last one's δ is
/// `delta`. Returns the transcript after all contributions.
[[nodiscard]] Result<Transcript> check_contributions(const Contributions& contributions,
                                                     const G1& delta);

/// Checks that each beacon among the contributions was derived from its stated value. Fails with
/// `invalid` if one was not, and with `too_large` if they need more than 2^26 hashes together.
[[nodiscard]] Result<> check_beacons(const Contributions& contributions);

}  // namespace vcp::zk
