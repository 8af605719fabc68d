// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/call.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// The limit on counts in a manifest. No proof of a call has this many signals.
constexpr std::size_t kMaxSignals = 65'536;

std::size_t groups(std::size_t bytes) { return (bytes + kBytesPerSignal - 1) / kBytesPerSignal; }

std::unexpected<Error> invalid_member(std::string_view member) {
  return fail(Code::invalid, "the manifest has no valid " + std::string(member) +
                                 ": use the .json file written by vcp circuits compile");
}

std::optional<std::string> text_at(const json::Value& object, std::string_view name) {
  const auto member = object.find(name);
  return member ? member->as_string() : std::nullopt;
}

std::optional<Digest> digest_at(const json::Value& object, std::string_view name) {
  const auto text = text_at(object, name);
  return text ? Digest::parse(*text) : std::nullopt;
}

std::optional<std::uint32_t> count_at(const json::Value& object, std::string_view name) {
  const auto member = object.find(name);
  const auto count = member ? member->as_uint64() : std::nullopt;
  return count && *count <= kMaxSignals ? std::optional(static_cast<std::uint32_t>(*count))
                                        : std::nullopt;
}

std::optional<std::uint32_t> bits_of(const std::optional<std::string>& type) {
  if (type == "i32") return 32;
  return type == "i64" ? std::optional(64U) : std::nullopt;
}

/// Returns the names of the public signals, in order.
std::vector<std::string_view> signal_names(const ProvedFunction& function) {
  std::vector<std::string_view> names(function.results.size(), "result");
  const auto add_bytes = [&names](std::string_view length, std::string_view bytes,
                                  std::size_t count) {
    names.push_back(length);
    names.insert(names.end(), groups(count), bytes);
  };
  if (function.takes_bytes) add_bytes("output length", "output", function.output_bytes);
  if (!function.private_arguments.empty()) names.emplace_back("commitment");
  if (function.takes_bytes && !function.is_private(0)) {
    add_bytes("input length", "input", function.input_bytes);
  }
  const std::size_t hidden = function.takes_bytes ? 0 : function.private_arguments.size();
  names.insert(names.end(), function.arguments.size() - hidden, "argument");
  return names;
}

/// Derives the function's results from the public signals. Returns false if the signals are
/// inconsistent with the function's arguments.
bool read_signals(const json::Value& signals, ProvedFunction& function) {
  std::vector<std::string> names;
  for (const auto& item : signals) {
    if (names.size() == kMaxSignals) return false;
    names.push_back(text_at(item.value, "name").value_or(""));
    if (names.back() == "result") {
      const auto bits = bits_of(text_at(item.value, "type"));
      if (!bits) return false;
      function.results.push_back(*bits);
    } else if (names.back() == "output") {
      const auto bytes = count_at(item.value, "bytes");
      if (!bytes || *bytes > kBytesPerSignal) return false;
      function.output_bytes += *bytes;
    }
  }
  return std::ranges::equal(names, signal_names(function));
}

bool read_arguments(const json::Value& manifest, ProvedFunction& function) {
  const auto options = manifest.find("options");
  const auto hidden = options ? options->find("private") : std::nullopt;
  const auto types = manifest.find("arguments");
  if (!hidden || hidden->size() > kMaxSignals || (types && types->size() > kMaxSignals)) {
    return false;
  }
  function.takes_bytes = !types;
  if (types) {
    for (const auto& item : *types) {
      const auto bits = bits_of(item.value.as_string());
      if (!bits) return false;
      function.arguments.push_back(*bits);
    }
  } else {
    const auto input_bytes = count_at(*options, "input_bytes");
    if (!input_bytes) return false;
    function.input_bytes = *input_bytes;
  }
  const std::size_t arguments = types ? types->size() : 1;
  for (const auto& item : *hidden) {
    const auto argument = item.value.as_uint64();
    if (!argument || *argument >= arguments) return false;
    function.private_arguments.push_back(static_cast<std::uint32_t>(*argument));
  }
  std::ranges::sort(function.private_arguments);
  const auto repeated = std::ranges::unique(function.private_arguments);
  function.private_arguments.erase(repeated.begin(), repeated.end());
  return true;
}

}  // namespace

bool ProvedFunction::is_private(std::size_t argument) const {
  return std::ranges::binary_search(private_arguments, argument);
}

std::size_t ProvedFunction::public_signals() const { return signal_names(*this).size(); }

Result<ProvedFunction> read_manifest(std::string_view json) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto manifest, document.parse(json));
  const auto module = digest_at(manifest, "module");
  const auto name = text_at(manifest, "function");
  const auto r1cs = digest_at(manifest, "r1cs");
  const auto generator = digest_at(manifest, "witness_generator");
  if (!module) return invalid_member("module");
  if (!name || name->empty()) return invalid_member("function");
  if (!r1cs) return invalid_member("r1cs");
  if (!generator) return invalid_member("witness_generator");
  ProvedFunction function{
      .module = *module, .name = *name, .r1cs = *r1cs, .witness_generator = *generator};
  if (!read_arguments(manifest, function)) return invalid_member("arguments");
  const auto signals = manifest.find("public_signals");
  if (!signals || !read_signals(*signals, function)) return invalid_member("public_signals");
  return function;
}

}  // namespace vcp::wasm2r1cs
