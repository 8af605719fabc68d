// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/system/mapped_file.hpp"

namespace vcp::zk {

using vcp::MappedFile;

}  // namespace vcp::zk
