// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/coordinator.hpp"
#include "state/content/contents.hpp"
#include "state/receipts/receipt_log.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// A consistent snapshot of a coordinator's durable state, as a sealed archive that is read
/// sequentially. The content it includes is not removed while this object exists.
class Backup {
 public:
  ~Backup();
  Backup(const Backup&) = delete;
  Backup& operator=(const Backup&) = delete;

  /// Returns the next chunk of the archive, or an empty string at the end. Blocks on disk I/O.
  [[nodiscard]] Result<std::string> read();

 private:
  friend class Backups;

  /// A file in the archive. For a content file, `content` is the expected digest.
  struct Entry {
    std::string name;
    std::filesystem::path path;
    std::optional<Digest> content = {};
  };
  /// The file that is being read.
  struct Source {
    Entry entry;
    File file;
    std::uint64_t size;
    std::uint64_t offset = 0;
    Sha256 hash = {};
  };

  Backup(Contents::Hold hold, const store::ContentStore& files, std::filesystem::path directory,
         Time now);

  [[nodiscard]] Result<> list_store();
  [[nodiscard]] Entry entry(std::size_t number) const;
  [[nodiscard]] Result<> begin(std::string& part);
  [[nodiscard]] Result<> append_data(std::string& part);
  void note_damage(const Digest& content);

  Contents::Hold hold_;
  const store::ContentStore& files_;
  const std::filesystem::path directory_;  ///< holds the copy of the store
  const Time now_;
  std::uint64_t last_commit_ = 0;
  std::vector<Entry> store_;
  std::vector<Digest> contents_;

  std::size_t next_ = 0;
  std::optional<Source> source_;
  Sha256 hash_;  ///< running hash of the archive so far
  std::size_t damaged_ = 0;
  bool sealed_ = false;
};

/// Makes backups while the coordinator keeps running, one at a time, on its own thread.
class Backups {
 public:
  /// Creates the backup service. `directory` must be on the store's disk and is reserved for
  /// copies; anything a killed process left there is removed. `receipts` must be the options of
  /// the coordinator's receipt log. All references must outlive the returned object.
  [[nodiscard]] static Result<Backups> open(const Core& core, ReceiptLog::Options receipts,
                                            std::filesystem::path directory);

  /// Copies everything that was acknowledged before the call, then checks the copy by opening it
  /// and reading every record. Fails with `conflict` if another backup is in progress, and with
  /// `no_space` if only the disk reserve is left.
  [[nodiscard]] Async<Result<std::unique_ptr<Backup>>> make();

  /// Runs Backup::read on the backup thread. Fails with `no_space` if the disk is full, so that
  /// the space held by the backup can be freed.
  [[nodiscard]] Async<Result<std::string>> read(Backup& backup);

 private:
  Backups(const Core& core, ReceiptLog::Options receipts, std::filesystem::path directory)
      : core_(core), receipts_(std::move(receipts)), directory_(std::move(directory)) {}

  [[nodiscard]] Result<std::unique_ptr<Backup>> copy();
  [[nodiscard]] Result<> finish(Backup& backup);
  [[nodiscard]] Result<> read_all(const store::Backend& copy, std::vector<Digest>& contents) const;

  const Core& core_;
  ReceiptLog::Options receipts_;
  std::filesystem::path directory_;
};

}  // namespace vcp::server
