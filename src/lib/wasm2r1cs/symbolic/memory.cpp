// SPDX-License-Identifier: Apache-2.0
#include "memory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "r1cs/advice.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// The maximum number of values that an unknown address may have.
constexpr std::uint64_t kMaxAddressValues = 65'536;

Word word_of(Cell cell) { return {.unknown = cell.unknown, .width = cell.width}; }

/// Returns whether the cells at `address` are all known, or are one word's low bytes in order.
bool is_run(const Memory& memory, std::uint64_t address, unsigned bytes) {
  const Cell first = memory[address];
  if (!first.known() && first.value != 0) return false;
  for (unsigned i = 1; i < bytes; ++i) {
    const Cell next = memory[address + i];
    if (next.unknown != first.unknown || (!next.known() && next.value != i)) return false;
  }
  return true;
}

}  // namespace

template <class Part>
Part& Memory::own(std::shared_ptr<Part>& part) {
  if (part == nullptr) part = copy(Part{});
  if (part.use_count() > 1) part = copy(*part);
  return *part;
}

Memory::Pages& Memory::own_pages() {
  if (pages_.use_count() > 1) pages_ = copy(*pages_);
  return *pages_;
}

Memory::Memory(Network& network, std::uint64_t pages)
    : pages_(std::make_shared<Pages>(pages, Pages::allocator_type(network))) {}

void Memory::grow(std::uint64_t pages) { own_pages().resize(pages_->size() + pages); }

const Memory::Block* Memory::block(std::uint64_t address) const {
  const auto& page = (*pages_)[address / kPageBytes];
  return page == nullptr ? nullptr : (*page)[address % kPageBytes / kBlockBytes].get();
}

Cell Memory::operator[](std::uint64_t address) const {
  const Block* const cells = block(address);
  return cells == nullptr ? Cell{} : (*cells)[address % kBlockBytes];
}

void Memory::set(std::uint64_t address, Cell cell) {
  Page& page = own(own_pages()[address / kPageBytes]);
  own(page[address % kPageBytes / kBlockBytes])[address % kBlockBytes] = cell;
}

void Memory::set(std::uint64_t address, std::string_view bytes) {
  for (const char byte : bytes) set(address++, Cell{.value = static_cast<std::uint8_t>(byte)});
}

std::uint64_t Memory::next_difference(const Memory& a, const Memory& b, std::uint64_t begin) {
  if (a.pages_ == b.pages_) return a.size();
  while (begin < a.size()) {
    if ((*a.pages_)[begin / kPageBytes] == (*b.pages_)[begin / kPageBytes]) {
      begin = (begin / kPageBytes + 1) * kPageBytes;
    } else if (a.block(begin) == b.block(begin)) {
      begin = (begin / kBlockBytes + 1) * kBlockBytes;
    } else if (a[begin] == b[begin]) {
      ++begin;
    } else {
      return begin;
    }
  }
  return a.size();
}

Word MemoryAccess::load(const Memory& memory, const Address& address, unsigned bytes,
                        unsigned width, std::vector<Trap>& traps) {
  const Places range = locate(memory, address, bytes, traps);
  if (range.count == 0) return Words::constant(0, width);
  std::vector<Word> table;
  for (std::uint64_t i = 0; i < range.count; ++i) {
    table.push_back(load_at(memory, range.first + i * range.step, bytes, width));
  }
  return words_.look_up(range.index, table);
}

void MemoryAccess::store(Memory& memory, const Address& address, unsigned bytes, Word value,
                         std::vector<Trap>& traps) {
  const Places range = locate(memory, address, bytes, traps);
  if (!range.index.empty()) network_.count_steps(kStepsToChoose * range.count);
  std::vector<Bit> is_here(std::min<std::uint64_t>(range.count, 1), Bit(true));
  for (std::size_t i = range.index.size(); i-- > 0;) {  // from the highest bit down
    std::vector<Bit> next;
    for (const Bit here : is_here) {
      next.push_back(network_.both(here, !range.index[i]));
      next.push_back(network_.both(here, range.index[i]));
    }
    next.resize(std::min<std::size_t>(next.size(), ((range.count - 1) >> i) + 1), Bit(false));
    is_here = std::move(next);
  }
  for (std::uint64_t i = 0; i < is_here.size(); ++i) {
    const std::uint64_t place = range.first + i * range.step;
    const Word before = load_at(memory, place, bytes, value.width);
    store_at(memory, place, bytes, words_.choose(is_here[i], value, before));
  }
}

Bit MemoryAccess::is_outside(const Linear& bytes, Word address, Word size) {
  return network_.is_negative(bytes - words_.number(address) - words_.number(size));
}

MemoryAccess::Places MemoryAccess::locate(const Memory& memory, const Address& address,
                                          unsigned bytes, std::vector<Trap>& traps) {
  constexpr std::string_view kOutOfBounds = "memory access out of bounds";
  const Linear& place = address.sum;
  const Integer last = Integer{memory.size()} - bytes;
  const Bit outside = network_.is_negative(Linear(last) - place);
  if (outside != Bit(false)) traps.push_back({outside, kOutOfBounds});
  if (outside == Bit(true)) return {.count = 0};
  if (place.known()) return {.first = static_cast<std::uint64_t>(place.low())};

  // All possible addresses are congruent modulo the largest power of two that divides the
  // coefficient of every unknown term.
  unsigned shift = 32;
  for (const auto& [wire, factor] : place.terms()) {
    if (wire == kOne) continue;
    while ((factor & (power(shift) - 1)) != 0) --shift;
  }
  const Integer step = power(shift);
  const Integer first = place.low() + ((place.constant() - place.low()) & (step - 1));
  const Integer max = std::min(last, address.max);
  if (first > max) return {.count = 0};
  const Integer count = ((std::min(place.high(), max) - first) >> shift) + 1;
  if (count > kMaxAddressValues) {
    wasm::refuse(
        Code::too_large,
        fmt::format("an address has {} possible values, but at most {} are supported: "
                    "mask the index, as in table[i & 255], or compare it with constants "
                    "just before it is used. Is the address in allocated memory? {}",
                    static_cast<std::uint64_t>(count), kMaxAddressValues, advice::kAllocation));
  }
  network_.count_steps(4 * static_cast<std::uint64_t>(count));  // a load and a choice for each
  Bits index = network_.bits((place - first).shifted_down(shift));
  // On a path that is not taken, the index may be out of range.
  index.resize(std::min<std::size_t>(index.size(), bit_length(count - 1)), Bit(false));
  return {.first = static_cast<std::uint64_t>(first),
          .step = static_cast<std::uint64_t>(step),
          .count = static_cast<std::uint64_t>(count),
          .index = std::move(index)};
}

Word MemoryAccess::load_at(const Memory& memory, std::uint64_t address, unsigned bytes,
                           unsigned width) {
  Linear sum;
  for (unsigned i = 0; i < bytes;) {
    const Cell first = memory[address + i];
    if (first.known()) {
      sum = sum + Integer{first.value} * power(8 * i);
      ++i;
      continue;
    }
    const unsigned begin = i++;
    while (i < bytes && memory[address + i].unknown == first.unknown &&
           memory[address + i].value == first.value + (i - begin)) {
      ++i;
    }
    const Word word = word_of(first);
    const unsigned size = 8 * (i - begin);
    if (begin == 0 && i == bytes && first.value == 0) {
      return size == word.width && size == width ? word : words_.extend(word, size, false, width);
    }
    sum = sum + words_.part(word, 8U * first.value, size) * power(8 * begin);
  }
  return words_.of(sum, width);
}

void MemoryAccess::store_at(Memory& memory, std::uint64_t address, unsigned bytes, Word value) {
  for (unsigned i = 0; i < bytes; ++i) {
    const auto byte = static_cast<std::uint8_t>(value.known() ? value.value >> (8 * i) : i);
    memory.set(address + i, {.unknown = value.unknown,
                             .value = byte,
                             .width = static_cast<std::uint8_t>(value.known() ? 0 : value.width)});
  }
}

void MemoryAccess::merge(Memory& memory, const Memory& other,
                         const std::function<Word(Word others, Word own)>& choose) {
  for (std::uint64_t at = 0; (at = Memory::next_difference(memory, other, at)) < memory.size();) {
    // Merge up to 8 bytes at a time if they form a single word in both memories.
    unsigned bytes = 8;
    while (bytes > 1 &&
           (at % bytes != 0 || !is_run(memory, at, bytes) || !is_run(other, at, bytes))) {
      bytes /= 2;
    }
    const unsigned width = bytes == 8 ? 64 : 32;
    const Word here = load_at(memory, at, bytes, width);
    const Word there = load_at(other, at, bytes, width);
    store_at(memory, at, bytes, choose(there, here));
    at += bytes;
  }
}

}  // namespace vcp::wasm2r1cs
