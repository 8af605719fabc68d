// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <stop_token>
#include <string_view>

#include "formats/circom.hpp"
#include "vcp/base/random.hpp"

namespace vcp::zk {

/// The random scalars that make a proof zero-knowledge. They are used once and then wiped.
struct Blinding {
  Fr r;
  Fr s;

  Blinding() = default;
  Blinding(const Blinding&) = delete;
  Blinding& operator=(const Blinding&) = delete;
  ~Blinding();
};

/// Returns a random scalar. It is reduced from 384 bits, so it is within 2^-130 of uniform.
[[nodiscard]] Fr random_scalar(Random& random);

/// Creates proofs with one proving key, using one instruction set. Immutable. The bytes of the key
/// file must outlive it. Throws std::bad_alloc or std::system_error if the system runs out of
/// memory or threads.
class KeyProver {
 public:
  virtual ~KeyProver() = default;

  /// Checks that every point in the key's arrays is reduced, on its curve and of order r. Fails
  /// with `invalid` and names the section. If `random` is unpredictable, a G2 point outside the
  /// subgroup is missed with probability 2^-130 (docs/internals/groth16.md).
  [[nodiscard]] virtual Result<> check(unsigned threads, Random& random) const = 0;

  /// Creates a proof from `witness`, which has one number below r per wire, not in Montgomery form.
  /// The proof is valid only if the witness satisfies the circuit. If `stop` is requested, throws
  /// `Stopped` before the next multiexponentiation.
  [[nodiscard]] virtual Proof prove(std::string_view witness, const Blinding& blinding,
                                    unsigned threads, const std::stop_token& stop) const = 0;
};

/// Creates a prover that runs on any CPU. `key` must come from `read_zkey`.
std::unique_ptr<const KeyProver> make_portable_key_prover(const Zkey& key);

#if defined(__x86_64__)
/// Creates a prover that requires Adx::available().
std::unique_ptr<const KeyProver> make_adx_key_prover(const Zkey& key);
#endif

/// Creates the fastest prover that this CPU supports.
std::unique_ptr<const KeyProver> make_key_prover(const Zkey& key);

/// Validates everything in a key except `verifying`, which `prepare` checks. Fails with `invalid`
/// and the reason.
[[nodiscard]] Result<> check_key(const Zkey& key, const KeyProver& prover, unsigned threads,
                                 Random& random);

}  // namespace vcp::zk
