// SPDX-License-Identifier: Apache-2.0
#include "adapter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <vector>

#include "encoding.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {
namespace {

/// Writes the body of a function that hashes values, and that has kAdapterWords parameters.
class AdapterBody {
 public:
  /// Pushes a value that is made of the next parameters.
  void push(ValueType type) {
    using encode::bytes;
    if (type == ValueType::funcref || type == ValueType::exnref) {
      append(bytes({0xd0}) + encode::value_type(type));  // ref.null
    } else if (type == ValueType::v128) {
      append(next_word() + bytes({0xfd, 0x11}));  // i32x4.splat, then i32x4.replace_lane
      for (int lane = 1; lane < 4; ++lane) append(next_word() + bytes({0xfd, 0x1c, lane}));
    } else if (type == ValueType::i64 || type == ValueType::f64) {
      append(next_word() + bytes({0xad}));                        // i64.extend_i32_u
      append(next_word() + bytes({0xad, 0x42, 32, 0x86, 0x84}));  // and i64.shl by 32, i64.or
    } else {
      append(next_word());
    }
    if (type == ValueType::f32) append(bytes({0xbe}));  // f32.reinterpret_i32
    if (type == ValueType::f64) append(bytes({0xbf}));  // f64.reinterpret_i64
  }

  /// Pops a value and adds its bits to the hash.
  void hash(ValueType type) {
    using encode::bytes;
    if (type == ValueType::funcref || type == ValueType::exnref) {
      hash_word(bytes({0xd1}));  // ref.is_null
    } else if (type == ValueType::v128) {
      append(bytes({0x21, kVector}));  // local.set, then local.get and i32x4.extract_lane
      for (int lane = 0; lane < 4; ++lane) hash_word(bytes({0x20, kVector, 0xfd, 0x1b, lane}));
    } else if (type == ValueType::i64 || type == ValueType::f64) {
      if (type == ValueType::f64) append(bytes({0xbd}));      // i64.reinterpret_f64
      hash_word(bytes({0x22, kWide, 0xa7}));                  // local.tee, i32.wrap_i64
      hash_word(bytes({0x20, kWide, 0x42, 32, 0x88, 0xa7}));  // the same after i64.shr_u by 32
    } else {
      hash_word(type == ValueType::f32 ? bytes({0xbc}) : "");  // i32.reinterpret_f32
    }
  }

  void append(std::string_view code) { code_.append(code); }

  [[nodiscard]] std::string finish() const { return code_ + encode::indexed(0x20, kHash); }

 private:
  static constexpr int kHash = kAdapterWords;
  static constexpr int kWide = kHash + 1;
  static constexpr int kVector = kHash + 2;

  std::string next_word() { return encode::indexed(0x20, used_words_++ % kAdapterWords); }

  /// Computes `hash = word + rotl(hash * odd, 15)`, in which no change of one word can be lost.
  void hash_word(const std::string& word) {
    append(word + encode::indexed(0x20, kHash) + encode::i32_const(0x2c1b'3c6d));
    append(encode::bytes({0x6c, 0x41, 15, 0x77, 0x6a, 0x21, kHash}));
  }

  std::string code_ = encode::bytes({3, 1, 0x7f, 1, 0x7e, 1, 0x7b});  // the three locals
  std::size_t used_words_ = 0;
};

FunctionType adapter_type() {
  return {.params = std::vector(kAdapterWords, ValueType::i32), .results = {ValueType::i32}};
}

encode::Function make_adapter(const DecodedModule& module, std::uint32_t function) {
  const FunctionType& type = module.function_type(function);
  AdapterBody body;
  for (const ValueType param : type.params) body.push(param);
  body.append(encode::indexed(0x10, function));  // call
  for (const ValueType result : std::views::reverse(type.results)) body.hash(result);
  return {.type = adapter_type(), .body = body.finish(), .name = adapter_name(function)};
}

encode::Function make_state_function(const DecodedModule& module) {
  AdapterBody body;
  for (std::size_t i = 0; i < module.globals.size(); ++i) {
    body.append(encode::indexed(0x23, i));  // global.get
    body.hash(module.globals[i].type);
  }
  for (std::size_t i = 0; i < module.tables.size(); ++i) {
    body.append(encode::bytes({0xfc}) + encode::indexed(16, i));  // table.size
    body.hash(ValueType::i32);
  }
  if (module.memory) {
    body.append(encode::indexed(0x3f, 0));  // memory.size
    body.hash(ValueType::i32);
  }
  return {.type = adapter_type(), .body = body.finish(), .name = std::string(kStateFunction)};
}

}  // namespace

std::string adapter_name(std::uint32_t function) { return fmt::format("adapter {}", function); }

std::string with_adapters(std::string_view binary) {
  const DecodedModule module = decode(binary).value();
  std::vector functions{make_state_function(module)};
  std::set<std::uint32_t> adapted;
  for (const auto& [name, kind, index] : module.exports) {
    if (kind == ExternKind::function && adapted.insert(index).second) {
      functions.push_back(make_adapter(module, index));
    }
  }
  std::string extended = encode::with_functions(binary, functions);
  const bool name_is_taken = std::ranges::count(module.exports, std::string_view("memory"),
                                                &DecodedModule::Export::name) > 0;
  if (!module.memory || name_is_taken) return extended;
  return encode::with_export(extended, "memory", ExternKind::memory, 0);
}

}  // namespace vcp::wasm
