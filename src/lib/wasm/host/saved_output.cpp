// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/saved_output.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "files/file_tree.hpp"
#include "state/host_state.hpp"
#include "state/state_file.hpp"
#include "vcp/base/text/state_flaws.hpp"
#include "vcp/base/try.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {
namespace {

struct SharedState {
  std::unique_ptr<const ByteSource> source;  ///< `file` points to it
  StateFile file;
};

/// Reads the output or a file from a state. Each block is a leaf, an unchanged block of an input
/// file, or zeros.
class SavedPartReader {
 public:
  /// `file` is null for the output. It need not outlive the reader.
  SavedPartReader(std::shared_ptr<SharedState> state, std::size_t part, const WritableFile* file)
      : state_(std::move(state)),
        part_(&state_->file.index().parts[part]),
        positions_(state_->file.leaf_positions(part)) {
    if (file == nullptr) return;
    original_ = file->original();
    while (is_shared_.size() * kLeafBytes < original_.size()) {
      is_shared_.push_back(file->is_shared(is_shared_.size()));
    }
  }

  Result<std::size_t> operator()(std::uint64_t offset, std::span<char> out) const {
    if (offset >= part_->size) return 0;
    const std::size_t within = offset % kLeafBytes;
    out =
        out.first(std::min<std::uint64_t>({out.size(), part_->size - offset, kLeafBytes - within}));
    VCP_TRY_ASSIGN(const std::string_view bytes, block(offset / kLeafBytes));
    std::ranges::fill(out, '\0');
    if (within < bytes.size()) bytes.copy(out.data(), out.size(), within);
    return out.size();
  }

 private:
  /// Returns the start of a block, whose rest is zeros.
  [[nodiscard]] Result<std::string_view> block(std::uint64_t number) const {
    if (number < is_shared_.size() && is_shared_[number]) {
      return original_.substr(number * kLeafBytes, kLeafBytes);
    }
    const std::vector<Leaf>& leaves = part_->leaves;
    const auto leaf = std::ranges::lower_bound(leaves, number, {}, &Leaf::number);
    if (leaf == leaves.end() || leaf->number != number) return std::string_view();
    return state_->file.read_leaf(*leaf,
                                  positions_[static_cast<std::size_t>(leaf - leaves.begin())]);
  }

  std::shared_ptr<SharedState> state_;
  const StatePart* part_;
  std::vector<std::uint64_t> positions_;
  std::string_view original_;
  std::vector<bool> is_shared_;  // for each block of the original
};

Result<> add_saved_files(const std::shared_ptr<SharedState>& state, const Invocation& invocation,
                         SavedOutput& saved) {
  VCP_TRY_ASSIGN(const std::string host, state->file.read_part(host_part, kMaxHostStateBytes));
  VCP_TRY_ASSIGN(const auto tree, make_tree(invocation));
  const auto parts = std::span(state->file.index().parts).subspan(fixed_parts);
  VCP_TRY_ASSIGN(const auto numbers, restore_tree(*tree, host, parts));
  FileTree::UnfinishedOutput found = tree->written_so_far();
  saved.files_omitted = found.omitted;
  for (auto& [path, file] : found.files) {
    SavedPartReader reader(state, fixed_parts + numbers.at(file), file);
    saved.files.push_back(
        {.path = std::move(path), .content = {.size = file->size(), .read = std::move(reader)}});
  }
  return {};
}

}  // namespace

Result<SavedOutput> read_saved_output(const StartingState& state, const Invocation& invocation) {
  auto source = std::make_unique<const ByteSource>(state.file);
  VCP_TRY_ASSIGN(StateFile file, StateFile::open(*source, state.hash));
  const std::uint64_t size = file.index().parts[output_part].size;
  // Zeros take no room in a state, so a small one can claim any size.
  if (size > invocation.limits.output_bytes) return refuse_state(StateFlaw::part_too_large);
  const auto shared = std::make_shared<SharedState>(
      SharedState{.source = std::move(source), .file = std::move(file)});
  SavedOutput saved{
      .output = {.size = size, .read = SavedPartReader(shared, output_part, nullptr)}};
  if (invocation.output_directory) VCP_TRY(add_saved_files(shared, invocation, saved));
  return saved;
}

}  // namespace vcp::wasm
