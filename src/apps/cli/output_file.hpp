// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

#include "cli/at_signal.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Where a command writes bytes: a file, or standard output if the path is "" or "-". A file gets
/// all of its new content at once, in finish(): until then, and if anything goes wrong, it is as
/// it was. What is no regular file, such as a device or a pipe, is written to as the bytes come.
class OutputFile {
 public:
  /// `mode` is a new file's, less the umask. Nothing is opened yet.
  explicit OutputFile(std::string path, mode_t mode = 0666);
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  [[nodiscard]] Result<> write(std::string_view bytes);

  /// Once, after all of the bytes.
  [[nodiscard]] Result<> finish();

 private:
  [[nodiscard]] Result<> open();
  [[nodiscard]] std::unexpected<Error> failed() const;

  std::string path_;
  mode_t mode_;
  int descriptor_ = -1;
  std::string target_ = {};      ///< the file itself, behind links
  std::string unfinished_ = {};  ///< beside it, until finish(); "" if it is written to directly
  std::optional<AtSignal> tidy_ = {};  ///< removes that
};

/// Writes all bytes to an open file. Returns false if that fails, with the reason in `errno`.
[[nodiscard]] bool write_fully(int descriptor, std::string_view bytes);

/// Gives a file this content.
[[nodiscard]] Result<> write_file(const std::string& path, std::string_view bytes, mode_t mode);

/// Creates a folder for results, if it is not there. Before work begins, so that nothing is lost
/// when it can't be one.
[[nodiscard]] Result<> make_folder(const std::string& path);

}  // namespace vcp::cli
