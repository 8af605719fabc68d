// SPDX-License-Identifier: Apache-2.0
#include "state_upload.hpp"

#include <string>
#include <utility>

#include "nodes/claims.hpp"
#include "nodes/node_protocol.hpp"
#include "nodes/result_storage.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::rest {

namespace {

std::uint64_t max_state_bytes(const model::Limits& limits) {
  return (std::uint64_t{limits.memory_mb} << 20) + limits.output_bytes + limits.files_bytes +
         limits.scratch_bytes + wasm::kMaxStateExtraBytes;
}

Async<Result<server::Contents::Pin>> store_state(const server::Core& core, const NodeId& node,
                                                 std::uint64_t size, server::IncomingBytes& bytes) {
  const Result<> disk = core.contents.has_room(size);
  if (!disk) co_await server::excuse_if_disk_is_full(core, node);
  VCP_CO_TRY(disk);
  auto writer = co_await core.pools.quick.run([&] { return core.contents.create(); });
  VCP_CO_TRY(writer);
  for (std::uint64_t left = size;;) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await bytes.next());
    if (part.empty() && left == 0) break;
    if (part.empty() || part.size() > left) {
      co_return fail_field("/state_size", "is not the number of bytes that were sent");
    }
    left -= part.size();
    VCP_CO_TRY(writer->append(part));
  }
  co_return co_await server::store_result(core, node,
                                          [&] { return core.contents.finish(std::move(*writer)); });
}

Result<Checkpoint> check_stored_state(const store::ContentStore& files, const Digest& digest) {
  VCP_TRY_ASSIGN(const ByteSource file, open_stored_state(files, digest));
  Result<Checkpoint> found = wasm::check_state(file);
  if (found || found.error().code != Code::malformed) return found;
  return fail_field("/state_size", "counts bytes that are not a state: " + found.error().message);
}

Async<Result<server::ReceivedFiles>> receive_state(const server::Core& core, const NodeId& node,
                                                   const protocol::Report& report,
                                                   server::IncomingBytes& bytes) {
  VCP_CO_TRY_ASSIGN(const auto task, server::find_reported_task(core, node, report));
  if (!server::holds(*task, node, report.epoch)) {
    co_return fail(Code::conflict, "the node does not hold this lease");
  }
  VCP_CO_TRY(server::check_claim(*task, report));
  const std::uint64_t size = report.state_size.value_or(0);
  if (const std::uint64_t most = max_state_bytes(task->spec->limits); size > most) {
    co_return fail_field("/state_size",
                         "must be at most " + std::to_string(most) + " for this task");
  }
  const Result<> room = server::check_room_for_stretch(core.views, *task, size, 0);
  bool is_excused = false;
  if (!room) is_excused = co_await server::fits_if_refuted(core, *task, node, size);
  if (!room && !is_excused) co_return co_await server::refuse_over_quota(bytes, room.error());

  VCP_CO_TRY_ASSIGN(auto pin, co_await store_state(core, node, size, bytes));
  const auto check = [&] { return check_stored_state(core.contents.files(), pin.digest()); };
  VCP_CO_TRY_ASSIGN(const Checkpoint found, co_await core.pools.slow.run(check));
  if (found != report.checkpoints.back()) {
    co_return fail_field("/checkpoints", "must end with the state that was sent");
  }
  server::ReceivedFiles received;
  received.state = {.bytes = {}, .content = pin.digest(), .size = size};
  received.pin.emplace(std::move(pin));
  co_return received;
}

}  // namespace

Async<Result<server::ReceivedFiles>> receive_state_or_files(const server::Core& core,
                                                            const NodeId& node,
                                                            const protocol::Report& report,
                                                            server::IncomingBytes& bytes) {
  if (report.state_size || report.status == RunStatus::paused) {
    return receive_state(core, node, report, bytes);
  }
  return server::receive_files(core, node, report, bytes);
}

Result<ByteSource> open_stored_state(const store::ContentStore& files, const Digest& digest) {
  VCP_TRY_ASSIGN(const auto kept, files.keep(digest));
  return wasm::open_state(files.path(digest));
}

}  // namespace vcp::rest
