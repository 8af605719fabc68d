// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "state/host_state.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/saved_output.hpp"

namespace vcp::wasm {

/// A state file with any contents, whose hashes are all right.
class ForgedState {
 public:
  /// Copies a real state.
  explicit ForgedState(const ByteSource& source) {
    StateFile file = StateFile::open(source, {}).value();
    index = file.index();
    for (std::size_t i = 0; i < index.parts.size(); ++i)
      set(i, file.read_part(i, SIZE_MAX).value());
  }

  /// Creates a state that has only a host and its files.
  explicit ForgedState(const HostState& host) {
    index.parts.resize(fixed_parts + host.files.size());
    set(host_part, host.bytes);
    for (std::size_t i = 0; i < host.files.size(); ++i) {
      std::string stored(host.files[i]->size(), '\0');
      VCP_CHECK(host.files[i]->stored().read(0, stored).has_value());
      set(fixed_parts + i, std::move(stored));
    }
  }

  [[nodiscard]] const std::string& get(std::size_t part) const { return parts_.at(part); }

  void set(std::size_t part, std::string bytes) {
    index.parts[part] = {.size = bytes.size()};
    for (std::size_t at = 0; at < bytes.size(); at += kLeafBytes) {
      const Leaf leaf = leaf_of(at / kLeafBytes, std::string_view(bytes).substr(at, kLeafBytes));
      if (leaf.size > 0) index.parts[part].leaves.push_back(leaf);
    }
    parts_[part] = std::move(bytes);
  }

  /// Returns the file, which is valid until the next call.
  [[nodiscard]] StartingState encode() {
    file_ = encode_index(index);
    const Digest hash = sha256(file_);
    for (const auto& [part, bytes] : parts_) {
      for (const Leaf& leaf : index.parts[part].leaves)
        file_.append(bytes, leaf.offset(), leaf.size);
    }
    return {.file = state_in_memory(file_), .hash = hash};
  }

  StateIndex index;

 private:
  std::map<std::size_t, std::string> parts_;
  std::string file_;
};

/// Returns the contents of the output files in a state, by path.
inline Result<std::map<std::string, std::string>> saved_files(ForgedState& state,
                                                              const Invocation& invocation) {
  VCP_TRY_ASSIGN(const SavedOutput saved, read_saved_output(state.encode(), invocation));
  std::map<std::string, std::string> files;
  for (const auto& [path, content] : saved.files) {
    std::string& bytes = files[path] = std::string(content.size, '?');
    // The second read begins within a block.
    const std::size_t third = bytes.size() / 3;
    VCP_TRY(read_exactly(content, 0, std::span(bytes).first(third)));
    VCP_TRY(read_exactly(content, third, std::span(bytes).subspan(third)));
  }
  return files;
}

}  // namespace vcp::wasm
