// SPDX-License-Identifier: Apache-2.0
#include "saved_state.hpp"

#include <fcntl.h>

#include <string>
#include <system_error>

#include "tasks/results/result_folder.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

fs::path state_lock_path(const fs::path& state) { return state.string() + kStateLockSuffix; }
fs::path partial_state_path(const fs::path& state) { return state.string() + ".vcp-partial"; }

Result<> write_saved_state(const fs::path& path, const wasm::StartingState& state) {
  VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_EXCL));
  VCP_TRY(file.write(state.hash.to_string() + '\n'));
  std::string part(std::size_t{256} << 10, '\0');
  for (std::uint64_t offset = 0; offset < state.file.size;) {
    VCP_TRY_ASSIGN(const std::size_t count, state.file.read(offset, part));
    if (count == 0) return fail(Code::internal, "the state is shorter than expected");
    VCP_TRY(file.write(std::string_view(part).substr(0, count)));
    offset += count;
  }
  return file.sync();
}

}  // namespace

Result<SavedState> SavedState::take(const fs::path& path) {
  VCP_TRY_ASSIGN(File lock, File::open(state_lock_path(path), O_RDWR | O_CREAT | O_NOFOLLOW));
  VCP_TRY_ASSIGN(const bool is_locked, lock.lock());
  VCP_TRY_ASSIGN(const std::uint64_t size, lock.size());
  if (!is_locked || size > 0) {
    return fail(Code::conflict, "another `vcp run` is using the state in " + path.string() +
                                    "; to run the program twice, use --state");
  }
  VCP_TRY(remove_path(partial_state_path(path)));
  return SavedState(path, std::move(lock));
}

void SavedState::release() {
  if (!lock_) return;
  // A process may have opened the lock's file just before its removal. The mark tells it that its
  // lock would keep nobody out.
  if (remove_path(state_lock_path(path_))) (void)lock_->write("x");
  lock_.reset();
}

bool SavedState::exists() const {
  std::error_code error;
  return fs::exists(path_, error) || error;
}

Result<std::optional<wasm::StartingState>> SavedState::load() const {
  if (!exists()) return std::nullopt;
  const std::size_t hash_bytes = Digest().text().size();
  VCP_TRY_ASSIGN(const File file, File::open(path_, O_RDONLY | O_NONBLOCK));
  VCP_TRY_ASSIGN(const std::string line, file.read_at(0, hash_bytes));
  const std::optional<Digest> hash = Digest::parse(line);
  if (!hash) return fail(Code::malformed, path_.string() + " is not a state that `vcp run` saved");
  VCP_TRY_ASSIGN(ByteSource state, wasm::open_state(path_, hash_bytes + 1));
  return wasm::StartingState{.file = std::move(state), .hash = *hash};
}

Result<> SavedState::save(const wasm::StartingState& state) const {
  const fs::path partial = partial_state_path(path_);
  Result<> saved = write_saved_state(partial, state);
  if (saved) return rename_durably(partial, path_);
  (void)remove_path(partial);
  return saved;
}

}  // namespace vcp::cli
