// SPDX-License-Identifier: Apache-2.0
#include "arithmetic_on.hpp"
#include "field/adx.hpp"

#if defined(__x86_64__)

namespace vcp::zk {

std::unique_ptr<const SetupArithmetic> make_adx_setup_arithmetic() {
  return std::make_unique<SetupArithmeticOn<Adx>>();
}

}  // namespace vcp::zk

#endif
