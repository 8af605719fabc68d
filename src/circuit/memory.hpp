// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "counted.hpp"
#include "words.hpp"

namespace vcp::circuit {

/// A byte of memory: its value, or which byte it is of which word, the lowest being 0.
struct Cell {
  std::uint32_t unknown = 0;
  std::uint8_t value = 0;  ///< or the place in the word
  std::uint8_t width = 0;  ///< of the word

  [[nodiscard]] bool known() const { return unknown == 0; }
  friend bool operator==(const Cell&, const Cell&) = default;
};

/// A linear memory. Copies share what neither has written since, so that each side of a branch can
/// have its own. What they take is counted for a network, which must outlive them.
class Memory {
 public:
  static constexpr std::uint64_t kPageBytes = 65'536;

  Memory(Network& network, std::uint64_t pages);

  [[nodiscard]] std::uint64_t size() const { return pages_->size() * kPageBytes; }
  void grow(std::uint64_t pages);

  [[nodiscard]] Cell operator[](std::uint64_t address) const;
  void set(std::uint64_t address, Cell cell);
  void set(std::uint64_t address, std::string_view bytes);

  /// From `begin` on, the first address at which two memories of one size may differ; its size if
  /// there is none.
  [[nodiscard]] static std::uint64_t next_difference(const Memory& a, const Memory& b,
                                                     std::uint64_t begin);

 private:
  static constexpr std::uint64_t kBlockBytes = 512;
  using Block = std::array<Cell, kBlockBytes>;
  using Page = std::array<std::shared_ptr<Block>, kPageBytes / kBlockBytes>;
  using Pages = std::vector<std::shared_ptr<Page>, Counted<std::shared_ptr<Page>>>;

  /// Each gives a part that no other memory has, made if need be.
  template <class Part>
  Part& own(std::shared_ptr<Part>& part);
  Pages& own_pages();
  template <class Part>
  [[nodiscard]] std::shared_ptr<Part> copy(const Part& part) const {
    return std::allocate_shared<Part>(pages_->get_allocator(), part);
  }

  /// Null where all are zero.
  [[nodiscard]] const Block* block(std::uint64_t address) const;

  std::shared_ptr<Pages> pages_;  ///< likewise
};

/// Where a load or a store goes.
struct Address {
  Linear sum;
  Integer most = power(64);  ///< in runs that take the path; `sum` may be greater in others
};

/// Loads and stores. Addresses that are known cost nothing; one that is not is looked for among all
/// that it can be.
class MemoryAccess {
 public:
  MemoryAccess(Network& network, Words& words) : network_(network), words_(words) {}

  /// The number that so many bytes write, of `width` bits.
  Word load(const Memory& memory, const Address& address, unsigned bytes, unsigned width,
            std::vector<Trap>& traps);
  void store(Memory& memory, const Address& address, unsigned bytes, Word value,
             std::vector<Trap>& traps);

  /// Whether some of the `size` bytes from `address` on are not among the first `bytes`.
  Bit is_outside(const Linear& bytes, Word address, Word size);

  [[nodiscard]] Word load_at(const Memory& memory, std::uint64_t address, unsigned bytes,
                             unsigned width);
  static void store_at(Memory& memory, std::uint64_t address, unsigned bytes, Word value);

  /// Chooses between the words in which two memories of the same size differ.
  void merge(Memory& memory, const Memory& other,
             const std::function<Word(Word others, Word own)>& choose);

 private:
  /// The addresses `first`, `first` + `step`, … that an unknown one can be, and which it is.
  struct Places {
    std::uint64_t first = 0;
    std::uint64_t step = 1;
    std::uint64_t count = 1;  ///< 0 if it traps in any case
    Bits index = {};
  };
  Places locate(const Memory& memory, const Address& address, unsigned bytes,
                std::vector<Trap>& traps);

  Network& network_;
  Words& words_;
};

}  // namespace vcp::circuit
