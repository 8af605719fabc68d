// SPDX-License-Identifier: Apache-2.0
#include "modules.hpp"

#include <algorithm>

#include "content/routes/content.hpp"
#include "modules/commands.hpp"
#include "rest/catalogs.hpp"
#include "rest/handlers.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Role;
using server::Contents;
using server::Module;
using server::PutModule;
using server::StoredResponse;

namespace {

using ModulePtr = server::Catalog<Module>::Ptr;

/// Renders a module. `description` is passed separately because catalog entries may lack it.
std::string render(const Module& module, std::string_view description) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object()
      .member("module_id", module.digest.to_string())
      .member("size", module.size)
      .member("created_at", to_rfc3339(module.created_at));
  if (!module.name.empty()) writer.member("name", module.name);
  body.append(",").append(description);
  writer.end_object();
  return body;
}

Result<std::string> show(State& api, const Module& module) {
  VCP_TRY_ASSIGN(const auto description, api.views().description_of(module));
  return render(module, description);
}

/// Returns whether the Content-Type denotes WebAssembly text. All other accepted types are binary.
bool is_text(std::string_view content_type) {
  constexpr std::string_view kText = "text/wat";
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return std::ranges::equal(content_type.substr(0, kText.size()), kText, {}, lower);
}

/// Returns the module in the request body as a binary, translating it from text if necessary.
Async<Result<std::string>> binary_of(State& api, const http::Request& request) {
  if (!is_text(request.header("Content-Type"))) co_return std::string(request.body);
  std::move_only_function<Result<std::string>()> translate = [&api, &request] {
    return api.services.compiler.wat_to_wasm(request.body);
  };
  co_return co_await api.coordinator().pools().quick.run(std::move(translate));
}

/// Returns whether `text` is a valid module name. Names never look like ids and need no URL
/// escaping.
bool is_name(std::string_view text) {
  const auto is_alphanumeric = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
  };
  return !text.empty() && text.size() <= kMaxModuleName && is_alphanumeric(text.front()) &&
         std::ranges::all_of(
             text, [&](char c) { return is_alphanumeric(c) || c == '.' || c == '_' || c == '-'; });
}

Result<PutModule::Naming> naming_of(const http::Request& request) {
  VCP_TRY_ASSIGN(const auto query, Query::parse(request, {"name", "replace"}));
  VCP_TRY_ASSIGN(const auto replaces, query.choice("replace", [](std::string_view text) {
    return text == "true" || text == "false" ? std::optional(text == "true") : std::nullopt;
  }));
  const auto name = query.find("name");
  if (name && !is_name(*name)) {
    return fail_field("?name",
                      "must consist of up to 64 letters, digits, '.', '_' and '-', and begin with "
                      "a letter or digit");
  }
  return PutModule::Naming{.name = std::string(name.value_or("")),
                           .replaces = replaces.value_or(false)};
}

/// Validates and stores the module in the request body.
Async<Result<PutModule>> receive_module(State& api, const http::Request& request,
                                        PutModule::Naming naming) {
  VCP_CO_TRY_ASSIGN(auto binary, co_await binary_of(api, request));
  auto stored = co_await store_module(api, request.principal.owner, std::move(binary));
  if (!stored && stored.error().code == Code::malformed) stored.error().code = Code::invalid;
  VCP_CO_TRY(stored);
  co_return PutModule{.module = std::move(stored->record),
                      .pin = std::move(stored->pin),
                      .naming = std::move(naming)};
}

StoredResponse render_stored_module(const server::Stored<Module>& stored) {
  return {.status = stored.is_new ? 201U : 200U,
          .body = render(stored.record, stored.record.description),
          .subject = stored.record.digest.to_string()};
}

/// Finds the module named in the path, if the caller may see it. A node must hold a lease that
/// needs the module.
Async<Result<ModulePtr>> find_readable_module(State& api, const http::Request& request) {
  if (request.principal.role != Role::node) {
    co_return find_in_path(api.views().modules, request, "module");
  }
  const auto digest = Digest::parse(request.param("id"));
  if (!digest) co_return not_found("module");
  VCP_CO_TRY_ASSIGN(const auto held,
                    co_await holds_lease_for(api, request.principal.subject, *digest));
  ModulePtr module = held ? api.views().modules.find(*digest) : nullptr;
  if (!module) co_return not_found("module");
  co_return module;
}

}  // namespace

std::string describe(const wasm::ModuleInfo& info) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("abi", to_string(info.abi)).key("exports").begin_array();
  for (const wasm::Export& each : info.exports) writer.string(each.name);
  writer.end_array().key("functions").begin_object();
  for (const wasm::Export& each : info.exports) {
    if (each.type) writer.member(each.name, to_string(*each.type));
  }
  writer.end_object().key("imports").begin_array();
  for (const wasm::Import& each : info.imports) writer.string(each.module + "." + each.name);
  writer.end_array().end_object();
  return body.substr(1, body.size() - 2);
}

Async<Result<ModuleInfoCache::Ptr>> module_info(State& api, Digest module) {
  if (auto known = api.modules.find(module)) co_return known;
  std::move_only_function<Result<wasm::ModuleInfo>()> inspect =
      [&api, module]() -> Result<wasm::ModuleInfo> {
    const auto binary = api.coordinator().contents().files().read(module);
    if (!binary) return std::unexpected(unreadable(binary.error()));
    return wasm::inspect(*binary, {.module_bytes = api.services.limits.module_bytes});
  };
  VCP_CO_TRY_ASSIGN(auto info, co_await api.coordinator().pools().quick.run(std::move(inspect)));
  co_return api.modules.put(module, std::move(info));
}

Async<Result<StoredModule>> store_module(State& api, std::string owner, std::string binary) {
  struct Checked {
    wasm::ModuleInfo info;
    Contents::Pin pin;
  };
  std::move_only_function<Result<Checked>()> check = [&api, &owner, &binary]() -> Result<Checked> {
    VCP_TRY_ASSIGN(auto info,
                   wasm::inspect(binary, {.module_bytes = api.services.limits.module_bytes}));
    VCP_TRY(api.services.compiler.validate(binary));
    VCP_TRY(check_storage(api, owner, binary));
    VCP_TRY_ASSIGN(auto pin, api.coordinator().contents().put(binary));
    return Checked{std::move(info), std::move(pin)};
  };
  VCP_CO_TRY_ASSIGN(auto checked, co_await api.coordinator().pools().quick.run(std::move(check)));

  Module record{.digest = checked.pin.digest(),
                .owner = std::move(owner),
                .size = binary.size(),
                .description = describe(checked.info),
                .created_at = api.now()};
  ModuleInfoCache::Ptr info = api.modules.put(record.digest, std::move(checked.info));
  StoredModule stored{
      .record = std::move(record), .pin = std::move(checked.pin), .info = std::move(info)};
  co_return stored;
}

Async<Handled> post_module(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(auto naming, naming_of(request));
  auto command = co_await receive_module(api, request, std::move(naming));
  VCP_CO_TRY_ASSIGN(const auto created, co_await api.coordinator().create(
                                            command, render_stored_module,
                                            token_of(request.principal), idempotency_key));
  co_return created_response(created, "/api/v1/modules/");
}

Async<Handled> list_modules(State& api, http::Request& request) {
  std::function<Result<std::string>(const Module&)> shown = [&api](const Module& module) {
    return show(api, module);
  };
  return list_catalog(api, request, api.views().modules, std::move(shown));
}

Async<Handled> get_module(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse_if_named(request, "own"));
  VCP_CO_TRY_ASSIGN(const auto own, query.flag("own"));
  VCP_CO_TRY_ASSIGN(const auto module, find_in_path(api.views().modules, request, "module"));
  if (own && module->owner != request.principal.owner) co_return not_found("module");
  VCP_CO_TRY(co_await api.coordinator().durable_now());
  VCP_CO_TRY_ASSIGN(auto body, show(api, *module));
  http::Response response = json_response(std::move(body));
  response.headers.push_back(last_modified(module->created_at));
  co_return response;
}

Async<void> get_module_content(State& api, http::Exchange& exchange) {
  const auto module = co_await find_readable_module(api, exchange.request());
  if (!module) {
    co_await send_problem(exchange, module.error());
    co_return;
  }
  ContentHead head{.media_type = "application/wasm",
                   .headers = {last_modified((*module)->created_at)}};
  co_await send_content(api, exchange, (*module)->digest, (*module)->size, std::move(head));
}

Async<Handled> delete_module(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto module, find_in_path(api.views().modules, request, "module"));
  const server::DeleteModule command{.owner = module->owner, .digest = module->digest};
  VCP_CO_TRY(co_await api.coordinator().send(command));
  co_return no_content();
}

}  // namespace vcp::rest
