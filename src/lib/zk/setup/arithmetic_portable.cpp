// SPDX-License-Identifier: Apache-2.0
#include "arithmetic_on.hpp"
#include "field/portable.hpp"

namespace vcp::zk {

std::unique_ptr<const SetupArithmetic> make_portable_setup_arithmetic() {
  return std::make_unique<SetupArithmeticOn<Portable>>();
}

}  // namespace vcp::zk
