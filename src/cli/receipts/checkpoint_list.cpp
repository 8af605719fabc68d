// SPDX-License-Identifier: Apache-2.0
#include "checkpoint_list.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::cli {

namespace {

/// More than a checkpoint a second for 30 days.
constexpr std::uint64_t kMaxFetchedCheckpoints = 4'000'000;

constexpr std::chrono::minutes kCheckpointDownloadTimeout{5};

std::string target_of_run(const json::Value& receipt) {
  return "/tasks/" + client::percent_encode(text_at(receipt, "task_id"));
}

std::uint64_t largest_state(const json::Value& receipt) {
  const json::Value limits = receipt.find("limits").value_or(receipt);
  return (integer_at(limits, "memory_mb") << 20) + integer_at(limits, "output_bytes") +
         integer_at(limits, "files_bytes") + integer_at(limits, "scratch_bytes") +
         wasm::kMaxStateExtraBytes;
}

}  // namespace

model::CheckpointHash read_checkpoint_hash(const json::Value& receipt) {
  return {.count = integer_at(receipt.find("checkpoints").value_or(receipt), "count"),
          .sha256 = Digest::parse(text_at(receipt, "checkpoints.sha256")).value_or(Digest{})};
}

Result<std::vector<Checkpoint>> fetch_checkpoints(Session& session, const json::Value& receipt) {
  const model::CheckpointHash claimed = read_checkpoint_hash(receipt);
  if (claimed.count > kMaxFetchedCheckpoints) {
    return fail(Code::too_large, "the task has too many checkpoints to list");
  }
  const auto items = session.list(target_of_run(receipt) + "/checkpoints", claimed.count + 1);
  VCP_TRY(items);
  std::vector<Checkpoint> list;
  model::CheckpointHash found;
  json::Document document;
  for (const std::string& item : *items) {
    VCP_TRY_ASSIGN(const auto each, read(document, item));
    list.push_back({.gas = integer_at(each, "gas"),
                    .hash = Digest::parse(text_at(each, "hash")).value_or(Digest{})});
    found.add(list.back());
  }
  if (found == claimed) return list;
  return fail(Code::corrupt, "the server's list of checkpoints is not the one in the receipt");
}

Result<ListedState> open_listed_state(const std::string& path,
                                      std::span<const Checkpoint> earlier) {
  VCP_TRY_ASSIGN(auto file, wasm::open_state(path));
  std::string start(Digest().text().size(), '\0');
  if (file.size > start.size() && file.read(0, start) && Digest::parse(start)) {
    return fail(Code::invalid, "`vcp run` saved it, but a replay needs a file from --save-state");
  }
  VCP_TRY_ASSIGN(const Checkpoint checkpoint, wasm::check_state(file));
  const auto listed = std::ranges::find(earlier, checkpoint);
  if (listed == earlier.end()) {
    return fail(Code::invalid, "it is not the state at a checkpoint of this task before interval " +
                                   std::to_string(earlier.size() + 1));
  }
  return ListedState{.number = static_cast<std::uint64_t>(listed - earlier.begin()) + 1,
                     .checkpoint = checkpoint,
                     .file = std::move(file)};
}

Result<ListedState> fetch_listed_state(Session& session, const json::Value& receipt,
                                       std::span<const Checkpoint> earlier,
                                       const std::string& path) {
  VCP_TRY_ASSIGN(const std::string body, session.get(target_of_run(receipt)));
  json::Document document;
  VCP_TRY_ASSIGN(const auto task, read(document, body));
  const auto kept = Digest::parse(text_at(task, "checkpoints.state.hash"));
  if (!kept || std::ranges::find(earlier, *kept, &Checkpoint::hash) == earlier.end()) {
    return ListedState{};
  }
  OutputFile out(path);
  VCP_TRY(session.download(
      target_of_run(receipt) + "/state", [&out](std::string_view part) { return out.write(part); },
      kCheckpointDownloadTimeout, largest_state(receipt)));
  VCP_TRY(out.finish());
  return open_listed_state(path, earlier);
}

}  // namespace vcp::cli
