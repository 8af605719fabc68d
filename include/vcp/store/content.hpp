// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/file.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"

namespace vcp::store {

/// Where contents come from that are not on this machine's disk, and where new ones are safe: a
/// database, or another store of objects. Any thread.
class ContentOrigin {
 public:
  virtual ~ContentOrigin() = default;

  /// Returns when all of the file is safe there; at once if that content is there already.
  [[nodiscard]] virtual Result<> put(const Digest& digest, const File& file) = 0;

  /// One of the pieces that make up the content, from number 0 on; nothing after the last one.
  [[nodiscard]] virtual Result<std::optional<std::string>> piece(const Digest& digest,
                                                                 std::uint64_t number) = 0;

  /// Nothing happens if it is not there.
  [[nodiscard]] virtual Result<> remove(const Digest& digest) = 0;

  [[nodiscard]] virtual Result<> for_each(const std::function<void(const Digest&)>& visit) = 0;
};

/// Calls `visit` for each file of a ContentStore's directory, which need not exist. Changes
/// nothing.
[[nodiscard]] Result<> for_each_content_file(
    const std::filesystem::path& directory,
    const std::function<void(const Digest&, const std::filesystem::path& file)>& visit);

/// Large bytes on disk, once, by their SHA-256: `DIR/ab/abcdef…`. A file there is whole and synced
/// before anything may refer to it. Calls block on the disk: use them from the compute pool. Any
/// thread, if `random` may be used from any.
class ContentStore {
 public:
  /// Creates the directory if it is not there and removes what unfinished writes left behind. With
  /// an `origin`, which must outlive the store, new content is there too before it has its name
  /// here, and what is not here is fetched when it is read.
  [[nodiscard]] static Result<ContentStore> open(const std::filesystem::path& directory,
                                                 Random& random, ContentOrigin* origin = nullptr);

  /// Bytes on their way in: hashed as they come, nameless until finished, gone if dropped. One
  /// thread at a time. A full disk is `no_space`.
  class Writer {
   public:
    Writer(Writer&&) noexcept;
    Writer& operator=(Writer&&) noexcept;
    ~Writer();

    [[nodiscard]] Result<> append(std::string_view bytes);
    [[nodiscard]] std::uint64_t size() const;

    /// Syncs the file and gives it its name; the writer is used up. Of several writers of the same
    /// content the last one's file stays, which also repairs a damaged one.
    [[nodiscard]] Result<Digest> finish();

   private:
    friend class ContentStore;
    struct State;
    explicit Writer(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
  };

  [[nodiscard]] Result<Writer> create();

  /// `create`, `append` and `finish` in one.
  [[nodiscard]] Result<Digest> put(std::string_view bytes);

  [[nodiscard]] const std::filesystem::path& directory() const { return directory_; }

  /// For a library that writes files by itself: a new path, gone with the next `open` unless
  /// `adopt` takes it.
  [[nodiscard]] std::filesystem::path new_path();

  /// Names a whole and synced file by its contents; of a `new_path`, which is used up.
  [[nodiscard]] Result<Digest> adopt(const std::filesystem::path& file);

  /// The file with that digest, for a library. Does not fetch it: call `size` first for that.
  [[nodiscard]] std::filesystem::path path(const Digest& digest) const;

  /// All of it; `not_found` if it is not there, `corrupt` if the bytes do not have that digest.
  [[nodiscard]] Result<std::string> read(const Digest& digest) const;

  /// `length` bytes from `offset`, fewer at the end; not checked against the digest.
  [[nodiscard]] Result<std::string> read(const Digest& digest, std::uint64_t offset,
                                         std::size_t length) const;

  [[nodiscard]] Result<std::uint64_t> size(const Digest& digest) const;

  /// Calls `visit` for all content that was there throughout, in no order.
  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) const;

  /// Nothing happens if it is not there.
  [[nodiscard]] Result<> remove(const Digest& digest);

 private:
  ContentStore(std::filesystem::path directory, Random& random, ContentOrigin* origin);

  [[nodiscard]] Result<File> open_file(const Digest& digest) const;
  [[nodiscard]] Result<> fetch(const Digest& digest) const;

  std::filesystem::path directory_;
  Random* random_;
  ContentOrigin* origin_;
};

}  // namespace vcp::store
