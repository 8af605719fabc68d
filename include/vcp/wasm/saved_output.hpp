// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// The output and files in the saved state of a program. The sources read the state on demand, and
/// fail with `malformed` where it is damaged. Only one of them may be read at a time.
struct SavedOutput {
  struct File {
    std::string path;
    ByteSource content;
  };

  ByteSource output = {};
  std::vector<File> files = {};   ///< those in the output directory, sorted by path
  std::size_t files_omitted = 0;  ///< how many have too long a path, or exceed the limit on size
};

/// Finds the output and files in an untrusted state, without the module. Of the run's invocation it
/// needs the limit on output and the members that describe the file system; without an output
/// directory, it looks for no files. The contents of the input files must outlive the result.
/// Fails with `malformed`, or with the error of the disk.
[[nodiscard]] Result<SavedOutput> read_saved_output(const StartingState& state,
                                                    const Invocation& invocation);

}  // namespace vcp::wasm
