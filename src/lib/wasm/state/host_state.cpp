// SPDX-License-Identifier: Apache-2.0
#include "host_state.hpp"

#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "fields.hpp"
#include "tree_state.hpp"
#include "vcp/base/text/state_flaws.hpp"

namespace vcp::wasm {
namespace {

/// The alternatives of ProgramDescriptor.
enum class DescriptorKind : std::uint8_t { closed, stream, file, directory };

/// Returns the shortages that last. The others are found when the program ends.
std::array<bool*, 4> lasting_shortages(Shortages& shortages) {
  return {&shortages.memory, &shortages.scratch_space, &shortages.file_names, &shortages.dev_null};
}

/// `tree` is null only if the call has none, and then no file or directory is open.
void write_descriptor(const ProgramDescriptor& descriptor, FieldWriter& out, TreeWriter* tree) {
  out.number(descriptor.index());
  if (const auto* stream = std::get_if<Stream>(&descriptor)) {
    out.number(static_cast<std::uint64_t>(stream->number));
  } else if (const auto* file = std::get_if<OpenFile>(&descriptor)) {
    tree->write_open(std::get<TreeNodePtr>(file->location));
    out.number(file->rights);
    out.number(file->position);
    out.number(file->flags);
  } else if (const auto* directory = std::get_if<OpenDirectory>(&descriptor)) {
    tree->write_open(std::get<TreeNodePtr>(directory->location));
    out.flag(!directory->name.empty());
    out.number(directory->rights);
    out.number(directory->inheritable_rights);
    out.text(directory->listing);
  }
}

OpenFile read_open_file(FieldReader& in, const TreeNodePtr& node) {
  const bool is_device = node->is(wasi::FileType::device);
  OpenFile file{.location = node,
                .rights = in.number(),
                .position = in.number(is_device ? UINT64_MAX : wasi::kMaxPosition),
                .flags = static_cast<std::uint16_t>(in.number(UINT16_MAX))};
  in.require(is_device || node->is(wasi::FileType::regular));
  in.require(node->writable || (file.rights & wasi::kRightWrite) == 0);
  return file;
}

OpenDirectory read_open_directory(FieldReader& in, const TreeNodePtr& node,
                                  std::size_t& listing_room) {
  OpenDirectory directory{.location = node,
                          .name = in.flag() ? "/" : "",
                          .rights = in.number(),
                          .inheritable_rights = in.number(),
                          .listing = std::string(in.text(listing_room))};
  listing_room -= directory.listing.size();
  in.require(node->is(wasi::FileType::directory));
  return directory;
}

std::vector<ProgramDescriptor> read_descriptors(FieldReader& in, TreeReader* tree) {
  std::vector<ProgramDescriptor> descriptors(
      static_cast<std::size_t>(in.number(wasi::kMaxDescriptorsWithTree)));
  std::size_t listing_room = wasi::kMaxListingBytes;
  for (ProgramDescriptor& descriptor : descriptors) {
    const auto kind =
        static_cast<DescriptorKind>(in.number(std::to_underlying(DescriptorKind::directory)));
    if (kind == DescriptorKind::stream) descriptor = Stream{static_cast<int>(in.number(2))};
    if (kind == DescriptorKind::closed || kind == DescriptorKind::stream) continue;
    const TreeNodePtr node = tree != nullptr ? tree->read_open() : nullptr;
    if (!in.require(node != nullptr)) break;
    if (kind == DescriptorKind::file) {
      descriptor = read_open_file(in, node);
    } else {
      descriptor = read_open_directory(in, node, listing_room);
    }
  }
  return descriptors;
}

}  // namespace

HostState save_host(Call& call) {
  const WasiState& wasi = call.wasi;
  FieldWriter out;
  out.number(wasi.clock.elapsed_ns());
  out.number(wasi.random.position());
  out.number(wasi.input_position);
  for (const bool* shortage : lasting_shortages(call.shortages)) out.flag(*shortage);
  std::optional<TreeWriter> tree;
  if (wasi.files) tree.emplace(*wasi.files, out);
  out.number(wasi.descriptors.size());
  for (const ProgramDescriptor& descriptor : wasi.descriptors) {
    write_descriptor(descriptor, out, tree ? &*tree : nullptr);
  }
  std::vector<WritableFile*> files;
  if (tree) files = tree->finish();
  return {.bytes = std::move(out.bytes), .files = std::move(files)};
}

Result<std::vector<WritableFile*>> restore_host(Call& call, std::string_view bytes,
                                                std::span<const StatePart> parts) {
  WasiState& wasi = call.wasi;
  FieldReader in(bytes);
  wasi.clock.advance_to(in.number());
  wasi.random.seek(in.number());
  wasi.input_position = static_cast<std::size_t>(in.number(call.invocation.input.size()));
  for (bool* shortage : lasting_shortages(call.shortages)) *shortage = in.flag();
  std::optional<TreeReader> tree;
  if (wasi.files) tree.emplace(*wasi.files, in, parts);
  wasi.descriptors = read_descriptors(in, tree ? &*tree : nullptr);
  std::vector<WritableFile*> files;
  if (tree) files = tree->finish();
  // One state must not have two encodings, or an honest node would give it another hash.
  if (!in.require(files.size() == parts.size()) || save_host(call).bytes != bytes) {
    return refuse_state(StateFlaw::malformed_host);
  }
  return files;
}

Result<std::map<const WritableFile*, std::size_t>> restore_tree(FileTree& tree,
                                                                std::string_view bytes,
                                                                std::span<const StatePart> parts) {
  // The clock, two positions and the four lasting shortages come first.
  constexpr int kNumbersBeforeTree = 7;
  FieldReader in(bytes);
  for (int i = 0; i < kNumbersBeforeTree; ++i) in.number();
  TreeReader reader(tree, in, parts);
  read_descriptors(in, &reader);  // Deleted files that are still open have parts too.
  const std::vector<WritableFile*> files = reader.finish();
  if (!in.require(in.remaining() == 0)) return refuse_state(StateFlaw::malformed_host);
  std::map<const WritableFile*, std::size_t> indexes;
  for (std::size_t i = 0; i < files.size(); ++i) indexes[files[i]] = i;
  return indexes;
}

}  // namespace vcp::wasm
