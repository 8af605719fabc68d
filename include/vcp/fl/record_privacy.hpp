// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/description.hpp"

namespace vcp::fl {

/// The privacy that a job asks its clients to give each record. They choose and add the noise, and
/// do the accounting, so the coordinator only passes these settings on.
struct RecordPrivacy {
  double epsilon = 1;
  double delta = 1e-5;
  double clip = 1;
  double sampling_rate = 1;
  std::uint64_t steps = 1;
  double batch_size = 1;
};

template <class Visitor>
void describe(Visitor& visit, Is<RecordPrivacy> auto& r) {
  visit(r.epsilon, {.name = "epsilon",
                    .help = "What all rounds together may spend.",
                    .least = 0.05,
                    .greatest = 1e3,
                    .required = true});
  visit(r.delta, {.name = "delta", .least = 1e-15, .greatest = 0.1, .required = true});
  visit(r.clip, {.name = "clip",
                 .help = "The greatest L2 norm of one record's gradient.",
                 .least = 1e-9,
                 .greatest = 1e9});
  visit(r.sampling_rate, {.name = "sampling_rate",
                          .help = "The probability that a step uses a record.",
                          .least = 1e-6,
                          .greatest = 1});
  visit(r.steps, {.name = "steps",
                  .help = "The gradient steps of each client in each round.",
                  .least = 1,
                  .greatest = 100'000});
  visit(r.batch_size,
        {.name = "batch_size",
         .help = "What every client divides a step's sum by, as true counts are secret: about "
                 "`sampling_rate` times a public estimate of the mean client's records.",
         .least = 1,
         .greatest = 1e9,
         .required = true});
}

}  // namespace vcp::fl
