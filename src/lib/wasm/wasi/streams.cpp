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
void append(Call& call, int stream, std::string_view bytes) {
  const CallLimits& limits = call.invocation.limits;
  if (stream == 1) {
    if (bytes.size() > limits.output_bytes - call.output.size()) {
      return call.stop(RunStatus::output_too_large,
                       "standard output exceeds " + std::to_string(limits.output_bytes) + " bytes");
    }
    call.output += bytes;
  } else {
    const std::string_view start = call.log.append(bytes);
    if (call.invocation.on_log && !start.empty()) call.invocation.on_log(start);
  }
}

}  // namespace

bool load_vectors(const Call& call, uint32_t pointer, uint32_t count,
                  std::vector<IoVector>& vectors) {
  const uint32_t taken = std::min(count, kMaxVectors);
  const uint8_t* source = call.memory_at(pointer, uint64_t{taken} * sizeof(IoVector));
  if (source == nullptr) return false;
  vectors.resize(taken);
  if (taken > 0) std::memcpy(vectors.data(), source, taken * sizeof(IoVector));
  return std::ranges::all_of(vectors, [&](const IoVector& vector) {
    return call.memory_at(vector.pointer, vector.size) != nullptr;
  });
}

Errno write_output(Call& call, int stream, uint32_t pointer, uint32_t count, uint32_t result) {
  std::vector<IoVector> vectors;
  if (!load_vectors(call, pointer, count, vectors)) return Errno::fault;
  uint32_t written = 0;
  for (const IoVector& vector : vectors) {
    if (vector.size > std::numeric_limits<uint32_t>::max() - written) return Errno::invalid;
    if (!call.charge(vector.size)) return Errno::success;
    const uint8_t* source = call.memory_at(vector.pointer, vector.size);
    append(call, stream, {reinterpret_cast<const char*>(source), vector.size});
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
    part.copy(reinterpret_cast<char*>(call.memory_at(vector.pointer, vector.size)), part.size());
    call.wasi.input_position += part.size();
    done += static_cast<uint32_t>(part.size());
  }
  return store_result(call, result, done);
}

}  // namespace vcp::wasm::wasi
