// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "call/assembly_script.hpp"
#include "matrix/import.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/module_info.hpp"
#include "wasi/signatures.hpp"

namespace vcp::wasm {
namespace {

using Names = std::vector<std::string>;

std::unexpected<InterfaceError> unusable(std::string message) {
  return std::unexpected(InterfaceError{{.code = Code::invalid, .message = std::move(message)}});
}

std::string list_names(const Names& items) {
  constexpr std::size_t kShownBytes = 4'000;
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (text.size() + items[i].size() > kShownBytes) {
      return text + fmt::format(" and {} more", items.size() - i);
    }
    text += (i == 0 ? "" : ", ") + items[i];
  }
  return text;
}

/// Returns advice on how to rebuild the module, if its unavailable imports identify the toolchain.
std::string_view toolchain_hint(const Names& unavailable) {
  struct Hint {
    std::string_view import;  ///< an import prefix that is specific to the toolchain
    std::string_view advice;
  };
  constexpr std::array kHints{
      Hint{"gojs.", "; build it with GOOS=wasip1 instead of GOOS=js"},
      Hint{"go.", "; build it with GOOS=wasip1 instead of GOOS=js"},
      Hint{"__wbindgen", "; build it for wasm32-wasip1, without wasm-bindgen"},
      Hint{"wbg.", "; build it for wasm32-wasip1, without wasm-bindgen"},
      Hint{"wasi_unstable.", "; build it with a newer toolchain, for wasm32-wasip1"},
      Hint{"wasi.", "; build it for wasm32-wasip1, without threads"},
      Hint{"env.emscripten", "; link it with -sSTANDALONE_WASM"},
      Hint{"a.", "; link it with -sSTANDALONE_WASM"},
      Hint{"env.__linear_memory", "; this is an object file: link it into a program"},
      Hint{"env.__memory_base", "; this is a shared library: link it into a program"},
      Hint{"env.", "; build it for wasm32-wasip1, with all its dependencies linked in"},
  };
  for (const Hint& hint : kHints) {
    const auto begins = [&hint](const std::string& name) { return name.starts_with(hint.import); };
    if (std::ranges::any_of(unavailable, begins)) return hint.advice;
  }
  return {};
}

/// Copies the module's interface out of the binary. Leaves the ABI unset.
ModuleInfo interface_of(const DecodedModule& module) {
  ModuleInfo info;
  for (const auto& [from, name, kind] : module.imports) {
    if (kind != ExternKind::function) continue;
    const FunctionType& type = module.function_type(info.imports.size());
    info.imports.push_back({.module = std::string(from), .name = std::string(name), .type = type});
  }
  for (const auto& [name, kind, index] : module.exports) {
    info.exports.push_back({.name = std::string(name), .kind = kind, .type = {}});
    if (kind == ExternKind::function) info.exports.back().type = module.function_type(index);
  }
  info.has_memory = module.memory.has_value();
  info.memory_min_bytes = module.memory_min_bytes();
  info.is_large = module.binary.size() > kLargeModuleBytes;
  info.defined_functions = module.bodies.size();
  return info;
}

/// Returns the type of the function that the sandbox provides under the import's name, if any.
std::optional<FunctionType> provided_type(const Import& item) {
  const Import& product = matrix_product_import();
  if (item.module == product.module && item.name == product.name) return product.type;
  if (item == abort_import()) return item.type;
  const WasiSignature* wasi = item.module == kWasiModule ? find_wasi_signature(item.name) : nullptr;
  return wasi == nullptr ? std::nullopt : std::optional(function_type(*wasi));
}

/// Checks the imports against `host`, or against the sandbox's functions if that is empty. Reports
/// all unavailable imports together, so that one attempt reveals them all.
std::expected<void, InterfaceError> check_imports(const DecodedModule& module,
                                                  const ModuleInfo& info,
                                                  std::span<const Import> host) {
  Names unavailable;
  Names mistyped;
  for (const auto& [from, name, kind] : module.imports) {
    if (kind == ExternKind::function) continue;
    unavailable.push_back(fmt::format("{}.{} ({})", from, name, to_string(kind)));
  }
  for (const Import& item : info.imports) {
    if (!host.empty()) {
      if (std::ranges::find(host, item) != host.end()) continue;
      unavailable.push_back(
          fmt::format("{}.{} of type {}", item.module, item.name, to_string(item.type)));
    } else if (const auto expected = provided_type(item); !expected) {
      unavailable.push_back(fmt::format("{}.{}", item.module, item.name));
    } else if (item.type != *expected) {
      mistyped.push_back(fmt::format("{} as {} instead of {}", item.name, to_string(item.type),
                                     to_string(*expected)));
    }
  }
  if (!unavailable.empty()) {
    auto failure = unusable(fmt::format("the module needs imports that are not available: {}{}",
                                        list_names(unavailable),
                                        host.empty() ? toolchain_hint(unavailable) : ""));
    failure.error().unavailable_imports = std::move(unavailable);
    return failure;
  }
  if (mistyped.empty()) return {};
  return unusable("functions imported with the wrong type: " + list_names(mistyped));
}

bool has_function(const ModuleInfo& info, std::string_view name, const FunctionType& type) {
  const FunctionType* found = info.function(name);
  return found != nullptr && *found == type;
}

bool is_reactor(const ModuleInfo& info) {
  constexpr auto i32 = ValueType::i32;
  const bool exports_memory = std::ranges::any_of(info.exports, [](const Export& item) {
    return item.kind == ExternKind::memory && item.name == "memory";
  });
  return exports_memory && info.has_memory && has_function(info, "alloc", {{i32}, {i32}}) &&
         has_function(info, "run", {{i32, i32}, {ValueType::i64}});
}

std::expected<Abi, InterfaceError> find_abi(const ModuleInfo& info) {
  if (info.function("_start") != nullptr) {
    if (has_function(info, "_start", {})) return Abi::wasi_command;
    return unusable("_start must have no parameters and no results");
  }
  const auto wasi = std::ranges::find(info.imports, kWasiModule, &Import::module);
  if (wasi != info.imports.end()) {
    auto failure = unusable(
        fmt::format("the module imports {} but exports no _start: only a WASI command may have "
                    "imports, not a reactor or scalar module",
                    wasi->name));
    failure.error().lacks_start = true;
    return failure;
  }
  if (is_reactor(info)) return Abi::reactor;
  const bool callable = std::ranges::any_of(
      info.exports, [](const Export& item) { return item.kind == ExternKind::function; });
  if (!callable) return unusable("the module exports no function, so nothing can be called");
  return Abi::scalar;
}

}  // namespace

Result<ModuleInfo> inspect(std::string_view binary, const ShapeLimits& limits,
                           std::span<const Import> host) {
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, limits));
  auto info = check_interface(module, host);
  if (!info) return std::unexpected(std::move(info.error().error));
  return *std::move(info);
}

std::expected<ModuleInfo, InterfaceError> check_interface(const DecodedModule& module,
                                                          std::span<const Import> host) {
  ModuleInfo info = interface_of(module);
  VCP_TRY(check_imports(module, info, host));
  if (!host.empty()) {
    info.abi = Abi::hosted;
    return info;
  }
  VCP_TRY_ASSIGN(info.abi, find_abi(info));
  info.has_initialize = has_function(info, "_initialize", {});
  return info;
}

std::optional<std::int32_t> constant_result(std::string_view binary, std::string_view function) {
  const auto module = decode(binary, {.module_bytes = binary.size()});
  const auto index = module ? module->find_function(function) : std::nullopt;
  if (!index || *index < module->imported_functions) return std::nullopt;
  Reader body = module->bodies[*index - module->imported_functions];
  if (body.u32() != 0) return std::nullopt;  // it has locals
  return ConstantExpression{body.take(body.remaining())}.literal();
}

}  // namespace vcp::wasm
