// SPDX-License-Identifier: Apache-2.0
#include "model_file.hpp"

#include <fcntl.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {

std::vector<Tile> cut_into_tiles(const Layout& layout, std::size_t max_count, Part part) {
  std::vector<Tile> tiles;
  for (std::size_t i = 0; i < layout.tensors.size(); ++i) {
    if (layout.tensors[i].is_combined() != (part == Part::averaged)) continue;
    const std::uint64_t elements = layout.tensors[i].elements();
    for (std::uint64_t first = 0; first < elements; first += max_count) {
      const std::uint64_t count = std::min<std::uint64_t>(max_count, elements - first);
      tiles.push_back({i, first, static_cast<std::size_t>(count), tiles.size()});
    }
  }
  return tiles;
}

Result<> for_each_run(const ParallelFor& parallel, std::span<const Tile> tiles,
                      std::size_t max_runs, const RunBody& body) {
  const std::size_t runs = std::min(max_runs, tiles.size());
  std::vector<Result<>> results(runs);
  parallel(runs, [&](std::size_t run) {
    const std::size_t begin = tiles.size() * run / runs;
    const std::size_t end = tiles.size() * (run + 1) / runs;
    results[run] = body(run, tiles.subspan(begin, end - begin));
  });
  const auto failed = std::ranges::find_if(results, [](const auto& result) { return !result; });
  return failed == results.end() ? Result<>() : std::move(*failed);
}

ModelFile::ModelFile(File file, Layout layout)
    : file_(std::move(file)), layout_(std::move(layout)) {
  for (const Tensor& tensor : layout_.tensors) begins_.push_back(tensor.begin);
}

Result<ModelFile> ModelFile::open(const std::filesystem::path& path) {
  VCP_TRY_ASSIGN(File file, File::open(path, O_RDONLY));
  std::string bytes(kLengthBytes, '\0');
  VCP_TRY(file.read_at(0, bytes));
  VCP_TRY_ASSIGN(const std::uint64_t length, parse_header_length(bytes));
  bytes.resize(length);
  VCP_TRY(file.read_at(kLengthBytes, bytes));
  VCP_TRY_ASSIGN(Layout layout, parse_header(bytes));
  VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
  if (size != layout.file_bytes()) {
    return fail(Code::invalid, path.string() + " does not have the size that its header specifies");
  }
  return ModelFile(std::move(file), std::move(layout));
}

Result<ModelFile> ModelFile::open(const std::filesystem::path& path, const Layout& expected) {
  Result<ModelFile> file = open(path);
  VCP_TRY(file);
  VCP_TRY(check_same_tensors(expected, file->layout_));
  std::map<std::string_view, std::uint64_t> begins;
  for (const Tensor& tensor : file->layout_.tensors) begins.emplace(tensor.name, tensor.begin);
  file->begins_.clear();
  for (const Tensor& tensor : expected.tensors) {
    const auto found = begins.find(tensor.name);
    file->begins_.push_back(found == begins.end() ? 0 : found->second);
  }
  return file;
}

Result<> ModelFile::read(const Tile& tile, std::span<char> out) const {
  const std::size_t width = out.size() / tile.count;
  return file_.read_at(layout_.data_begin() + begins_[tile.tensor] + tile.first * width, out);
}

std::filesystem::path NewModelFile::unfinished(const std::filesystem::path& path) {
  return path.string() + ".unfinished";
}

Result<NewModelFile> NewModelFile::create(const std::filesystem::path& path, const Layout& layout) {
  VCP_TRY_ASSIGN(File file, File::open(unfinished(path), O_RDWR | O_CREAT | O_TRUNC));
  NewModelFile made(path, std::move(file), layout);
  VCP_TRY(made.file_.write_at(0, write_header(layout)));
  return made;
}

NewModelFile::~NewModelFile() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove(unfinished(path_), ignored);
}

Result<> NewModelFile::write(const Tile& tile, std::string_view elements) {
  const Tensor& tensor = layout_.tensors[tile.tensor];
  VCP_CHECK(elements.size() == tile.count * size_of(tensor.dtype));
  return file_.write_at(layout_.data_begin() + tensor.begin + tile.first * size_of(tensor.dtype),
                        elements);
}

Result<> NewModelFile::commit() {
  VCP_TRY(file_.sync());
  VCP_TRY(rename_durably(unfinished(path_), path_));
  path_.clear();
  return {};
}

}  // namespace vcp::fl
