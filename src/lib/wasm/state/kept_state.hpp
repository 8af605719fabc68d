// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "files/storage.hpp"
#include "state_file.hpp"

namespace vcp::wasm {

/// The state of a paused program, hashed but not copied. It is valid until the program resumes.
struct LiveState {
  StateIndex index = {};
  std::string head = {};                  ///< the encoded index
  std::vector<ByteSource> contents = {};  ///< the bytes of each part
};

/// Asked between the leaves of long work, which fails if the answer is an error.
using MayContinue = std::function<Result<>()>;

/// The newest state of a call, on disk. Equal leaves are stored once, and a new state replaces only
/// the leaves that have changed, so two states never take room at once.
class KeptState {
 public:
  explicit KeptState(std::shared_ptr<Storage> storage)
      : storage_(std::move(storage)), disk_unit_(storage_->disk_unit()) {}

  /// Returns the disk space that this state would take.
  [[nodiscard]] std::uint64_t disk_bytes(const StateIndex& index) const;

  /// Stores `state`. After a failure, no state is left.
  [[nodiscard]] Result<> replace(const LiveState& state, const MayContinue& may_continue);

  /// Returns the state as a file. Thread-safe, because the state can no longer be replaced.
  [[nodiscard]] ByteSource into_file() &&;

 private:
  using Slots = std::map<Digest, std::shared_ptr<StoredFile>>;

  /// A leaf of the state's file.
  struct Piece {
    std::uint64_t end = 0;
    std::uint32_t size = 0;
    StoredFile* slot = nullptr;
    bool is_new = false;
  };

  [[nodiscard]] std::uint64_t on_disk(std::uint64_t bytes) const {
    return (bytes + disk_unit_ - 1) / disk_unit_ * disk_unit_;
  }
  void assign_slots(const StateIndex& index);
  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<char> out) const;

  std::shared_ptr<Storage> storage_;
  std::uint64_t disk_unit_;
  std::string head_;
  Slots slots_;  // A slot may be longer than its leaf, but takes the same disk space.
  std::vector<Piece> pieces_;
};

}  // namespace vcp::wasm
