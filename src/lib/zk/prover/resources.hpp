// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <new>
#include <system_error>

#include "vcp/base/result.hpp"

namespace vcp::zk {

/// Thrown when the caller has asked the prover to stop.
struct Stopped {};

/// Runs `work`. Fails with `unavailable` if it is stopped or runs out of memory or threads.
template <class Work>
auto with_resources(const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const Stopped&) {
    return fail(Code::unavailable, "the proof was stopped");
  } catch (const std::bad_alloc&) {
    return fail(Code::unavailable, "there is not enough memory for this proving key");
  } catch (const std::system_error& error) {
    return fail(Code::unavailable, error.what());
  }
}

}  // namespace vcp::zk
