// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "compile/configuration.hpp"
#include "host/descriptor.hpp"
#include "rewrite/instantiation.hpp"

namespace vcp::wasm {

/// The initial contents of a module's memory. A large image is kept in an anonymous file and mapped
/// copy-on-write, so that a call pays only for the pages that it touches. Immutable.
class MemoryImage {
 public:
  MemoryImage() = default;
  MemoryImage(std::span<const MemoryPiece> pieces, MemoryLayout layout);

  /// Puts the image into a memory of zeros that is large enough. Returns false on failure.
  [[nodiscard]] bool place(std::uint8_t* base) const;

  /// Returns the start of a used memory to the state in which `place` left it, by overwriting the
  /// pages that were written. They stay mapped, which saves the next call their page faults.
  /// Returns the number of bytes that are restored, or 0 if that failed or is not worth it.
  [[nodiscard]] std::size_t restore(std::span<std::uint8_t> memory) const;

  /// Returns a number that no other mapped image in this process has, or 0 if this one is copied.
  [[nodiscard]] std::uint64_t id() const { return id_; }

  /// Returns the memory that the image itself may occupy.
  [[nodiscard]] std::size_t size() const { return end_ - begin_; }

 private:
  struct Unmap {
    std::size_t bytes;
    void operator()(std::uint8_t* start) const;
  };

  [[nodiscard]] bool is_mapped() const { return file_.get() >= 0; }
  bool write_file(std::span<const MemoryPiece> pieces);
  void copy_into(std::span<std::uint8_t> part, std::size_t address) const;

  Descriptor file_{-1};
  std::unique_ptr<std::uint8_t, Unmap> contents_;  ///< a read-only mapping of the file
  std::uint64_t id_ = 0;
  std::size_t begin_ = 0;  ///< the range of addresses that the file covers, or 0 and the size
  std::size_t end_ = 0;
  std::vector<std::pair<std::uint32_t, std::string>> copied_;
};

}  // namespace vcp::wasm
