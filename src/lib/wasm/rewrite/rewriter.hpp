// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "canonical_nans.hpp"
#include "engine_code.hpp"
#include "offset_map.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {

/// The part of the pass that is the same for all engines. Its functions throw a Refusal if the
/// result would be too large.
class Rewriter {
 public:
  explicit Rewriter(const DecodedModule& module);
  virtual ~Rewriter() = default;

 protected:
  /// Writes a section of the program, with the changes that every engine needs.
  void write_section(Section id, Reader content, std::string_view encoding);

  /// Chooses the EngineCode for a function, and calls write_body.
  virtual void write_function(const DecodedFunction& function) = 0;

  /// Writes the locals and the instructions. Calls `before`, if set, with the index of each
  /// instruction ahead of it.
  void write_body(const DecodedFunction& function, CodeWriter& code, EngineCode& engine,
                  const std::function<void(std::size_t, const CanonicalNans&)>& before = {});

  const DecodedModule& module_;
  std::string out_;
  OffsetMap offsets_;

 private:
  void write_types(Reader content);
  void write_code();
  void open_block(CodeWriter& code, const std::vector<ValueType>& results) const;

  std::map<std::vector<ValueType>, std::uint32_t> block_types_;
};

/// Returns the number of pages to which the type of the module's memory lets it grow.
[[nodiscard]] std::uint64_t max_memory_pages(const DecodedModule& module);

}  // namespace vcp::wasm
