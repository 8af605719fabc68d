// SPDX-License-Identifier: Apache-2.0

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared_file.hpp"
#include "tree.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/scratch.hpp"
#include "wasi.hpp"

namespace vcp::wasm {

Result<std::shared_ptr<FileTree>> make_tree(const Invocation& invocation) {
  const auto& output = invocation.output_directory;
  const auto& scratch = invocation.scratch;
  std::shared_ptr<Storage> storage;
  if (output || scratch) {
    VCP_TRY_ASSIGN(storage, Storage::create(output ? output->storage : scratch->storage));
  }
  auto tree = std::make_shared<FileTree>(invocation.files, output, std::move(storage), scratch);
  if (invocation.dev_null) tree->add_dev_null();
  if (output && output->inputs_writable) VCP_TRY(tree->make_inputs_writable());
  return tree;
}

void open_tree(Call& call) {
  const Invocation& invocation = call.invocation;
  const auto& output = invocation.output_directory;
  const auto& scratch = invocation.scratch;
  if (invocation.files.empty() && !output && !scratch && !invocation.dev_null) return;
  if (scratch) {
    std::string problem = scratch_input_problem(invocation.files);
    if (!problem.empty()) return call.stop(RunStatus::output_too_large, std::move(problem));
  }
  auto tree = make_tree(invocation);
  if (!tree) return wasi::stop_on_file_error(call, tree.error());
  call.wasi.files = std::move(*tree);
  call.wasi.descriptors.emplace_back(wasi::open_directory(call.wasi.files->root(), "/"));
}

namespace wasi {
namespace {

/// Preview 1's `dirent`, which is followed by the name. The cookie is the offset of the next entry
/// in the listing.
struct EntryHeader {
  uint64_t next_cookie;
  uint64_t inode;
  uint32_t name_bytes;
  uint32_t type;
};
static_assert(sizeof(EntryHeader) == 24 && offsetof(EntryHeader, type) == 20);

std::size_t listing_bytes(const Call& call) {
  std::size_t total = 0;
  for (const ProgramDescriptor& descriptor : call.wasi.descriptors) {
    const auto* directory = std::get_if<OpenDirectory>(&descriptor);
    if (directory != nullptr) total += directory->listing.size();
  }
  return total;
}

Errno read_entries(Call& call, const TreeNodePtr& directory, Entries& entries) {
  Errno error = entries.add({".", directory->inode, FileType::directory});
  if (error == Errno::success) {
    error = entries.add({"..", directory->dotdot_inode(), FileType::directory});
  }
  for_each_entry(*directory, [&](std::string_view name, const TreeNodePtr& node) {
    if (error != Errno::success || call.stopped()) return false;
    error = entries.add({std::string(name), node->inode, node->type});
    return true;
  });
  return error;
}

/// Takes a new snapshot of the directory's entries.
Errno list(Call& call, OpenDirectory& directory) {
  directory.listing.clear();
  Entries entries(call);
  const auto* node = std::get_if<TreeNodePtr>(&directory.location);
  const Errno error = node != nullptr ? read_entries(call, *node, entries)
                                      : shared_file(directory.location).list(call, entries);
  if (error != Errno::success) return error;
  std::string& listing = directory.listing;
  for (const Entry& entry : entries.all) {
    const EntryHeader head{
        .next_cookie = listing.size() + sizeof(EntryHeader) + entry.name.size(),
        .inode = entry.inode,
        .name_bytes = static_cast<uint32_t>(entry.name.size()),
        .type = std::to_underlying(entry.type),
    };
    listing.append(reinterpret_cast<const char*>(&head), sizeof head).append(entry.name);
  }
  return Errno::success;
}

}  // namespace

Entries::Entries(Call& call) : call_(call), room_(kMaxListingBytes - listing_bytes(call)) {}

Errno Entries::add(Entry entry) {
  const std::size_t size = sizeof(EntryHeader) + entry.name.size();
  if (size > room_) return Errno::out_of_memory;
  room_ -= size;
  all.push_back(std::move(entry));
  if (call_.charge(size)) call_.check_time();
  return Errno::success;
}

Errno fd_prestat_get(Call& call, uint32_t fd, uint32_t result) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr || directory->name.empty()) return Errno::bad_descriptor;
  const uint64_t name_bytes = directory->name.size();
  return store_result(call, result,
                      name_bytes << 32);  // the low byte is 0: a directory
}

Errno fd_prestat_dir_name(Call& call, uint32_t fd, uint32_t pointer, uint32_t size) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr || directory->name.empty()) return Errno::bad_descriptor;
  const std::string& name = directory->name;
  if (size < name.size()) return Errno::name_too_long;
  if (!call.in_memory(pointer, name.size())) return Errno::fault;
  if (call.charge(name.size())) call.write(pointer, name);
  return Errno::success;
}

Errno fd_readdir(Call& call, uint32_t fd, uint32_t pointer, uint32_t size, uint64_t cookie,
                 uint32_t result) {
  auto* directory = open_as<OpenDirectory>(call, fd);
  if (directory == nullptr) return descriptor_error(call, fd, Errno::not_a_directory);
  if (!call.in_memory(pointer, size)) return Errno::fault;
  if (cookie == 0) {
    if (const Errno error = list(call, *directory); error != Errno::success) return error;
  }
  if (cookie > directory->listing.size()) return Errno::invalid;
  const auto part = std::string_view(directory->listing).substr(cookie, size);
  if (!call.charge(part.size())) return Errno::success;
  call.write(pointer, part);
  return store_result(call, result, static_cast<uint32_t>(part.size()));
}

}  // namespace wasi
}  // namespace vcp::wasm
