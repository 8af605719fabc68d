// SPDX-License-Identifier: Apache-2.0
#include "shared_lists.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "shared_files.hpp"

namespace vcp::cli {

namespace {

const Json& shared_list(const char* name) {
  static const Json kLists = shared_json("shared_lists.json");
  return kLists.at(name);
}

}  // namespace

Json shared_json(std::string_view name) {
  return parse_json(std::ranges::find(shared_files(), name, &SharedFile::path)->content).value();
}

const std::vector<Interpreter>& interpreters() {
  static const auto kAll = [] {
    std::vector<Interpreter> all;
    for (const auto& [name, row] : shared_list("interpreters").items()) {
      all.push_back(
          {.name = name, .package = row.value("package", ""), .advice = row.value("advice", "")});
      if (row.contains("memory_mb"))
        all.back().memory_mb = row.at("memory_mb").get<std::uint32_t>();
    }
    return all;
  }();
  return kAll;
}

const Interpreter* find_interpreter(std::string_view name) {
  const auto found = std::ranges::find(interpreters(), name, &Interpreter::name);
  return found == interpreters().end() ? nullptr : &*found;
}

std::optional<std::uint32_t> memory_mb_for(std::string_view program) {
  constexpr std::string_view kExtension = ".wasm";
  program.remove_prefix(program.rfind('/') + 1);
  if (program.ends_with(kExtension)) program.remove_suffix(kExtension.size());
  const Interpreter* const interpreter = find_interpreter(program);
  return interpreter == nullptr ? std::nullopt : interpreter->memory_mb;
}

std::string default_model(const std::string& command) {
  return shared_list("default_models").value(command, "");
}

const std::vector<std::string>& clock_functions() {
  static const auto kAll = [] {
    std::vector<std::string> all;
    for (const Json& kind : shared_list("readings")) {
      for (const Json& pattern : kind) all.push_back(pattern.get<std::string>());
    }
    return all;
  }();
  return kAll;
}

}  // namespace vcp::cli
