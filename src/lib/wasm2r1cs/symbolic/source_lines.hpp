// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace vcp::wasm2r1cs {

/// Maps code offsets to source lines, using the DWARF line tables (versions 2 to 5, section 6.2) in
/// a module's custom sections. The map is empty if the tables are missing or damaged. The binary
/// must outlive this object.
class SourceLines {
 public:
  explicit SourceLines(std::string_view binary);

  /// Returns the source line of an offset in the module, such as "score.c:17", or "" if unknown.
  [[nodiscard]] std::string at(std::uint64_t offset) const;

 private:
  struct Row {
    std::uint64_t address = 0;  ///< an offset in the code section
    std::uint32_t file = 0;     ///< an index into `files_`
    std::uint64_t line = 0;     ///< 0 after the end of a sequence
    std::size_t number = 0;     ///< the row's original position; the last row for an address wins
  };
  class Unit;

  std::uint64_t code_ = 0;  ///< the offset of the code section's contents
  std::vector<std::string_view> files_;
  std::vector<Row> rows_;  ///< sorted by address
};

}  // namespace vcp::wasm2r1cs
