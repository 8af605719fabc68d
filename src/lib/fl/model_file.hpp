// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/fl/parallel.hpp"
#include "vcp/fl/safetensors.hpp"

namespace vcp::fl {

/// A range of consecutive parameters in one tensor, processed as a unit.
struct Tile {
  std::size_t tensor;   ///< index of the tensor in the global model's layout
  std::uint64_t first;  ///< index of the first element within the tensor
  std::size_t count;
  std::size_t index;  ///< position among all tiles
};

/// Selects either the tensors that are averaged or those that are copied unchanged.
enum class Part : std::uint8_t { averaged, copied };

/// Splits the tensors selected by `part` into tiles of at most `max_count` elements.
[[nodiscard]] std::vector<Tile> cut_into_tiles(const Layout& layout, std::size_t max_count,
                                               Part part = Part::averaged);

/// The maximum number of runs (groups of consecutive tiles) that are distributed to threads. It is
/// fixed so that per-run sums, added in order, do not depend on the number of threads.
inline constexpr std::size_t kMaxRuns = 64;

using RunBody = std::function<Result<>(std::size_t run, std::span<const Tile> tiles)>;

/// Splits `tiles` into at most `max_runs` runs and calls `body` for each, in parallel. If any fail,
/// returns the error of the lowest-numbered one.
[[nodiscard]] Result<> for_each_run(const ParallelFor& parallel, std::span<const Tile> tiles,
                                    std::size_t max_runs, const RunBody& body);

/// Reads tiles from a safetensors file, whose tensors may be in any order. Tensors that are not
/// combined may be missing from the file, and must not be read in that case. The file is not
/// mapped, so that a bad sector fails one round instead of killing the server. Thread-safe.
class ModelFile {
 public:
  /// Opens a file with any layout.
  [[nodiscard]] static Result<ModelFile> open(const std::filesystem::path& path);

  /// Opens a file that must have the tensors of `expected`, or fails with `invalid`. Tiles then
  /// refer to tensors by their index in `expected`.
  [[nodiscard]] static Result<ModelFile> open(const std::filesystem::path& path,
                                              const Layout& expected);

  [[nodiscard]] const Layout& layout() const { return layout_; }

  /// Reads the undecoded elements of `tile`.
  [[nodiscard]] Result<> read(const Tile& tile, std::span<char> out) const;

 private:
  ModelFile(File file, Layout layout);

  File file_;
  Layout layout_;
  std::vector<std::uint64_t> begins_;  // where each tensor of the expected layout starts
};

/// Writes a safetensors file tile by tile, in any order and from several threads. The file gets its
/// final name only once commit() has synced it, and is deleted if this object is destroyed earlier.
class NewModelFile {
 public:
  [[nodiscard]] static Result<NewModelFile> create(const std::filesystem::path& path,
                                                   const Layout& layout);
  NewModelFile(NewModelFile&&) noexcept = default;
  NewModelFile& operator=(NewModelFile&&) = delete;
  ~NewModelFile();

  [[nodiscard]] Result<> write(const Tile& tile, std::string_view elements);
  [[nodiscard]] Result<> commit();

 private:
  NewModelFile(std::filesystem::path path, File file, const Layout& layout)
      : path_(std::move(path)), file_(std::move(file)), layout_(layout) {}

  [[nodiscard]] static std::filesystem::path unfinished(const std::filesystem::path& path);

  std::filesystem::path path_;  // empty once moved from or committed
  File file_;
  Layout layout_;
};

}  // namespace vcp::fl
