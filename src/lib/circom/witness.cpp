// SPDX-License-Identifier: Apache-2.0
#include "vcp/circom/witness.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "inputs.hpp"
#include "signal_table.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/session.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::circom {
namespace {

constexpr std::size_t kWord = 32;
constexpr std::size_t kMaxMessageBytes = 4096;

/// The modulus r of BN254's scalar field, little-endian.
constexpr std::array<unsigned char, kWord> kPrime = {
    0x01, 0x00, 0x00, 0xf0, 0x93, 0xf5, 0xe1, 0x43, 0x91, 0x70, 0xb9, 0x79, 0x48, 0xe8, 0x33, 0x28,
    0x5d, 0x58, 0x81, 0x81, 0xb6, 0x45, 0x50, 0xb8, 0x29, 0xa0, 0x31, 0xe1, 0x72, 0x4e, 0x64, 0x30};

/// The key by which calculators look up an input signal: the FNV-1a hash of its name.
struct NameHash {
  explicit NameHash(std::string_view name) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    whole = hash;
    high = static_cast<std::int32_t>(hash >> 32);
    low = static_cast<std::int32_t>(hash);
  }

  std::uint64_t whole;
  std::int32_t high;
  std::int32_t low;
};

std::string_view describe_exception(std::int32_t code) {
  constexpr std::array<std::string_view, 8> kNames = {"an unknown error",
                                                      "there is no such signal",
                                                      "too many signals are set",
                                                      "a signal is set twice",
                                                      "an assertion failed",
                                                      "there is not enough memory",
                                                      "a signal's array is accessed past its end",
                                                      "an array is accessed past its end"};
  return code > 0 && static_cast<std::size_t>(code) < kNames.size()
             ? kNames[static_cast<std::size_t>(code)]
             : kNames[0];
}

Code code_of(RunStatus status) {
  switch (status) {
    case RunStatus::timeout:
      return Code::timed_out;
    case RunStatus::out_of_gas:
      return Code::too_large;
    case RunStatus::out_of_memory:
      return Code::no_space;
    case RunStatus::cancelled:
    case RunStatus::node_error:
      return Code::unavailable;
    default:
      return Code::invalid;
  }
}

/// One witness calculation. Makes the same calls as circom's runner, in the same order.
class Calculation {
 public:
  Calculation(const wasm::CompiledModule& module, const wasm::CallLimits& limits,
              const std::stop_token& stop)
      : info_(module.info()),
        witness_bytes_(limits.output_bytes),
        log_(limits.log_bytes),
        session_(module, limits, stop, host_functions()) {}

  Result<Witness> run(std::string_view inputs, const std::stop_token& stop) {
    if (!start()) return failure();
    const auto set_signal = [this](const InputSignal& input) { return set(input); };
    VCP_TRY(read_inputs(inputs, set_signal, stop));
    const auto wanted = table_ ? std::optional(table_->values()) : call("getInputSize");
    if (!wanted) return failure();
    if (set_ < static_cast<std::uint32_t>(*wanted)) {
      return fail(Code::invalid, "input signals are missing: " + std::to_string(set_) + " of " +
                                     std::to_string(*wanted) + " values were given");
    }
    return collect();
  }

 private:
  std::vector<wasm::HostFunction> host_functions() {
    std::vector<wasm::HostFunction> functions;
    const std::array<std::function<void(std::span<const std::int32_t>)>, 5> bodies = {
        [this](auto arguments) { stop(arguments[0]); },
        [this](auto) { append(error_, message() + "\n", kMaxMessageBytes); },
        [this](auto) { log_message(); }, [this](auto) { log_number(); },
        [this](auto arguments) { log_debug(arguments[0]); }};
    std::size_t i = 0;
    for (wasm::Import& import : imports()) {
      functions.push_back({.import = std::move(import), .run = bodies.at(i++)});
    }
    return functions;
  }

  std::optional<std::int32_t> call(std::string_view name,
                                   std::initializer_list<std::int32_t> arguments = {}) {
    return session_.call(name, arguments);
  }

  /// Checks that the calculator works modulo r, locates its shared memory and initializes it.
  bool start() {
    const auto words = call("getFieldNumLen32");
    const auto shared = call("getSharedRWMemoryStart");
    if (!words || !shared || !call("getRawPrime")) return false;
    std::array<char, kWord> prime{};
    shared_ = static_cast<std::uint32_t>(*shared);
    if (!session_.read(shared_, prime)) return false;
    if (*words != 8 || !std::ranges::equal(prime, kPrime, {},
                                           [](char c) { return static_cast<unsigned char>(c); })) {
      session_.stop("the circuit uses a field other than BN254's scalar field");
      return false;
    }
    if (!call("init", {0})) return false;
    if (info_.function("getInputSignalSize") != nullptr) return true;
    table_ = SignalTable::read(session_, shared_);
    return table_.has_value();
  }

  Result<> set(const InputSignal& input) {
    const NameHash hash(input.name);
    const auto size = table_ ? std::optional(table_->size(hash.whole))
                             : call("getInputSignalSize", {hash.high, hash.low});
    if (!size) return failure();
    if (*size < 0 || (*size == 0 && !input.values.empty())) {
      return fail_field(input.pointer, "the circuit has no such input signal");
    }
    if (input.values.size() != static_cast<std::size_t>(*size)) {
      return fail_field(input.pointer, "has " + std::to_string(input.values.size()) +
                                           " values; the circuit expects " + std::to_string(*size));
    }
    for (std::size_t i = 0; i < input.values.size(); ++i) {
      if (!session_.write(shared_, input.values[i].to_le()) ||
          !call("setInputSignal", {hash.high, hash.low, static_cast<std::int32_t>(i)})) {
        return failure();
      }
      ++set_;
    }
    return {};
  }

  Result<Witness> collect() {
    const auto size = call("getWitnessSize");
    if (!size) return failure();
    const std::size_t head = zk::to_wtns({}).size();
    const std::size_t most = (witness_bytes_ - std::min(head, witness_bytes_)) / kWord;
    if (*size < 0 || static_cast<std::size_t>(*size) > most) {
      return fail(Code::invalid,
                  "the witness has " + std::to_string(*size) + " values, but at most " +
                      std::to_string(most) +
                      " are allowed: it belongs to another circuit, or the circuit is too large");
    }
    std::string values;
    std::array<char, kWord> value{};
    for (std::int32_t i = 0; i < *size; ++i) {
      if (!call("getWitness", {i}) || !session_.read(shared_, value)) return failure();
      values.append(value.data(), value.size());
    }
    const wasm::Outcome outcome = session_.finish();
    KeptLog log = std::move(log_).take();
    return Witness{.wtns = zk::to_wtns(values),
                   .log = std::move(log.text),
                   .log_cut_at = log.cut_at,
                   .log_omitted = log.omitted,
                   .gas_used = outcome.gas_used};
  }

  std::unexpected<Error> failure() {
    wasm::Outcome outcome = session_.finish();
    if (outcome.status == RunStatus::trap && !stopped_) {
      outcome.detail = "the calculator trapped: " + outcome.detail;
    }
    return fail(code_of(outcome.status), std::move(outcome.detail));
  }

  // Host functions that the calculator calls.

  void stop(std::int32_t exception) {
    std::string reason = std::string(kRejectedInputsDetail) + "these inputs: ";
    reason += describe_exception(exception);
    if (!imports_function("printErrorMessage")) error_ = message();  // circom before 2.0.7
    while (error_.ends_with('\n')) error_.pop_back();
    if (!error_.empty()) reason += " (" + error_ + ")";
    stopped_ = true;
    session_.stop(std::move(reason));
  }

  /// Reads the calculator's pending message, one character per call.
  std::string message() {
    std::string text;
    for (auto c = call("getMessageChar"); c.value_or(0) != 0; c = call("getMessageChar")) {
      append(text, std::string(1, static_cast<char>(*c)), kMaxMessageBytes);
    }
    return text;
  }

  /// Logs one argument of `log`. A message that is just "\n" ends the line.
  void log_message() {
    const std::string text = message();
    log_part(text, text == "\n");
  }

  void log_number() {
    std::array<char, kWord> bytes{};
    if (!session_.read(shared_, bytes)) return;
    const auto number = zk::Fr::from_le({bytes.data(), bytes.size()});
    log_part(number ? number->to_decimal() : "(not below r)", false);
    if (!imports_function("writeBufferMessage")) log_part("\n", true);  // circom before 2.0.7
  }

  void log_debug(std::int32_t value) {
    log_part("printDebug: " + std::to_string(value), false);
    log_part("\n", true);
  }

  [[nodiscard]] bool imports_function(std::string_view name) const {
    return std::ranges::find(info_.imports, name, &wasm::Import::name) != info_.imports.end();
  }

  void log_part(std::string_view text, bool end_of_line) {
    if (!end_of_line && in_log_line_) log_.append(" ");
    log_.append(text);
    if (!text.empty()) in_log_line_ = !text.ends_with('\n');
  }

  static void append(std::string& to, std::string_view text, std::size_t limit) {
    to += text.substr(0, limit - std::min(limit, to.size()));
  }

  const wasm::ModuleInfo& info_;
  std::size_t witness_bytes_;
  LogBuffer log_;
  bool in_log_line_ = false;
  std::string error_;
  bool stopped_ = false;
  std::uint32_t shared_ = 0;
  std::optional<SignalTable> table_;  ///< set if the calculator cannot report signal sizes
  std::uint32_t set_ = 0;
  wasm::Session session_;
};

}  // namespace

std::vector<wasm::Import> imports() {
  const auto runtime = [](std::string name, std::vector<wasm::ValueType> parameters) {
    return wasm::Import{.module = "runtime",
                        .name = std::move(name),
                        .type = {.params = std::move(parameters), .results = {}}};
  };
  return {runtime("exceptionHandler", {wasm::ValueType::i32}), runtime("printErrorMessage", {}),
          runtime("writeBufferMessage", {}), runtime("showSharedRWMemory", {}),
          runtime("printDebug", {wasm::ValueType::i32})};  // imported only by circom 2.2.0
}

Result<wasm::ModuleInfo> inspect_calculator(std::string_view binary,
                                            const wasm::ShapeLimits& limits) {
  auto info = wasm::inspect(binary, limits, imports());
  if (!info && wasm::is_binary(binary) && binary.contains("getPRawPrime")) {
    return fail(
        Code::invalid,
        "it is a witness generator from circom 1 (0.5.x): compile the circuit with circom 2");
  }
  if (!info) return info;
  for (const std::string_view function :
       {"getFieldNumLen32", "getRawPrime", "setInputSignal", "getWitness"}) {
    if (info->function(function) != nullptr) continue;
    return fail(Code::invalid, "it is not a witness generator from circom 2: it does not export " +
                                   std::string(function) +
                                   ". For a compiled function, use NAME.witness.wasm");
  }
  return info;
}

std::optional<std::uint64_t> witness_values(std::string_view calculator) {
  const auto values = wasm::constant_result(calculator, "getWitnessSize");
  return values && *values >= 0 ? std::optional(static_cast<std::uint64_t>(*values)) : std::nullopt;
}

Result<Witness> calculate_witness(const wasm::CompiledModule& calculator, std::string_view inputs,
                                  const wasm::CallLimits& limits, const std::stop_token& stop) {
  const std::uint64_t reading = max_parse_bytes(inputs);
  if (reading > limits.memory_bytes) {
    return fail(Code::no_space, "reading the inputs may take " + std::to_string(reading) +
                                    " bytes; the limit is " + std::to_string(limits.memory_bytes));
  }
  wasm::CallLimits rest = limits;
  rest.memory_bytes -= reading;
  std::string converted;
  return Calculation(calculator, rest, stop).run(as_utf8(inputs, converted), stop);
}

}  // namespace vcp::circom
