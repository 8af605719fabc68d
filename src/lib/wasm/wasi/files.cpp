// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <cstddef>
#include <expected>
#include <limits>
#include <span>
#include <string_view>
#include <vector>

#include "shared_file.hpp"
#include "tree.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm::wasi {
namespace {

/// Returns the error for an operation that requires a regular file, when `fd` is not one.
Errno not_a_file_error(const Call& call, uint32_t fd, Errno stream_error) {
  if (open_as<OpenDirectory>(call, fd) != nullptr) return Errno::is_a_directory;
  return descriptor_error(call, fd, stream_error);
}

/// Reads one chunk and returns the number of bytes read, which is short at EOF.
std::expected<uint32_t, Errno> read_part(Call& call, const Location& file, uint64_t offset,
                                         std::span<char> out) {
  if (const auto* node = std::get_if<TreeNodePtr>(&file)) {
    const auto count = (*node)->read(offset, out);
    if (!count) stop_on_file_error(call, count.error());
    return static_cast<uint32_t>(count.value_or(0));
  }
  return shared_file(file).read(call, offset, out);
}

/// Lets the engine map the start of a read from an input file, for the gas that a copy costs.
/// Returns the number of bytes that are done.
uint32_t map_start(Call& call, const Location& file, uint64_t offset, const IoVector& vector) {
  const auto* node = std::get_if<TreeNodePtr>(&file);
  if (node == nullptr || call.stopped()) return 0;
  const std::string_view bytes = (*node)->input_at(offset, vector.size);
  if (!call.map_input(vector.pointer, bytes)) return 0;
  if (call.charge(bytes.size())) call.check_time();
  return static_cast<uint32_t>(bytes.size());
}

/// Reads from `offset` into the program's buffer, until it is full or the file ends.
std::expected<uint32_t, Errno> fill(Call& call, const OpenFile& file, uint64_t offset,
                                    const IoVector& vector) {
  uint32_t done = map_start(call, file.location, offset, vector);
  while (done < vector.size && !call.stopped()) {
    const std::span<char> buffer =
        call.buffer_for(vector.pointer + done, std::min(vector.size - done, kChunkBytes));
    VCP_TRY_ASSIGN(const auto count, read_part(call, file.location, offset + done, buffer));
    if (count == 0) break;
    call.write(vector.pointer + done, {buffer.data(), count});
    done += count;
    if (call.charge(count)) call.check_time();
  }
  return done;
}

std::expected<uint32_t, Errno> read_at(Call& call, const OpenFile& file, uint64_t offset,
                                       uint32_t pointer, uint32_t count) {
  std::vector<IoVector> vectors;
  if (!load_vectors(call, pointer, count, vectors)) return std::unexpected(Errno::fault);
  uint32_t done = 0;
  for (IoVector vector : vectors) {
    vector.size = std::min(vector.size, std::numeric_limits<uint32_t>::max() - done);
    VCP_TRY_ASSIGN(const auto filled, fill(call, file, offset + done, vector));
    done += filled;
    if (filled < vector.size) break;
  }
  return done;
}

/// Writes the program's buffers at `offset`. Writes only as much as fits the scratch space, as a
/// full disk does, and stops the call if the output exceeds its size limit.
std::expected<uint32_t, Errno> write_at(Call& call, const OpenFile& file, uint64_t offset,
                                        uint32_t pointer, uint32_t count) {
  std::vector<IoVector> vectors;
  if (!load_vectors(call, pointer, count, vectors)) return std::unexpected(Errno::fault);
  TreeNode& node = *std::get<TreeNodePtr>(file.location);
  uint32_t done = 0;
  for (const IoVector& vector : vectors) {
    if (vector.size > std::numeric_limits<uint32_t>::max() - done) break;
    for (uint32_t at = 0; at < vector.size && !call.stopped(); at += kChunkBytes) {
      const std::string_view chunk =
          call.read(vector.pointer + at, std::min(vector.size - at, kChunkBytes));
      const std::string_view part =
          chunk.substr(0, call.wasi.files->fitting(node, offset + done + at, chunk.size()));
      if (!call.charge(part.size())) break;
      const Result<> written = mutable_tree(call).write(node, offset + done + at, part);
      if (!written) stop_on_file_error(call, written.error());
      call.check_time();
      if (part.size() == chunk.size()) continue;
      call.shortages.scratch_space = true;
      done += at + static_cast<uint32_t>(part.size());
      if (done == 0) return std::unexpected(Errno::no_space);
      return done;
    }
    done += vector.size;
  }
  return done;
}

/// Returns the open file if `fd` is writable, or else the error to report.
std::expected<OpenFile*, Errno> file_to_change(Call& call, uint32_t fd, Errno stream_error) {
  const Location* location = location_of(call, fd);
  if (location != nullptr && !in_tree(*location)) return std::unexpected(Errno::read_only);
  auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr) return std::unexpected(not_a_file_error(call, fd, stream_error));
  if ((file->rights & kRightWrite) == 0) return std::unexpected(Errno::bad_descriptor);
  return file;
}

Errno resize(Call& call, const OpenFile& file, uint64_t size) {
  if (size > kMaxPosition) return Errno::invalid;
  TreeNode& node = *std::get<TreeNodePtr>(file.location);
  if (!call.wasi.files->fits(node, size)) {
    call.shortages.scratch_space = true;
    return Errno::no_space;
  }
  const Result<> resized = mutable_tree(call).resize(node, size);
  if (!resized) stop_on_file_error(call, resized.error());
  return Errno::success;
}

}  // namespace

Errno fd_read(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint32_t result) {
  if (stream_of(call, fd) == 0) return read_input(call, pointer, count, result);
  auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr) return not_a_file_error(call, fd, Errno::bad_descriptor);
  if ((file->rights & kRightRead) == 0) return Errno::bad_descriptor;
  const auto done = read_at(call, *file, file->position, pointer, count);
  if (!done) return done.error();
  file->position += *done;
  return store_result(call, result, *done);
}

Errno fd_pread(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint64_t offset,
               uint32_t result) {
  const auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr) return not_a_file_error(call, fd, Errno::not_seekable);
  if ((file->rights & kRightRead) == 0) return Errno::bad_descriptor;
  if (offset > kMaxPosition) return Errno::invalid;
  const auto done = read_at(call, *file, offset, pointer, count);
  return done ? store_result(call, result, *done) : done.error();
}

Errno fd_seek(Call& call, uint32_t fd, uint64_t offset, uint32_t whence, uint32_t result) {
  constexpr uint32_t kFromCurrent = 1;
  constexpr uint32_t kFromEnd = 2;
  auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr) return not_a_file_error(call, fd, Errno::not_seekable);
  if (whence > kFromEnd) return Errno::invalid;
  uint64_t origin = 0;
  if (whence == kFromCurrent) origin = file->position;
  if (whence == kFromEnd) origin = size_of(*file);
  // The offset is signed. A negative sum wraps around modulo 2^64, so one check covers both ends.
  const uint64_t position = origin + offset;
  if (position > kMaxPosition) return Errno::invalid;
  file->position = position;
  return store_result(call, result, position);
}

Errno fd_tell(Call& call, uint32_t fd, uint32_t result) {
  const auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr) return not_a_file_error(call, fd, Errno::not_seekable);
  return store_result(call, result, file->position);
}

Errno fd_advise(Call& call, uint32_t fd, uint64_t, uint64_t, uint32_t) {
  if (open_as<OpenFile>(call, fd) != nullptr) return Errno::success;  // advice may be ignored
  return not_a_file_error(call, fd, Errno::not_seekable);
}

Errno fd_write(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint32_t result) {
  if (const int stream = stream_of(call, fd); stream > 0) {
    return write_output(call, stream, pointer, count, result);
  }
  auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr || (file->rights & kRightWrite) == 0) return Errno::bad_descriptor;
  const uint64_t offset = (file->flags & kFlagAppend) != 0 ? size_of(*file) : file->position;
  const auto done = write_at(call, *file, offset, pointer, count);
  if (!done) return done.error();
  file->position = offset + *done;
  return store_result(call, result, *done);
}

Errno fd_pwrite(Call& call, uint32_t fd, uint32_t pointer, uint32_t count, uint64_t offset,
                uint32_t result) {
  if (stream_of(call, fd) >= 0) return Errno::not_seekable;
  const auto* file = open_as<OpenFile>(call, fd);
  if (file == nullptr || (file->rights & kRightWrite) == 0) return Errno::bad_descriptor;
  if (offset > kMaxPosition) return Errno::invalid;
  const auto done = write_at(call, *file, offset, pointer, count);
  return done ? store_result(call, result, *done) : done.error();
}

Errno fd_allocate(Call& call, uint32_t fd, uint64_t offset, uint64_t size) {
  const auto file = file_to_change(call, fd, Errno::not_seekable);
  if (!file) return file.error();
  if (size == 0 || offset > kMaxPosition || size > kMaxPosition - offset) return Errno::invalid;
  return resize(call, **file, std::max(size_of(**file), offset + size));
}

Errno fd_filestat_set_size(Call& call, uint32_t fd, uint64_t size) {
  const auto file = file_to_change(call, fd, Errno::invalid);
  return file ? resize(call, **file, size) : file.error();
}

}  // namespace vcp::wasm::wasi
