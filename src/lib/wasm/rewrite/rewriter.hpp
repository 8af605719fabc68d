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
#include "pause/pause_layout.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {

/// The part of the pass that is the same for all engines. Its functions throw a Refusal if the
/// result would be too large.
class Rewriter {
 public:
  /// Writes the pausable variant if `pauses` is not null. It must outlive the rewriter.
  Rewriter(const DecodedModule& module, PauseLayout* pauses);
  virtual ~Rewriter() = default;

 protected:
  /// The places at which an engine can add code. `before` gets an instruction's index.
  struct Additions {
    std::function<void(std::size_t, const CanonicalNans&)> before = {};
    /// Its code runs on every way into the loop, including the one on which a frame resumes.
    std::function<void(const CanonicalNans&)> before_loop = {};
  };

  /// Returns the module that has been written, after adding the hints and what pausing needs.
  [[nodiscard]] std::string finish();

  /// Returns the module that holds the second copy which the layout names. No section may have been
  /// written.
  [[nodiscard]] std::string write_second_copy();

  /// Writes a section of the program, with the changes that every engine needs.
  void write_section(Section id, Reader content, std::string_view encoding);

  /// Chooses the EngineCode for a function, and calls write_body.
  virtual void write_function(const DecodedFunction& function) = 0;

  /// Writes the locals and the instructions.
  void write_body(const DecodedFunction& function, CodeWriter& code, EngineCode& engine,
                  const Additions& additions);

  const DecodedModule& module_;
  std::string out_;
  OffsetMap offsets_;

 private:
  void write_types(Reader content);
  void write_code(std::size_t first, std::size_t count);
  void open_block(CodeWriter& code, const std::vector<ValueType>& results) const;

  PauseLayout* pauses_;
  std::uint32_t function_ = 0;     ///< the index of the one that is being written
  std::size_t offset_origin_ = 0;  ///< the place in `out_` from which `offsets_` counts
  std::map<std::vector<ValueType>, std::uint32_t> block_types_;
  std::uint32_t hinted_functions_ = 0;
  std::string hints_;
};

/// Returns the number of pages to which the type of the module's memory lets it grow.
[[nodiscard]] std::uint64_t max_memory_pages(const DecodedModule& module);

}  // namespace vcp::wasm
