// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/model/node.hpp"
#include "vcp/model/replication.hpp"
#include "vcp/model/set.hpp"
#include "vcp/model/task.hpp"

namespace vcp::scheduler {

// Nearly every line of the scheduler names a record of the model, so it does so unqualified.
using namespace model;

}  // namespace vcp::scheduler
