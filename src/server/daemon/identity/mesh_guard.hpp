// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "data_directory.hpp"
#include "formats.hpp"
#include "progress_file.hpp"
#include "stored_mesh.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {

class AutoTls;

/// Opens the store of a data directory only if the two belong to the same mesh, and prevents the
/// log of receipts from being continued after the store has lost commits. Not thread-safe.
class MeshGuard {
 public:
  struct Options {
    std::filesystem::path data_dir;
    std::string log_name = {};  ///< name for the first key
    bool accept_data_loss = false;
    bool is_new_log_wanted = false;  ///< see begin_new_log
    AutoTls* auto_tls = nullptr;  ///< if set, it is opened for the mesh, and must outlive the guard
    /// The setting `content` of a coordinator. Commands that need no content leave it unset.
    std::optional<std::string> content = {};
  };

  /// Reads the data directory, and fails if its parts belong to different meshes.
  [[nodiscard]] static Result<std::unique_ptr<MeshGuard>> create(Options options);

  /// Opens the store in the data directory, creating it on the first start.
  [[nodiscard]] Result<std::unique_ptr<store::Backend>> open_local();

  /// Opens the database. While this coordinator is a standby, the guard checks everything that it
  /// reads. The guard must outlive the result.
  [[nodiscard]] Result<std::unique_ptr<store::SharedStore>> open_shared(
      const std::string& url, const std::stop_token& stop = {});

  /// Prepares the records for a coordinator, and returns the keys that sign their log. A mesh
  /// without an identity gets one, and a mesh that has lost commits gets a new log. `lead` is null
  /// for a local store.
  [[nodiscard]] Result<std::vector<log::SignerKey>> claim(store::Backend& records,
                                                          store::SharedStore::Leadership* lead);

  [[nodiscard]] DataDirectory& directory() { return directory_; }

  /// Returns the note that was last read from the database or created by `claim`.
  [[nodiscard]] const SharedNote& note() const { return note_; }

  [[nodiscard]] ProgressFile& progress() { return progress_; }

 private:
  MeshGuard(Options options, DataDirectory directory);

  [[nodiscard]] Result<> check_note_keys() const;
  [[nodiscard]] Result<> check_note_authority() const;
  [[nodiscard]] Result<> read_note(std::string_view text);
  [[nodiscard]] Result<> check_and_follow();
  [[nodiscard]] Result<> follow();
  void warn_of_other_keys();
  [[nodiscard]] Result<> ask_to_end(const std::string& log_name);
  [[nodiscard]] std::optional<Progress> progress_of(const store::Backend& replica) const;
  [[nodiscard]] Result<> check_old_replica(const store::Backend& records) const;
  [[nodiscard]] Result<std::filesystem::path> set_replica_aside();
  [[nodiscard]] Result<std::filesystem::path> set_aside();

  [[nodiscard]] Result<> check_content_setting(const store::Backend& records) const;
  [[nodiscard]] Result<> check_content(const store::Backend& records, StoreLocation place);
  [[nodiscard]] Result<std::string> name_log(const StoredMesh& stored);
  [[nodiscard]] Result<std::optional<Loss>> compare(const store::Backend& records,
                                                    const StoredMesh& stored,
                                                    const std::string& log_name);
  [[nodiscard]] std::optional<Loss> other_reason_to_end(const StoredMesh& stored,
                                                        const std::string& log_name) const;

  const Options options_;
  DataDirectory directory_;
  ProgressFile progress_;
  SystemRandom random_;
  store::SharedStore* shared_ = nullptr;
  SharedNote note_;
  std::vector<std::string> key_warnings_;  ///< logged warnings that still apply
  std::optional<std::uint64_t> followed_;  ///< the position at which the copy was last checked
  std::string reported_log_;               ///< the log whose loss was last reported
  bool is_set_aside_ = false;              ///< content was set aside since the records last matched
};

}  // namespace vcp::daemon
