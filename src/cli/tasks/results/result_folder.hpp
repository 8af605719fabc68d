// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <forward_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/files/folder_entry.hpp"
#include "result_record.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Ends the name of the lock beside a saved state. Neither counts as a leftover among results.
inline constexpr const char* kStateLockSuffix = ".vcp-lock";

/// Whether to remove results of earlier runs that this run has not replaced. A failed run keeps
/// them, so that the results of the last successful run are not lost.
enum class EarlierResults : std::uint8_t { keep, remove };

/// The folder of `--out` while one run writes into it.
///
/// A record in the folder distinguishes earlier results from the user's files. A file is removed
/// only if it still has the recorded content. Links inside the folder are never followed; like
/// modified results, they are renamed if a new result needs their path. Files appear atomically
/// and only once they are on disk. Small ones wait for each other, so that one sync serves many.
class ResultFolder {
 public:
  /// The folder is opened on first use. `inputs` are files that the run read; they are not removed.
  explicit ResultFolder(std::string path, const std::set<std::string>& inputs = {});
  ~ResultFolder();
  ResultFolder(const ResultFolder&) = delete;
  ResultFolder& operator=(const ResultFolder&) = delete;

  /// Starts a file. Only one may be open at a time. Fails with `invalid` if the path leads outside
  /// the folder.
  [[nodiscard]] Result<> begin_file(const std::string& path);
  [[nodiscard]] Result<> write(std::string_view bytes);

  /// Completes the file. Fails with `corrupt` if its hash differs from `expected`.
  [[nodiscard]] Result<> end_file(const std::optional<Digest>& expected = {});

  /// Writes a whole file by calling begin_file(), write() and end_file().
  [[nodiscard]] Result<> write_file(const std::string& path, std::string_view bytes);

  /// Ends the run, and warns about any files in the folder that it did not write.
  [[nodiscard]] Result<> finish(EarlierResults earlier);

  /// Returns the paths of the earlier results that have been removed.
  [[nodiscard]] const std::vector<std::string>& removed() const { return removed_; }

 private:
  /// A complete file that still has its temporary name.
  struct WaitingFile {
    std::string path;
    Digest content;
    std::unique_ptr<ReplacingFile> file;
  };

  [[nodiscard]] Result<> open();
  void read_record();
  void save_record();
  [[nodiscard]] bool make_subfolder(const FolderEntry& entry, const std::string& path);
  [[nodiscard]] bool make_room(const FolderEntry& entry, const std::string& path,
                               const Digest& content);
  [[nodiscard]] Result<> place_waiting_files();
  [[nodiscard]] bool set_aside(const FolderEntry& entry, const std::string& path,
                               std::string_view why) const;
  void remove_earlier(const std::string& prefix);
  [[nodiscard]] bool remove_if_unchanged(const FolderEntry& entry, const std::string& path);
  [[nodiscard]] bool remove_unfinished(const std::string& path) const;
  [[nodiscard]] bool remove_if_temporary(const std::string& path) const;
  [[nodiscard]] std::vector<std::string> leftovers() const;
  [[nodiscard]] std::unexpected<Error> failed(const std::string& path) const;

  std::string path_;
  OwnedDescriptor root_;
  ResultRecord earlier_;
  std::map<std::string, Digest> written_;
  std::set<std::pair<dev_t, ino_t>> spared_;  ///< the run's inputs and results
  std::vector<std::string> removed_;
  std::vector<std::string> overwritten_;  ///< replaced files that were not in the record
  std::optional<ReplacingFile> record_;   ///< open for appending, if it could be written

  std::vector<WaitingFile> waiting_;
  std::size_t waiting_bytes_ = 0;
  /// On a signal, these remove the new folders that only have waiting files.
  std::forward_list<SignalCallback> folder_cleanups_;

  std::string file_path_;
  std::unique_ptr<ReplacingFile> file_;
  Sha256 file_hash_;
};

}  // namespace vcp::cli
