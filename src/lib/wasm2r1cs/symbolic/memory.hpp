// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "counting_allocator.hpp"
#include "words.hpp"

namespace vcp::wasm2r1cs {

/// A byte of memory: either a constant, or a reference to one byte of an unknown word.
struct Cell {
  std::uint32_t unknown = 0;
  std::uint8_t value = 0;  ///< the constant, or the byte's index in the word (0 is the lowest)
  std::uint8_t width = 0;  ///< the word's width in bits

  [[nodiscard]] bool known() const { return unknown == 0; }
  friend bool operator==(const Cell&, const Cell&) = default;
};

/// A copy-on-write linear memory, so that each side of a branch can have its own copy. Allocations
/// count against the memory limit of a network, which must outlive all copies.
class Memory {
 public:
  static constexpr std::uint64_t kPageBytes = 65'536;

  Memory(Network& network, std::uint64_t pages);

  [[nodiscard]] std::uint64_t size() const { return pages_->size() * kPageBytes; }
  void grow(std::uint64_t pages);

  [[nodiscard]] Cell operator[](std::uint64_t address) const;
  void set(std::uint64_t address, Cell cell);
  void set(std::uint64_t address, std::string_view bytes);

  /// Returns the first address at or after `begin` at which two memories of equal size may differ,
  /// or their size if there is none.
  [[nodiscard]] static std::uint64_t next_difference(const Memory& a, const Memory& b,
                                                     std::uint64_t begin);

 private:
  static constexpr std::uint64_t kBlockBytes = 512;
  using Block = std::array<Cell, kBlockBytes>;
  using Page = std::array<std::shared_ptr<Block>, kPageBytes / kBlockBytes>;
  using Pages = std::vector<std::shared_ptr<Page>, CountingAllocator<std::shared_ptr<Page>>>;

  /// Returns a part that is not shared with another memory, creating or copying it if necessary.
  template <class Part>
  Part& own(std::shared_ptr<Part>& part);
  Pages& own_pages();
  template <class Part>
  [[nodiscard]] std::shared_ptr<Part> copy(const Part& part) const {
    return std::allocate_shared<Part>(pages_->get_allocator(), part);
  }

  /// Returns the block that contains `address`, or null if it was never written and is all zeros.
  [[nodiscard]] const Block* block(std::uint64_t address) const;

  std::shared_ptr<Pages> pages_;  ///< a null page is all zeros
};

/// The address of a load or a store.
struct Address {
  Linear sum;
  Integer max = power(64);  ///< bounds `sum`, but only in runs that take the path
};

/// Compiles loads and stores. An access at a known address costs nothing. An access at an unknown
/// address selects among all the addresses that are possible.
class MemoryAccess {
 public:
  MemoryAccess(Network& network, Words& words) : network_(network), words_(words) {}

  /// Loads `bytes` bytes and zero-extends them to a word of `width` bits.
  Word load(const Memory& memory, const Address& address, unsigned bytes, unsigned width,
            std::vector<Trap>& traps);
  void store(Memory& memory, const Address& address, unsigned bytes, Word value,
             std::vector<Trap>& traps);

  /// Returns a bit that is set if `address + size` exceeds `bytes`.
  Bit is_outside(const Linear& bytes, Word address, Word size);

  [[nodiscard]] Word load_at(const Memory& memory, std::uint64_t address, unsigned bytes,
                             unsigned width);
  static void store_at(Memory& memory, std::uint64_t address, unsigned bytes, Word value);

  /// Merges `other` into a memory of the same size, calling `choose` for each word that differs.
  void merge(Memory& memory, const Memory& other,
             const std::function<Word(Word others, Word own)>& choose);

 private:
  /// The possible values of an address (`first`, `first + step`, …) and the index that selects one.
  struct Places {
    std::uint64_t first = 0;
    std::uint64_t step = 1;
    std::uint64_t count = 1;  ///< 0 if the access always traps
    Bits index = {};
  };
  Places locate(const Memory& memory, const Address& address, unsigned bytes,
                std::vector<Trap>& traps);

  Network& network_;
  Words& words_;
};

}  // namespace vcp::wasm2r1cs
