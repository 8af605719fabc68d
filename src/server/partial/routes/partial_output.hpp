// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "rest/state.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/wasm/saved_output.hpp"

namespace vcp::rest {

/// The output of a task at its last verified state. It stays readable after that state has been
/// replaced or deleted.
struct PartialOutput {
  model::TaskPtr task = {};
  Checkpoint checkpoint = {};
  Digest content = {};  ///< the state's file in the content store
  std::uint64_t checkpoints = 0;
  bool is_suspect = false;
  std::vector<MappedFile> inputs = {};  ///< A state holds only the changes to an input file.
  wasm::SavedOutput saved = {};
};

enum class PartialScope : std::uint8_t { output, output_and_files };

/// Opens the verified state of an unfinished task, or the kept one of an ended task. Fails with
/// `conflict` if there is none, or if its hash differs from `expected`.
[[nodiscard]] Async<Result<PartialOutput>> open_partial_output(State& api, model::TaskPtr task,
                                                               std::optional<Digest> expected,
                                                               PartialScope scope);

/// Logs a failure to read a state, and returns the error for the client. Blocks on disk I/O.
[[nodiscard]] Error unreadable_state(State& api, const PartialOutput& partial, Error error);

}  // namespace vcp::rest
