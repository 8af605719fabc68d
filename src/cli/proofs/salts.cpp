// SPDX-License-Identifier: Apache-2.0
#include "salts.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "base/files/file_kinds.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxSaltFileBytes = std::size_t{16} << 20;
constexpr std::size_t kMaxNeighbours = 1000;
constexpr std::size_t kMaxNeighbourBytes = std::size_t{64} << 10;

/// Converts an input signal, which may be a string and unsigned, to the form of a task argument.
std::string as_argument(const json::Value& signal, std::uint32_t bits) {
  std::string text = signal.as_string().value_or(std::string(signal.source()));
  const auto number = parse_number(text);
  if (!number) return text;
  if (bits == 64) return std::to_string(static_cast<std::int64_t>(*number));
  return *number > UINT32_MAX ? text : std::to_string(static_cast<std::int32_t>(*number));
}

/// Finds the call in an opening or in the input signals of `function`.
std::optional<CallText> find_salted_call(const json::Value& file,
                                         const wasm2r1cs::ProvedFunction& function) {
  const auto values = file.find(function.takes_bytes ? "input" : "arguments");
  if (!values || !values->is(json::Kind::array)) {
    if (function.takes_bytes || !file.find("args")) return std::nullopt;
    return CallText{.args = text_at(file, "args")};
  }
  CallText call;
  if (function.takes_bytes) {
    const std::uint64_t length = integer_at(file, "length");
    for (const json::Item& item : *values) {
      if (call.input.size() == length) break;
      const std::uint64_t byte = item.value.as_uint64().value_or(UINT64_MAX);
      if (byte > UINT8_MAX) return std::nullopt;
      call.input += static_cast<char>(byte);
    }
    const auto stated = file.find("length");
    return stated && stated->as_uint64() == call.input.size() ? std::optional(call) : std::nullopt;
  }
  std::size_t index = 0;
  for (const json::Item& item : *values) {
    const std::uint32_t bits = index < function.arguments.size() ? function.arguments[index] : 64;
    call.args += (index++ == 0 ? "" : ",") + as_argument(item.value, bits);
  }
  call.args = "[" + call.args + "]";
  return call;
}

Result<GivenSalt> read_salt_file(const std::string& path,
                                 const wasm2r1cs::ProvedFunction& function) {
  if (path.empty()) return fail(Code::invalid, "--salt-file: the name is empty");
  VCP_TRY_ASSIGN(const auto text, read_text_file(path, kMaxSaltFileBytes));
  GivenSalt given{
      .source = "the salt in " + path, .salt = std::string(trim_whitespace(text)), .file = path};
  if (!given.salt.starts_with('{')) return given;
  json::Document document;
  const auto object = document.parse(text);
  if (!object) return fail(Code::invalid, path + ": " + object.error().message);
  if (!object->find("salt")) return fail(Code::invalid, path + ": has no member \"salt\"");
  given.salt = text_at(*object, "salt");
  given.commitment = text_at(*object, "commitment");
  given.call = find_salted_call(*object, function);
  return given;
}

/// Returns whether the file is an opening of this commitment, or lists it as a public signal.
bool has_as_commitment(const fs::path& path, const std::string& number) {
  if (path.extension() != ".json" || !is_regular_argument(path.string())) return false;
  const auto text = read_text_file(path.string(), kMaxNeighbourBytes);
  if (!text || !text->contains(number)) return false;
  json::Document document;
  const auto value = document.parse(*text);
  if (!value) return false;
  if (value->is(json::Kind::object)) return text_at(*value, "commitment") == number;
  return path.string().ends_with("public.json") && text->contains(json::quote(number));
}

/// Returns a file in the folder that contains the number as a commitment, or "" if there is none.
/// Commitments and salts look alike, so this is the only way to tell them apart.
std::string find_as_commitment(const fs::path& folder, const std::string& number) {
  std::error_code error;
  fs::directory_iterator entry(folder.empty() ? fs::path(".") : folder, error);
  for (std::size_t i = 0; i < kMaxNeighbours && !error && entry != fs::directory_iterator(); ++i) {
    if (has_as_commitment(entry->path(), number)) return entry->path().lexically_normal().string();
    entry.increment(error);
  }
  return {};
}

Result<> check_not_a_commitment(const GivenSalt& given, const zk::Fr& salt) {
  const fs::path folder = fs::path(given.file).parent_path();
  std::string found = find_as_commitment(folder, salt.to_decimal());
  if (found.empty() && !folder.empty()) found = find_as_commitment({}, salt.to_decimal());
  if (found.empty()) return {};
  return fail(Code::invalid, given.source + " is the public commitment in " + found +
                                 ", not a secret salt: give --salt-file the file that vcp proofs "
                                 "commit --out wrote, or a NAME.inputs.json");
}

/// Returns whether the salt file shows that the salt was made for different private arguments.
bool hides_other_arguments(const GivenSalt& given, const wasm2r1cs::ProvedFunction& function,
                           const wasm2r1cs::Call& call) {
  if (!given.call) return false;
  const auto earlier = wasm2r1cs::Call::read(function, given.call->args, given.call->input);
  return !earlier || earlier->commitment(zk::Fr()) != call.commitment(zk::Fr());
}

}  // namespace

Result<std::optional<GivenSalt>> read_given_salt(const SaltArguments& arguments,
                                                 const wasm2r1cs::ProvedFunction& function) {
  if (arguments.number) return GivenSalt{.source = "--salt", .salt = *arguments.number};
  if (!arguments.file) return std::nullopt;
  VCP_TRY_ASSIGN(auto given, read_salt_file(*arguments.file, function));
  return given;
}

Result<zk::Fr> check_salt(const GivenSalt& given, const wasm2r1cs::ProvedFunction& function,
                          const wasm2r1cs::Call& call) {
  auto salt = wasm2r1cs::read_salt(given.salt);
  if (!salt) return fail(Code::invalid, given.source + " " + salt.error().message);
  const auto commitment = call.commitment(*salt);
  if (!commitment) {
    return fail(Code::invalid,
                given.source + " hides nothing: the circuit has no private arguments");
  }
  if (!given.commitment.empty()) {
    if (wasm2r1cs::read_field_element(given.commitment) == *commitment) return salt;
    return fail(Code::invalid,
                "the commitment in " + given.file + " does not match these private arguments");
  }
  VCP_TRY(check_not_a_commitment(given, *salt));
  if (hides_other_arguments(given, function, call)) {
    print_warning(
        given.source +
        " was used for other private arguments. This creates a second commitment, and anyone who "
        "learns the salt can test guesses against both");
  }
  return salt;
}

void warn_if_weak_salt(std::string_view inputs) {
  std::string converted;
  json::Document document;
  const auto signals = document.parse(as_utf8(inputs, converted));
  if (!signals || !signals->is(json::Kind::object) || !signals->find("salt")) return;
  if (!signals->find("arguments") && !signals->find("length")) return;
  // A signal may have a sign or leading zeros, and may be wrapped in an array.
  std::string salt = text_at(*signals, "salt");
  std::erase_if(salt, [](char c) { return std::string_view("[]\"- \t\r\n").contains(c); });
  if (!salt.starts_with("0x")) salt.erase(0, salt.find_first_not_of('0'));
  const bool is_word = salt.empty() || salt == "true" || salt == "false";
  if (!is_word && (!wasm2r1cs::read_field_element(salt) || wasm2r1cs::read_salt(salt))) return;
  print_warning(
      "the salt is below 2^96, so the private arguments can be guessed from their commitment; vcp "
      "proofs commit makes a random one");
}

}  // namespace vcp::cli
