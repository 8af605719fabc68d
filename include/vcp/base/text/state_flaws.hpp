// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"
#include "vcp/base/result.hpp"

// The reasons for which the sandbox refuses a state. A node reports only their words, which
// released_words.cpp recognises. Released nodes write the same words, so they must not change.
namespace vcp {

enum class StateFlaw : std::uint8_t {
  not_a_state,
  cut_short,
  other_hash,
  other_format,
  malformed_index,
  other_size,
  damaged,
  part_too_large,
  other_module,
  other_inputs,
  beyond_gas_limit,
  unreachable_gas,
  two_gas_counts,
  other_frame_version,
  misfit,
  malformed_host,
  impossible_memory,
};

struct StateFlawWords {
  StateFlaw flaw;
  Code code;
  std::string_view start;
};

inline constexpr auto kStateFlaws = std::to_array<StateFlawWords>({
    {StateFlaw::not_a_state, Code::malformed, "the file is not a state"},
    {StateFlaw::cut_short, Code::malformed, "the state is cut short"},
    {StateFlaw::other_hash, Code::malformed, "the state does not have the expected hash"},
    {StateFlaw::other_format, Code::malformed, "the state has format "},
    {StateFlaw::malformed_index, Code::malformed, "the state's index is malformed"},
    {StateFlaw::other_size, Code::malformed, "the state has "},
    {StateFlaw::damaged, Code::malformed, "the state is damaged at byte "},
    {StateFlaw::part_too_large, Code::malformed, "a part of the state exceeds its limit"},
    {StateFlaw::other_module, Code::invalid, "it belongs to another module"},
    {StateFlaw::other_inputs, Code::invalid,
     "it belongs to a run with other arguments, environment, input, files, seed, memory or scratch "
     "space"},
    {StateFlaw::beyond_gas_limit, Code::invalid, "it is beyond the gas limit"},
    {StateFlaw::unreachable_gas, Code::invalid, "the state's gas count of "},
    {StateFlaw::two_gas_counts, Code::malformed, "it has two different counts of gas"},
    {StateFlaw::other_frame_version, Code::invalid, "the state's frames have version "},
    {StateFlaw::misfit, Code::invalid, "the state does not fit the module: "},
    {StateFlaw::malformed_host, Code::malformed, "the state's files or descriptors are malformed"},
    {StateFlaw::impossible_memory, Code::malformed,
     "its memory has a size that the program's cannot have"},
});

/// Returns the error for a flaw. Its message has the flaw's words, followed by `rest`.
[[nodiscard]] inline std::unexpected<Error> refuse_state(StateFlaw flaw,
                                                         std::string_view rest = "") {
  const auto words = std::ranges::find(kStateFlaws, flaw, &StateFlawWords::flaw);
  VCP_CHECK(words != kStateFlaws.end());
  return fail(words->code, std::string(words->start).append(rest));
}

}  // namespace vcp
