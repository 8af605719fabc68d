// SPDX-License-Identifier: Apache-2.0
#include "machine_state.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "rewrite/counters.hpp"
#include "vcp/base/text/state_flaws.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);

std::unexpected<Error> misfit(std::string_view what) {
  return refuse_state(StateFlaw::misfit, what);
}

class MachineStateReader {
 public:
  MachineStateReader(std::string_view bytes, SiteCatalog& sites)
      : in_(bytes), sites_(sites), plan_(sites.plan()), module_(plan_.module) {
    // A search for each element of a large table would take longer than a call's time limit.
    for (std::uint32_t i = 0; i < module_.functions.size(); ++i) {
      is_canonical_.push_back(canonical_function(module_, i) == i);
    }
  }

  Result<MachineState> run() {
    VCP_TRY_ASSIGN(const Words header, words(WordTypes(3, ValueType::i64)));
    if (header[0] != kMachineStateVersion) {
      return refuse_state(StateFlaw::other_frame_version,
                          fmt::format("{} instead of {}", header[0], kMachineStateVersion));
    }
    MachineState state{.gas = header[1],
                       .phase = header[2] == 0 ? Phase::start_function : Phase::main};
    if (header[2] > 1 || (header[2] == 0 && !module_.start)) return misfit("its phase is unknown");
    VCP_TRY_ASSIGN(state.globals, words(word_types(plan_.saved_global_types())));
    for (const std::uint32_t index : plan_.changed_tables) {
      VCP_TRY_ASSIGN(state.tables.emplace_back(), table(module_.tables[index]));
    }
    VCP_TRY_ASSIGN(state.frames, frames());
    return state;
  }

 private:
  Result<Words> table(const SizeLimits& limits) {
    VCP_TRY_ASSIGN(const std::uint64_t size, word(ValueType::i32));
    if (size < limits.min || size > limits.max.value_or(UINT32_MAX) ||
        size > ShapeLimits().table_elements) {
      return misfit("a table cannot have its size");
    }
    return words(WordTypes(static_cast<std::size_t>(size), ValueType::funcref));
  }

  // After a tail call, any function with the right results can be inside a call.
  Result<std::vector<Frame>> frames() {
    std::vector<Frame> read;
    const std::vector<ValueType> none;
    while (read.empty() || read.back().shape->kind == SiteKind::call) {
      if (read.size() == kMaxCallDepth) return misfit("its calls nest too deep");
      VCP_TRY_ASSIGN(const std::uint64_t offset, word(ValueType::i32));
      const FrameShape* shape = sites_.find(offset);
      if (shape == nullptr) return misfit(fmt::format("no frame can stop at byte {}", offset));
      const std::vector<ValueType>& awaited = read.empty() ? none : read.back().shape->results;
      if (module_.function_type(shape->function).results != awaited) {
        return misfit(
            fmt::format("function {} has other results than its caller", shape->function));
      }
      VCP_TRY_ASSIGN(Words values, words(shape->saved));
      read.push_back({.shape = shape, .values = std::move(values)});
    }
    if (!in_.at_end()) return misfit("bytes follow its innermost frame");
    return read;
  }

  Result<Words> words(const WordTypes& types) {
    Words read;
    for (const ValueType type : types) {
      VCP_TRY_ASSIGN(read.emplace_back(), word(type));
    }
    return read;
  }

  Result<std::uint64_t> word(ValueType type) {
    if (in_.remaining() < kWordBytes) return misfit("it ends early");
    const std::uint64_t value = in_.fixed(kWordBytes);
    if (value != 0 && !is_value_of(type, value)) return misfit("a value does not have its type");
    return value;
  }

  [[nodiscard]] bool is_value_of(ValueType type, std::uint64_t value) const {
    if (type == ValueType::i32 || type == ValueType::f32) return value <= UINT32_MAX;
    if (type != ValueType::funcref) return type != ValueType::exnref;
    return value <= is_canonical_.size() && is_canonical_[static_cast<std::size_t>(value - 1)];
  }

  Reader in_;
  SiteCatalog& sites_;
  const PausePlan& plan_;
  const DecodedModule& module_;
  std::vector<bool> is_canonical_;  // for each function
};

bool holds_exception(const Frame& frame) {
  for (std::size_t i = 0; i < frame.values.size(); ++i) {
    if (frame.shape->saved[i] == ValueType::exnref && frame.values[i] != 0) return true;
  }
  return false;
}

}  // namespace

std::optional<std::string> write_machine_state(const MachineState& state) {
  if (std::ranges::any_of(state.frames, holds_exception)) return std::nullopt;
  std::string bytes;
  const auto append = [&bytes](const Words& words) {
    for (const std::uint64_t word : words) {
      for (std::size_t i = 0; i < kWordBytes; ++i) bytes += static_cast<char>(word >> (8 * i));
    }
  };
  append({kMachineStateVersion, state.gas, std::to_underlying(state.phase)});
  append(state.globals);
  for (const Words& table : state.tables) {
    append({table.size()});
    append(table);
  }
  for (const Frame& frame : state.frames) {
    append({frame.shape->offset});
    append(frame.values);
  }
  return bytes.size() <= kMaxMachineStateBytes ? std::optional(std::move(bytes)) : std::nullopt;
}

Result<MachineState> read_machine_state(std::string_view bytes, SiteCatalog& sites) {
  if (bytes.size() > kMaxMachineStateBytes) return misfit("it is too large");
  return MachineStateReader(bytes, sites).run();
}

std::uint32_t canonical_function(const DecodedModule& module, std::uint32_t function) {
  if (function >= module.imported_functions) return function;
  // No two of the sandbox's modules share a name, and only these two names share a function.
  const auto host_function = [](const DecodedModule::Import& item) {
    return item.name == "fd_datasync" ? std::string_view("fd_sync") : item.name;
  };
  const auto first =
      std::ranges::find(module.imports, host_function(module.imports[function]), host_function);
  return static_cast<std::uint32_t>(first - module.imports.begin());
}

}  // namespace vcp::wasm
