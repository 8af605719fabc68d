// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "functions.hpp"

namespace vcp::wasm::wasi {
namespace {

/// Buffers beyond this number are ignored, which the program sees as a short read or write.
constexpr uint32_t kMaxVectors = 1'024;

/// Appends to standard output or the log. Exceeding the limit stops the call in the case of
/// standard output, but only drops the middle of the log.
void append(Call& call, int stream, const IoVector& vector) {
  const CallLimits& limits = call.invocation.limits;
  if (stream == 1) {
    if (const std::size_t room = limits.output_bytes - call.output.size(); vector.size > room) {
      if (call.invocation.keeps_partial) {
        call.output += call.read(vector.pointer, static_cast<uint32_t>(room));
      }
      return call.stop(RunStatus::output_too_large,
                       "standard output exceeds " + std::to_string(limits.output_bytes) + " bytes");
    }
    call.output += call.read(vector.pointer, vector.size);
  } else {
    const std::string_view start = call.log.append(call.read(vector.pointer, vector.size));
    if (call.invocation.on_log && !start.empty()) call.invocation.on_log(start);
  }
}

}  // namespace

bool load_vectors(const Call& call, uint32_t pointer, uint32_t count,
                  std::vector<IoVector>& vectors) {
  const uint32_t taken = std::min(count, kMaxVectors);
  const uint32_t bytes = taken * uint32_t{sizeof(IoVector)};
  if (!call.in_memory(pointer, bytes)) return false;
  vectors.resize(taken);
  if (taken > 0) std::memcpy(vectors.data(), call.read(pointer, bytes).data(), bytes);
  return std::ranges::all_of(
      vectors, [&](const IoVector& vector) { return call.in_memory(vector.pointer, vector.size); });
}

Errno write_output(Call& call, int stream, uint32_t pointer, uint32_t count, uint32_t result) {
  std::vector<IoVector> vectors;
  if (!load_vectors(call, pointer, count, vectors)) return Errno::fault;
  uint32_t written = 0;
  for (const IoVector& vector : vectors) {
    if (vector.size > std::numeric_limits<uint32_t>::max() - written) return Errno::invalid;
    if (!call.charge(vector.size)) return Errno::success;
    if (vector.size == 0) continue;  // An empty buffer does not pay for reading the clock.
    append(call, stream, vector);
    call.check_time();
    if (call.stopped()) return Errno::success;
    written += vector.size;
  }
  return store_result(call, result, written);
}

Errno read_input(Call& call, uint32_t pointer, uint32_t count, uint32_t result) {
  std::vector<IoVector> vectors;
  if (!load_vectors(call, pointer, count, vectors)) return Errno::fault;
  uint32_t done = 0;
  for (const IoVector& vector : vectors) {
    const auto part = call.invocation.input.substr(call.wasi.input_position).substr(0, vector.size);
    if (!call.charge(part.size())) return Errno::success;
    call.write(vector.pointer, part);
    call.wasi.input_position += part.size();
    done += static_cast<uint32_t>(part.size());
  }
  return store_result(call, result, done);
}

}  // namespace vcp::wasm::wasi
