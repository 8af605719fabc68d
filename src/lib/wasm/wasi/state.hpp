// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "descriptors.hpp"

namespace vcp::wasm {

class FileTree;

/// The virtual clock that a program sees. It has a fixed start, and advances only when the program
/// reads it or sleeps, so identical runs see identical times. A running clock adds to it.
class ProgramClock {
 public:
  /// 2000-01-01T00:00:00Z.
  static constexpr std::uint64_t kRealtimeStartNs = 946'684'800'000'000'000;
  /// How far each read advances the clock.
  static constexpr std::uint64_t kStepNs = 1'000;

  /// Advances the clock by one step and returns the elapsed nanoseconds.
  std::uint64_t tick() {
    advance_to(elapsed_ns_ + kStepNs);
    return elapsed_ns_;
  }

  [[nodiscard]] std::uint64_t elapsed_ns() const { return elapsed_ns_; }

  /// Advances the clock to the given time, without actually sleeping.
  void advance_to(std::uint64_t elapsed_ns) {
    if (elapsed_ns > elapsed_ns_) elapsed_ns_ = elapsed_ns < kEndNs ? elapsed_ns : kEndNs;
  }

 private:
  static constexpr std::uint64_t kEndNs = std::uint64_t{1} << 62;

  std::uint64_t elapsed_ns_ = 0;
};

/// Random bytes that depend only on the seed: the ChaCha20 key stream with the seed as its key
/// (RFC 8439, with a nonce and initial counter of 0).
class ProgramRandom {
 public:
  using Seed = std::array<std::uint8_t, 32>;

  explicit ProgramRandom(const Seed& seed) : seed_(seed) {}

  /// Fills `out` with the next bytes of the stream, which is 256 GiB long.
  void fill(std::span<std::uint8_t> out);

  [[nodiscard]] std::uint64_t position() const { return position_; }
  void seek(std::uint64_t position) { position_ = position; }

 private:
  static constexpr std::size_t kBlockBytes = 64;

  /// Fills `out` with whole blocks of the stream. Each platform defines this.
  void key_stream(std::uint32_t first_block, std::span<std::uint8_t> out) const;

  Seed seed_;
  std::uint64_t position_ = 0;
};

/// The state that the preview 1 functions keep between calls.
struct WasiState {
  explicit WasiState(const ProgramRandom::Seed& seed) : random(seed) {
    for (const int number : {0, 1, 2}) descriptors.emplace_back(Stream{number});
  }

  ProgramClock clock;
  ProgramRandom random;
  std::size_t input_position = 0;
  /// Null if there is nothing to read or write. It outlives the descriptors, so that it can release
  /// the disk space of files that were left open.
  std::shared_ptr<FileTree> files;
  std::vector<ProgramDescriptor> descriptors;  ///< indexed by descriptor number
  FileNumbers file_numbers;
  std::int32_t exit_code = 0;
};

}  // namespace vcp::wasm
