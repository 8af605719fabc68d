// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/signal_callback.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The destination of a command's output: a file, or standard output if the path is "" or "-". A
/// regular file is replaced atomically in finish(), and is unchanged until then or after an error.
/// Other files, such as devices and pipes, are written directly.
class OutputFile {
 public:
  /// `mode` applies to a new file, before the umask. The file is opened on first use.
  explicit OutputFile(std::string path, mode_t mode = 0666);
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  [[nodiscard]] Result<> write(std::string_view bytes);

  /// Completes the file. Call it once, after the last write().
  [[nodiscard]] Result<> finish();

 private:
  [[nodiscard]] Result<> open();
  [[nodiscard]] std::unexpected<Error> failed() const;

  std::string path_;
  mode_t mode_;
  int descriptor_ = -1;
  std::string target_ = {};                     ///< the path with symbolic links resolved
  std::string unfinished_ = {};                 ///< the temporary file; "" when writing directly
  std::optional<SignalCallback> cleanup_ = {};  ///< removes the temporary file on a signal
};

/// Writes all bytes to an open file. Returns false if that fails, with the reason in `errno`.
[[nodiscard]] bool write_fully(int descriptor, std::string_view bytes);

/// Replaces a file's content with `bytes`, as OutputFile does.
[[nodiscard]] Result<> write_file(const std::string& path, std::string_view bytes, mode_t mode);

/// Creates a folder for results unless it exists. Call it before starting the work, so that no
/// results are lost if the folder cannot be created.
[[nodiscard]] Result<> make_folder(const std::string& path);

}  // namespace vcp::cli
