// SPDX-License-Identifier: Apache-2.0
#include "program_state.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "fields.hpp"
#include "host_state.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/text/state_flaws.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/reader.hpp"
#include "wasi/tree.hpp"

namespace vcp::wasm {
namespace {

static_assert(kMaxStateIndexBytes + kMaxMachineStateBytes + kMaxHostStateBytes <=
              kMaxStateExtraBytes);
static_assert(kLeafBytes == kPageBytes, "a memory must consist of whole blocks");

/// Returns a source for the program's memory. Reading an untouched page allocates nothing.
ByteSource memory_source(const Call& call, std::uint64_t size) {
  return {.size = size, .read = [&call](std::uint64_t offset, std::span<char> out) {
            const std::string_view bytes = call.read(static_cast<std::uint32_t>(offset),
                                                     static_cast<std::uint32_t>(out.size()));
            return Result<std::size_t>(bytes.copy(out.data(), out.size()));
          }};
}

Result<> add_state_part(LiveState& state, ByteSource content, const MayContinue& may_continue) {
  StatePart& part = state.index.parts.emplace_back(StatePart{.size = content.size});
  std::string block;
  for (std::uint64_t offset = 0; offset < content.size; offset += kLeafBytes) {
    VCP_TRY(may_continue());
    block.resize(
        static_cast<std::size_t>(std::min<std::uint64_t>(kLeafBytes, content.size - offset)));
    VCP_TRY(read_exactly(content, offset, block));
    const Leaf leaf = leaf_of(offset / kLeafBytes, block);
    if (leaf.size > 0) part.leaves.push_back(leaf);
  }
  state.contents.push_back(std::move(content));
  return {};
}

Result<> add_state_file(LiveState& state, WritableFile& file, const MayContinue& may_continue) {
  StatePart& part = state.index.parts.emplace_back(StatePart{.size = file.size()});
  StoredFile& stored = file.stored();
  for (const std::uint64_t number : stored.written_blocks()) {
    VCP_TRY(may_continue());
    VCP_TRY_ASSIGN(const Leaf leaf, stored.leaf(number));
    if (leaf.size > 0) part.leaves.push_back(leaf);
  }
  const auto read = [&stored](std::uint64_t offset, std::span<char> out) {
    return stored.read(offset, out);
  };
  state.contents.push_back({.size = stored.size(), .read = read});
  return {};
}

}  // namespace

Digest inputs_hash(const Invocation& invocation) {
  FieldWriter out;
  out.number(invocation.argv.size());
  for (const std::string& argument : invocation.argv) out.text(argument);
  out.number(invocation.env.size());
  for (const auto& [name, value] : invocation.env) {
    out.text(name);
    out.text(value);
  }
  out.digest(sha256(invocation.input));
  out.digest({.bytes = invocation.seed});
  out.number(invocation.clock_ns);
  out.number(invocation.limits.memory_bytes);
  out.flag(invocation.dev_null);
  out.flag(invocation.scratch.has_value());
  if (invocation.scratch) out.number(invocation.scratch->bytes);
  out.flag(invocation.output_directory.has_value());
  if (invocation.output_directory) {
    out.text(invocation.output_directory->path);
    out.flag(invocation.output_directory->inputs_writable);
  }
  std::vector<std::pair<std::string_view, std::size_t>> files;
  for (const InputFile& file : invocation.files) files.emplace_back(file.path, file.bytes.size());
  std::ranges::sort(files);
  out.number(files.size());
  for (const auto& [path, size] : files) {
    out.text(path);
    out.number(size);
  }
  out.digest(invocation.stretch ? invocation.stretch->file_contents : Digest{});
  if (invocation.running_clock) out.flag(true);  // Other calls keep the hashes of release 0.4.0.
  return sha256(out.bytes);
}

ProgramState::ProgramState(Call& call, const Stretch& stretch, Machine& machine,
                           StretchEngine& engine)
    : call_(call),
      machine_(machine),
      engine_(engine),
      module_(stretch.module),
      inputs_(inputs_hash(call.invocation)) {}

Result<std::optional<LiveState>> ProgramState::capture(const MayContinue& may_continue) {
  std::optional<std::string> machine = machine_.save();
  if (!machine) return std::nullopt;
  call_.shortages.memory = engine_.was_memory_refused();
  HostState host = save_host(call_);
  if (host.bytes.size() > kMaxHostStateBytes) return std::nullopt;
  machine_bytes_ = std::move(*machine);
  host_bytes_ = std::move(host.bytes);

  LiveState state{.index = {.module = module_, .inputs = inputs_, .gas = call_.gas_used()}};
  for (const ByteSource& content :
       {state_in_memory(machine_bytes_), state_in_memory(host_bytes_),
        memory_source(call_, engine_.memory_bytes()), state_in_memory(call_.output)}) {
    VCP_TRY(add_state_part(state, content, may_continue));
  }
  for (WritableFile* file : host.files) VCP_TRY(add_state_file(state, *file, may_continue));
  state.head = encode_index(state.index);
  if (state.head.size() > kMaxStateIndexBytes) return std::nullopt;
  return state;
}

void ProgramState::restore(const StartingState& from) {
  const Result<> done = read(from);
  if (done) return;
  call_.wasi.files.reset();  // Files that lack their leaves must not become partial output.
  // A node may have lower limits on output than the one that wrote the state.
  const bool is_too_large = done.error().code == Code::too_large;
  call_.stop(is_too_large ? RunStatus::output_too_large : RunStatus::node_error,
             std::string(kStateNotLoadedDetail) + done.error().message);
}

Result<> ProgramState::read(const StartingState& from) {
  VCP_TRY_ASSIGN(StateFile file, StateFile::open(from.file, from.hash));
  const StateIndex& index = file.index();
  if (index.module != module_) return refuse_state(StateFlaw::other_module);
  if (index.inputs != inputs_) return refuse_state(StateFlaw::other_inputs);
  if (index.gas > call_.gas_limit()) return refuse_state(StateFlaw::beyond_gas_limit);
  const std::size_t output_bytes = call_.invocation.limits.output_bytes;
  if (index.parts[output_part].size > output_bytes) {
    return fail(Code::too_large, fmt::format("its output exceeds {} bytes", output_bytes));
  }
  VCP_TRY(read_machine(file));
  VCP_TRY(read_host(file));
  VCP_TRY(read_memory(file));
  VCP_TRY_ASSIGN(call_.output, file.read_part(output_part, output_bytes));
  return {};
}

Result<> ProgramState::read_machine(StateFile& file) {
  VCP_TRY_ASSIGN(const std::string bytes, file.read_part(machine_part, kMaxMachineStateBytes));
  VCP_TRY(machine_.restore(bytes));
  if (call_.gas_used() == file.index().gas) return {};
  return refuse_state(StateFlaw::two_gas_counts);
}

Result<> ProgramState::read_host(StateFile& file) {
  VCP_TRY_ASSIGN(const std::string bytes, file.read_part(host_part, kMaxHostStateBytes));
  VCP_TRY_ASSIGN(const auto files,
                 restore_host(call_, bytes, std::span(file.index().parts).subspan(fixed_parts)));
  if (call_.shortages.memory) engine_.note_refused_memory();
  const Result<> has_room = call_.wasi.files ? call_.wasi.files->check_space() : Result<>();
  if (!has_room && has_room.error().code == Code::too_large) {
    return fail(Code::too_large, "its output files exceed their limit");
  }
  if (!has_room) wasi::stop_on_file_error(call_, has_room.error());
  VCP_TRY(has_room);
  for (std::size_t i = 0; i < files.size(); ++i) {
    const auto write = [&](const Leaf& leaf, std::string_view content) -> Result<> {
      VCP_TRY(check_time());
      return files[i]->stored().write_leaf(leaf, content);
    };
    VCP_TRY(file.read_leaves(fixed_parts + i, write));
  }
  return {};
}

Result<> ProgramState::read_memory(StateFile& file) {
  const std::uint64_t size = file.index().parts[memory_part].size;
  const std::uint64_t initial = engine_.memory_bytes();
  const bool fits = size % kPageBytes == 0 && size <= call_.invocation.limits.memory_bytes &&
                    size / kPageBytes <= UINT32_MAX;
  if (!fits ||
      (size != initial && !machine_.grow_memory(static_cast<std::uint32_t>(size / kPageBytes)))) {
    return refuse_state(StateFlaw::impossible_memory);
  }
  // The module's data is in the initial memory, and must go wherever the state has zeros.
  std::string block(kLeafBytes, '\0');
  std::uint64_t done = 0;
  const auto clear_up_to = [&](std::uint64_t end) {
    std::ranges::fill(block, '\0');
    for (; done < std::min(end, initial); done += kLeafBytes) write_pages(done, block, false);
  };
  const auto write = [&](const Leaf& leaf, std::string_view bytes) -> Result<> {
    VCP_TRY(check_time());
    clear_up_to(leaf.offset());
    bytes.copy(block.data(), bytes.size());
    write_pages(leaf.offset(), block, leaf.offset() >= initial);
    done = leaf.offset() + kLeafBytes;
    return {};
  };
  VCP_TRY(file.read_leaves(memory_part, write));
  clear_up_to(initial);
  return {};
}

/// Writes only the pages that differ, so that the program takes no more of the machine's memory
/// than it did before its pause. `is_blank` says that the memory there is known to hold zeros.
void ProgramState::write_pages(std::uint64_t address, std::string_view bytes, bool is_blank) {
  constexpr std::uint32_t kSystemPageBytes = 4'096;
  for (std::size_t at = 0; at < bytes.size(); at += kSystemPageBytes) {
    const auto pointer = static_cast<std::uint32_t>(address + at);
    const std::string_view page = bytes.substr(at, kSystemPageBytes);
    const bool is_right =
        is_blank ? has_only_zeros(page) : call_.read(pointer, kSystemPageBytes) == page;
    if (!is_right) call_.write(pointer, page);
  }
}

Result<> ProgramState::check_time() {
  call_.check_time();
  if (call_.stopped()) return fail(Code::unavailable, "the call has been stopped");
  return {};
}

}  // namespace vcp::wasm
