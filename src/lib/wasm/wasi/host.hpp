// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>

#include <string>

#include "functions.hpp"

/// Translation of host file metadata and errors into the form that programs see.
namespace vcp::wasm::wasi {

/// Returns the WASI type for `mode`; `unknown` for types that programs cannot open.
[[nodiscard]] FileType file_type(mode_t mode);

/// Returns a file's type, size and virtual inode number. Reveals nothing else about the host.
[[nodiscard]] FileStat file_state(Call& call, const struct stat& status);

/// Returns the current size of the file in bytes.
[[nodiscard]] uint64_t size_of(const OpenFile& file);

/// Translates a host `errno` to a WASI error. Also stops the call if it indicates a host failure.
[[nodiscard]] Errno host_error(Call& call, int error);

/// Returns a path through which `host` can be reopened.
[[nodiscard]] std::string path_of(const Descriptor& host);

}  // namespace vcp::wasm::wasi
