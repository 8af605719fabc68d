// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <stop_token>
#include <utility>

namespace vcp {

/// Tells other processes that this one is making a file, so that they wait instead of making it
/// too. It only saves work: two processes may still make the same file, so that must be harmless.
///
/// A claim is an empty file whose holder keeps changing its time. It is not a lock, because shared
/// file systems may lack locks, and a stopped process would keep one. No clocks are compared.
/// Not thread-safe.
class FileClaim {
 public:
  /// The holder should call renew() at least this often.
  static constexpr std::chrono::seconds kRenewal{1};

  struct Terms {
    std::filesystem::path file;          ///< the claim's own file
    std::filesystem::path product;       ///< the file that the holder makes
    std::chrono::milliseconds patience;  ///< the longest wait in all
    /// A claim that has not been renewed for this long is taken over.
    std::chrono::milliseconds silence = 10 * kRenewal;
  };

  /// Blocks until this process holds the claim. Returns an empty claim if the product appears, the
  /// patience ends, a stop is requested or the file cannot be created. In every case, the caller
  /// should then look for the product before it makes it.
  [[nodiscard]] static FileClaim await(const Terms& terms, const std::stop_token& stop);

  FileClaim() = default;
  FileClaim(FileClaim&& other) noexcept { *this = std::move(other); }
  FileClaim& operator=(FileClaim&& other) noexcept;
  ~FileClaim();

  [[nodiscard]] bool is_held() const { return descriptor_ >= 0; }

  /// Shows that the work goes on. Cheap enough to call for every small step.
  void renew();

 private:
  std::filesystem::path file_;
  int descriptor_ = -1;
  std::chrono::steady_clock::time_point renewed_;
};

}  // namespace vcp
