// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "folder_reader.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::cli::exports {

/// Passes the bytes of a file to its argument.
using GiveBytes = std::function<Result<>(const TakeBytes&)>;

/// Writes an exported folder. Files are neither synced nor renamed one by one, because the folder
/// counts only once `finish` has given it a manifest. Thread-safe until then.
class FolderWriter {
 public:
  /// Opens and locks a folder that is new, empty, or left by an unfinished export. Of such an
  /// export, only the content is used again.
  [[nodiscard]] static Result<std::unique_ptr<FolderWriter>> open(const std::string& path);

  explicit FolderWriter(FolderReader reader) : reader_(std::move(reader)) {}

  [[nodiscard]] const FolderReader& reader() const { return reader_; }

  /// Creates a file, which must not exist. `finish` moves it to its place.
  [[nodiscard]] Result<> put(const std::string& file, std::string_view bytes) const;

  /// Keeps content that is at hand, in case `require` asks for it.
  [[nodiscard]] Result<> offer(std::string_view bytes);

  /// Makes content a part of the folder, and calls `give` unless it is already there. Fails with
  /// `corrupt` if that gives other bytes.
  [[nodiscard]] Result<> require(const Digest& hash, const GiveBytes& give);

  /// Copies content that has been required to a new file.
  [[nodiscard]] Result<> copy(const Digest& hash, const std::string& file) const;

  /// Removes the content that was not required, and completes the folder durably. Returns the size
  /// of its content.
  [[nodiscard]] Result<std::uint64_t> finish(std::string_view manifest);

 private:
  /// Content is split by its hash, so that a download rarely delays that of other content.
  struct Shard {
    Mutex mutex;
    std::map<Digest, bool> is_required VCP_GUARDED_BY(mutex);
  };

  [[nodiscard]] Result<> begin();
  [[nodiscard]] Result<> undo_interrupted_finish() const;
  [[nodiscard]] Result<> rewrite_marker(std::string_view text) const;
  [[nodiscard]] Result<> check_places_are_free() const;
  [[nodiscard]] Result<> create(const std::string& file, const GiveBytes& give) const;
  [[nodiscard]] Result<> store(const Digest& hash, const GiveBytes& give, bool is_required);
  [[nodiscard]] bool is_required(const Digest& hash);
  [[nodiscard]] std::unexpected<Error> fail_to_write(const std::string& file) const;

  FolderReader reader_;
  Digest empty_ = sha256("");
  bool is_resumed_ = false;
  std::array<Shard, 256> shards_;
};

}  // namespace vcp::cli::exports
