// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm2r1cs/call.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/wasm2r1cs/compile.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::wasm2r1cs {
namespace {

using zk::Fr;

/// Returns signals for the length, then the bytes, zero-padded to `room` and packed little-endian.
std::vector<Fr> pack(std::string_view bytes, std::size_t room) {
  std::vector<Fr> signals{Fr(bytes.size())};
  for (std::size_t begin = 0; begin < room; begin += kBytesPerSignal) {
    Fr::Limbs limbs{};
    const std::string_view part = bytes.substr(std::min(begin, bytes.size()), kBytesPerSignal);
    for (std::size_t i = 0; i < part.size(); ++i) {
      limbs[i / 8] |= std::uint64_t{static_cast<std::uint8_t>(part[i])} << (8 * (i % 8));
    }
    signals.push_back(Fr::reduce(limbs));
  }
  return signals;
}

/// Converts a signed JSON integer, as the sandbox writes it, to the circuit's unsigned form.
std::optional<Fr> read_integer(const json::Value& value, std::uint32_t bits) {
  const auto number = value.as_int64();
  if (!number) return std::nullopt;
  if (bits == 64) return Fr(static_cast<std::uint64_t>(*number));
  if (*number != static_cast<std::int32_t>(*number)) return std::nullopt;
  return Fr(static_cast<std::uint32_t>(*number));
}

/// Returns the error message for an invalid argument. It omits the value, which may be private.
std::string integer_rule(std::uint32_t bits) {
  if (bits == 32) {
    return "must be an i32, a JSON integer from -2147483648 to 2147483647. Subtract 2^32 from a "
           "larger unsigned number: write 4294967295 as -1";
  }
  return "must be an i64, a JSON integer from -9223372036854775808 to 9223372036854775807. "
         "Subtract 2^64 from a larger unsigned number: write 18446744073709551615 as -1";
}

}  // namespace

Result<Call> Call::read(const ProvedFunction& function, std::string_view args,
                        std::string_view input) {
  Call call(function);
  if (function.takes_bytes) {
    if (input.size() > function.input_bytes) {
      return fail_field("/input", "has " + std::to_string(input.size()) +
                                      " bytes, but the circuit accepts at most " +
                                      std::to_string(function.input_bytes));
    }
    call.numbers_ = pack(input, function.input_bytes);
    return call;
  }
  json::Document document;
  const auto values = document.parse(args.empty() ? "[]" : args);
  if (!values || !values->is(json::Kind::array) || values->size() != function.arguments.size()) {
    return fail_field("/args", "must be an array of " + std::to_string(function.arguments.size()) +
                                   " numbers, one for each argument of the circuit's function");
  }
  json::Writer shown(call.public_args_);
  shown.begin_array();
  for (const auto& item : *values) {
    const std::size_t i = call.numbers_.size();
    const std::uint32_t bits = function.arguments[i];
    const auto number = read_integer(item.value, bits);
    if (!number) return fail_field(json::pointer("/args", i), integer_rule(bits));
    call.numbers_.push_back(*number);
    if (function.is_private(i)) {
      shown.null();
    } else {
      shown.raw(item.value.source());
    }
  }
  shown.end_array();
  return call;
}

std::optional<Fr> Call::commitment(const Fr& salt) const {
  if (function_->private_arguments.empty()) return std::nullopt;
  std::vector<Fr> hidden;
  for (std::size_t i = 0; i < numbers_.size(); ++i) {
    if (function_->takes_bytes || function_->is_private(i)) hidden.push_back(numbers_[i]);
  }
  return wasm2r1cs::commitment(salt, hidden);
}

std::string Call::signals(const Fr& salt) const {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  if (!function_->takes_bytes) {
    out.key("arguments").begin_array();
    for (const Fr& number : numbers_) out.string(number.to_decimal());
    out.end_array();
  }
  if (!function_->private_arguments.empty()) out.member("salt", salt.to_decimal());
  out.end_object();
  return text;
}

Result<std::vector<Fr>> Call::public_signals(const std::optional<Fr>& commitment,
                                             std::string_view output) const {
  std::vector<Fr> signals;
  if (function_->takes_bytes) {
    if (output.size() > function_->output_bytes) {
      return fail(Code::invalid, "the output is longer than the circuit has room for");
    }
    signals = pack(output, function_->output_bytes);
  } else {
    json::Document document;
    const auto results = document.parse(output);
    if (!results || !results->is(json::Kind::array) ||
        results->size() != function_->results.size()) {
      return fail(Code::invalid, "the output does not match the circuit's result types");
    }
    for (const auto& item : *results) {
      const auto number = read_integer(item.value, function_->results[signals.size()]);
      if (!number)
        return fail(Code::invalid, "the output does not match the circuit's result types");
      signals.push_back(*number);
    }
  }
  if (commitment) signals.push_back(*commitment);
  for (std::size_t i = 0; i < numbers_.size(); ++i) {
    if (!function_->is_private(function_->takes_bytes ? 0 : i)) signals.push_back(numbers_[i]);
  }
  return signals;
}

std::optional<std::size_t> commitment_signal(const ProvedFunction& function) {
  if (function.private_arguments.empty()) return std::nullopt;
  return function.takes_bytes ? pack("", function.output_bytes).size() : function.results.size();
}

}  // namespace vcp::wasm2r1cs
