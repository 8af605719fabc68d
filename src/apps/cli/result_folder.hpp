// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/folder_entry.hpp"
#include "cli/result_record.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// What becomes of the results of earlier runs that this run has not replaced. A run that failed
/// keeps them, so that it does not cost the results of the last one that worked.
enum class EarlierResults : std::uint8_t { keep, remove };

/// The folder of `--out` while one run writes into it.
///
/// Its record tells the results of earlier runs from the user's files. Only files that still have
/// the recorded content are removed. Links below the folder are never followed: like changed
/// results, they are renamed if a new result needs their place. Each file appears when it is whole.
class ResultFolder {
 public:
  /// Opens nothing yet. `inputs` are the paths of files that the run read, which are not removed.
  explicit ResultFolder(std::string path, const std::set<std::string>& inputs = {});

  /// Begins a file, of which there is one at a time. Fails with `invalid` if its path leaves the
  /// folder.
  [[nodiscard]] Result<> begin_file(const std::string& path);
  [[nodiscard]] Result<> write(std::string_view bytes);

  /// Puts the file in its place. Fails with `corrupt` if its hash is not the expected one.
  [[nodiscard]] Result<> end_file(const std::optional<Digest>& expected = {});

  /// Does all three for a file in memory.
  [[nodiscard]] Result<> write_file(const std::string& path, std::string_view bytes);

  /// Ends the run, and warns of everything in the folder that it has not written.
  [[nodiscard]] Result<> finish(EarlierResults earlier);

 private:
  [[nodiscard]] Result<> open();
  void read_record();
  void save_record();
  [[nodiscard]] bool make_subfolder(const FolderEntry& entry, const std::string& path);
  [[nodiscard]] bool make_room(const FolderEntry& entry, const Digest& content);
  [[nodiscard]] bool set_aside(const FolderEntry& entry, const std::string& path,
                               std::string_view why) const;
  void remove_earlier(const std::string& prefix);
  [[nodiscard]] bool remove_if_unchanged(const FolderEntry& entry, const std::string& path);
  [[nodiscard]] std::vector<std::string> leftovers() const;
  [[nodiscard]] std::unexpected<Error> failed() const;

  std::string path_;
  OwnedDescriptor root_;
  ResultRecord earlier_;
  std::map<std::string, Digest> written_;
  std::set<std::pair<dev_t, ino_t>> spared_;  ///< the run's inputs and results
  std::vector<std::string> removed_;
  std::vector<std::string> overwritten_;  ///< files that the record does not have
  std::optional<ReplacingFile> record_;   ///< open for more lines, if it could be written

  std::string file_path_;
  std::optional<ReplacingFile> file_;
  Sha256 file_hash_;
};

}  // namespace vcp::cli
