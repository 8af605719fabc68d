// SPDX-License-Identifier: Apache-2.0
#include "modules.hpp"

#include <algorithm>
#include <array>

#include "content/routes/compressed_modules.hpp"
#include "content/routes/content.hpp"
#include "engine/local_content.hpp"
#include "modules/commands.hpp"
#include "rest/authorization.hpp"
#include "rest/catalogs.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::Contents;
using server::Module;
using server::PutModule;
using server::StoredResponse;

namespace {

constexpr std::string_view kWasmText = "text/wat";

/// A longer upload goes to disk as it arrives, so that many at once cannot exhaust the memory.
constexpr std::uint64_t kMaxBufferedModuleBytes = 16 << 20;

/// The name of a module. Names never look like ids and need no URL escaping.
struct ModuleName {
  static Parsed<std::string_view> parse(std::string_view text) {
    const auto is_alphanumeric = [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
    };
    const auto is_allowed = [&](char c) {
      return is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
    };
    if (!text.empty() && text.size() <= kMaxModuleName && is_alphanumeric(text.front()) &&
        std::ranges::all_of(text, is_allowed)) {
      return text;
    }
    return std::unexpected(
        "must consist of up to 64 letters, digits, '.', '_' and '-', and begin with a letter or "
        "digit");
  }

  static Schema schema() { return Schema::string().pattern("^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"); }
};

/// The name of the file that a module comes from, without its folder.
struct ModuleFileName {
  static constexpr std::size_t kMaxBytes = 255;

  static Parsed<std::string_view> parse(std::string_view text) {
    if (!text.empty() && text.size() <= kMaxBytes && !text.contains('/') &&
        plain_text(text) == text) {
      return text;
    }
    return std::unexpected("must be 1 to 255 bytes of printable text, without a folder");
  }

  static Schema schema() { return Schema::string().pattern("^[^/]{1,255}$"); }
};

constexpr Parameter kModuleFileName{
    "file_name", ModuleFileName{},
    "The name of the uploaded file, which later tasks show as their `program`."};
constexpr Parameter kModuleId{
    "id", param::String{},
    "The module's id or name. An owner's own module comes before a published one."};
constexpr Parameter kModuleName{"name", ModuleName{},
                                "A name to submit tasks with, in place of the id."};
constexpr Parameter kReplaceName{"replace", param::Flag{.complaint = param::kNotAValue},
                                 "Whether the module gets the name even if another one has it."};
constexpr Parameter kOwnModules{
    "own", param::Flag{}, "For administrators: whether to ignore the modules of other owners."};
constexpr Parameter kPublishModule{
    "published", param::Flag{},
    "For administrators: whether to publish the module for all owners. It needs a name."};
constexpr Parameter kUnpublishModule{
    "published", param::Flag{},
    "For administrators: whether to delete the published module with this id or name."};
constexpr Parameter kModuleOwner{"owner",
                                 param::String{.named_schema = "Owner", .may_be_empty = false},
                                 "For administrators: the owner whose module to delete."};

using ModulePtr = server::Catalog<Module>::Ptr;

/// The members of a module that do not come from its binary.
struct ModuleResponse {
  const Module& module;
};

template <class Visitor>
void describe(Visitor& visit, const ModuleResponse& r) {
  const bool published = r.module.is_published();
  visit(r.module.digest, {.name = "module_id"});
  visit(r.module.size, {.name = "size", .help = "The size of the binary in bytes.", .least = 1});
  visit(r.module.created_at, {.name = "created_at"});
  visit(r.module.name, {.name = "name", .help = "The name it was given, if any."});
  visit(published ? nullptr : &r.module.owner,
        {.name = "owner", .help = "Absent if the module is published.", .schema = "Owner"});
  visit(published,
        {.name = "published", .help = "True if all owners can run it; absent otherwise."});
  visit(r.module.file_name,
        {.name = "file_name", .help = "The file that it was last uploaded from, if known."});
}

/// Renders a module. `description` is passed separately because catalog entries may lack it.
std::string render(const Module& module, std::string_view description) {
  std::string body = protocol::to_json(ModuleResponse{module});
  body.back() = ',';
  return body.append(description) + '}';
}

Result<std::string> show(State& api, const Module& module) {
  VCP_TRY_ASSIGN(const auto description, api.views.description_of(module));
  return render(module, description);
}

/// Returns whether the Content-Type denotes WebAssembly text. All other accepted types are binary.
bool is_text(std::string_view content_type) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return std::ranges::equal(content_type.substr(0, kWasmText.size()), kWasmText, {}, lower);
}

/// The body of a request that uploads a module, either in memory or in the content store.
struct ModuleUpload {
  struct OnDisk {
    Contents::Pin pin;
    MappedFile file;
  };

  std::string buffer = {};
  std::optional<OnDisk> on_disk = {};

  [[nodiscard]] std::string_view bytes() const { return on_disk ? on_disk->file.bytes() : buffer; }
  [[nodiscard]] Digest digest() const { return on_disk ? on_disk->pin.digest() : sha256(buffer); }
};

/// Reads the body into memory. Returns nothing, and reads nothing, unless it is known to be short.
Async<Result<std::optional<ModuleUpload>>> receive_if_short(State& api, http::Exchange& exchange) {
  const http::Request& request = exchange.request();
  const std::uint64_t length = leading_number(request.header("Content-Length")).value_or(0);
  if (request.has_header("Transfer-Encoding") || length > kMaxBufferedModuleBytes) {
    co_return std::nullopt;
  }
  ModuleUpload upload;
  while (true) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await exchange.read());
    if (part.empty()) break;
    upload.buffer += part;
  }
  VCP_CO_TRY(check_token(api, request.principal));
  co_return std::move(upload);
}

Async<Result<ModuleUpload>> receive_on_disk(State& api, http::Exchange& exchange,
                                            std::string owner) {
  CheckPart anything = [](std::string_view) { return Result<>(); };
  VCP_CO_TRY_ASSIGN(auto received,
                    co_await receive_content(api, exchange, std::move(owner), std::move(anything)));
  const Digest digest = received.pin.digest();
  VCP_CO_TRY_ASSIGN(const auto kept, co_await server::keep_local(api, digest));
  VCP_CO_TRY_ASSIGN(auto file, MappedFile::open(api.contents.files().path(digest)));
  ModuleUpload upload;
  upload.on_disk.emplace(std::move(received.pin), std::move(file));
  co_return std::move(upload);
}

/// Checks that a module can run here. Blocks.
Result<wasm::ModuleInfo> validate_module(State& api, std::string_view binary) {
  VCP_TRY_ASSIGN(auto info, wasm::inspect(binary, {.module_bytes = api.limits.module_bytes}));
  VCP_TRY(api.compiler.validate(binary));
  return info;
}

StoredModule stored_module(State& api, std::string owner, Contents::Pin pin, std::uint64_t size,
                           wasm::ModuleInfo info) {
  Module record{.digest = pin.digest(),
                .owner = std::move(owner),
                .size = size,
                .description = rest::describe(info),
                .created_at = api.now()};
  ModuleInfoCache::Ptr cached = api.modules.put(record.digest, std::move(info));
  return {.record = std::move(record), .pin = std::move(pin), .info = std::move(cached)};
}

/// Validates and stores an uploaded module, translating it from text if necessary.
Async<Result<StoredModule>> store_upload(State& api, const http::Request& request,
                                         ModuleUpload upload, std::string owner) {
  const std::string_view bytes = upload.bytes();
  if (is_text(request.header("Content-Type"))) {
    VCP_CO_TRY_ASSIGN(
        auto binary, co_await api.pools.quick.run([&] { return api.compiler.wat_to_wasm(bytes); }));
    co_return co_await store_module(api, std::move(owner), std::move(binary));
  }
  if (!upload.on_disk) {
    co_return co_await store_module(api, std::move(owner), std::move(upload.buffer));
  }
  VCP_CO_TRY_ASSIGN(auto info,
                    co_await api.pools.quick.run([&] { return validate_module(api, bytes); }));
  co_return stored_module(api, std::move(owner), std::move(upload.on_disk->pin), bytes.size(),
                          std::move(info));
}

/// Stores an uploaded module, and returns the command that records it.
Async<Result<PutModule>> accept_module(State& api, const http::Request& request,
                                       ModuleUpload upload, std::string owner,
                                       PutModule::Naming naming) {
  auto stored = co_await store_upload(api, request, std::move(upload), std::move(owner));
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

/// Returns the owner whose modules a request changes. Only administrators change published ones.
Result<std::string> owner_to_change(const http::Principal& who, bool published) {
  if (!published) return who.owner;
  if (who.role == Role::admin) return std::string(server::kPublisher);
  return fail(Code::forbidden, "only an administrator can publish or unpublish a module");
}

/// Returns the module that `owner` can run by the id or name in the path, or null.
ModulePtr find_usable_module(State& api, const http::Request& request, const std::string& owner) {
  const std::string id(request.param(kModuleId.name));
  const auto digest = Digest::parse(id);
  const auto& modules = api.views.modules;
  return digest ? modules.find_usable(owner, *digest) : modules.find_usable(owner, id);
}

/// Like find_usable_module(), but an administrator also finds other owners' modules by their ids.
Result<ModulePtr> find_visible_module(State& api, const http::Request& request) {
  if (ModulePtr module = find_usable_module(api, request, request.principal.owner)) return module;
  return find_in_path(api.views.modules, request, "module");
}

/// Returns the module in the path that belongs to `owner` itself, if the caller may see it.
Result<ModulePtr> find_module_of(State& api, const http::Request& request,
                                 const std::string& owner) {
  ModulePtr module = find_usable_module(api, request, owner);
  if (module && !module->is_published() && can_see(request.principal, owner)) return module;
  return not_found("module");
}

/// Finds the module to delete. A published one is deleted only on explicit request, because all
/// owners lose it.
Result<ModulePtr> find_deletable_module(State& api, const http::Request& request, bool published) {
  VCP_TRY_ASSIGN(const std::string owner, owner_to_change(request.principal, published));
  if (published) {
    if (ModulePtr module = find_usable_module(api, request, owner)) return module;
    return not_found("published module");
  }
  VCP_TRY_ASSIGN(ModulePtr module, find_visible_module(api, request));
  if (!module->is_published()) return module;
  return fail(Code::forbidden,
              "the module is published for all owners; an administrator can delete it with "
              "`vcp modules unpublish`, or by adding published=true");
}

/// Finds the module named in the path, if the caller may see it. A node must hold a lease that
/// needs the module.
Async<Result<ModulePtr>> find_readable_module(State& api, const http::Request& request) {
  if (request.principal.role != Role::node) co_return find_visible_module(api, request);
  const auto digest = Digest::parse(request.param(kModuleId.name));
  if (!digest) co_return not_found("module");
  VCP_CO_TRY_ASSIGN(const auto held,
                    co_await holds_lease_for(api, request.principal.subject, *digest));
  ModulePtr module = held ? api.views.modules.find(*digest) : nullptr;
  if (!module) co_return not_found("module");
  co_return module;
}

Async<Handled> post_module(State& api, http::Exchange& exchange, Query query) {
  const http::Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(auto upload, co_await receive_if_short(api, exchange));
  VCP_CO_TRY_ASSIGN(const bool replaces, query.get(kReplaceName));
  VCP_CO_TRY_ASSIGN(const auto name, query.get(kModuleName));
  VCP_CO_TRY_ASSIGN(const bool published, query.get(kPublishModule));
  VCP_CO_TRY_ASSIGN(auto owner, owner_to_change(request.principal, published));
  if (published && !name) co_return fail_field("?name", "is required to publish a module");
  VCP_CO_TRY_ASSIGN(const auto file_name, query.get(kModuleFileName));
  PutModule::Naming naming{.name = std::string(name.value_or("")),
                           .replaces = replaces,
                           .file_name = std::string(file_name.value_or(""))};
  if (!upload) {
    VCP_CO_TRY_ASSIGN(auto received, co_await receive_on_disk(api, exchange, owner));
    upload.emplace(std::move(received));
  }
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request, upload->digest()));
  auto command =
      co_await accept_module(api, request, std::move(*upload), std::move(owner), std::move(naming));
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator.create(command, render_stored_module,
                                                    token_of(request.principal), idempotency_key));
  if (published) log_change(request, "module " + std::string(*name) + " was published");
  co_return created_response(created, "/api/v1/modules/");
}

Async<Handled> list_modules(State& api, http::Request& request, Query query) {
  std::function<Result<std::string>(const Module&)> shown = [&api](const Module& module) {
    return show(api, module);
  };
  return list_catalog(api, request, std::move(query), api.views.modules, std::move(shown));
}

Async<Handled> get_module(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto own, query.get(kOwnModules));
  VCP_CO_TRY_ASSIGN(const auto module, find_visible_module(api, request));
  if (own && !module->is_published() && module->owner != request.principal.owner) {
    co_return not_found("module");
  }
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  VCP_CO_TRY_ASSIGN(auto body, show(api, *module));
  http::Response response = json_response(std::move(body));
  response.headers.push_back(last_modified(module->created_at));
  co_return response;
}

Async<Result<>> get_module_content(ContentState& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto module, co_await find_readable_module(api, exchange.request()));
  ContentHead head{.media_type = kWasm, .headers = {last_modified(module->created_at)}};
  co_return co_await send_module(api, exchange, module->digest, module->size, std::move(head));
}

Async<Handled> delete_module(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const bool published, query.get(kUnpublishModule));
  VCP_CO_TRY_ASSIGN(const auto owner, query.get(kModuleOwner));
  if (owner && published) co_return fail_field("?owner", "a published module has no owner");
  VCP_CO_TRY_ASSIGN(const auto module, owner ? find_module_of(api, request, std::string(*owner))
                                             : find_deletable_module(api, request, published));
  const server::DeleteModule command{.owner = module->owner, .digest = module->digest};
  VCP_CO_TRY(co_await api.coordinator.send(command));
  if (published) log_change(request, "module " + module->digest.to_string() + " was unpublished");
  co_return no_content();
}

Schema module_schema() {
  constexpr std::array<std::string_view, 3> kAbis{"wasi-command", "reactor", "scalar"};
  return response_schema("", ModuleResponse{.module = {}}, Empty::left_out)
      .required("abi", Schema::choice(kAbis).help("How tasks call the module."))
      .required("exports", Schema::array(Schema::string()))
      .required("functions", Schema::object()
                                 .help("The signatures of the exported functions.")
                                 .with("additionalProperties", Schema::string())
                                 .example(R"({"add": "(i32, i32) -> i32"})"))
      .required("imports",
                Schema::array(Schema::string()).example(R"(["wasi_snapshot_preview1.fd_write"])"));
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
  const auto kept = co_await server::keep_local(api, module);
  if (!kept) co_return std::unexpected(unreadable(kept.error()));
  const auto inspect = [&]() -> Result<wasm::ModuleInfo> {
    const auto binary = api.contents.files().read(module);
    if (!binary) return std::unexpected(unreadable(binary.error()));
    return wasm::inspect(*binary, {.module_bytes = api.limits.module_bytes});
  };
  VCP_CO_TRY_ASSIGN(auto info, co_await api.pools.quick.run(inspect));
  co_return api.modules.put(module, std::move(info));
}

std::vector<std::string> features_for(const wasm::ModuleInfo& info) {
  std::vector<std::string> features;
  if (wasm::imports_matrix_product(info)) features.emplace_back(model::kMatrixProductFeature);
  // Nodes up to release 0.3.0 do not declare the feature, but must keep the large modules they can
  // run.
  const bool suits_old_nodes =
      features.empty() && info.defined_functions <= wasm::ShapeLimits{}.functions;
  if (info.is_large && !suits_old_nodes) features.emplace_back(model::kLargeModulesFeature);
  return features;
}

Async<Result<StoredModule>> store_module(State& api, std::string owner, std::string binary) {
  const auto check = [&]() -> Result<wasm::ModuleInfo> {
    VCP_TRY_ASSIGN(auto info, validate_module(api, binary));
    VCP_TRY(check_storage(api, owner, binary));
    return info;
  };
  VCP_CO_TRY_ASSIGN(auto checked, co_await api.pools.quick.run(check));
  VCP_CO_TRY_ASSIGN(auto pin,
                    co_await api.pools.for_content().run([&] { return api.contents.put(binary); }));
  co_return stored_module(api, std::move(owner), std::move(pin), binary.size(), std::move(checked));
}

void add_module_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::modules);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/modules",
       .roles = kSubmitters,
       .summary = "Upload a WebAssembly module, binary or text",
       .detail =
           "Text is compiled and stored as a binary. Returns 200 if the module already exists. 422 "
           "explains why a module cannot run here; 409 means that the name is taken.",
       .parameters = {kModuleName, kReplaceName, kPublishModule, kModuleFileName},
       .body = Body::bytes(endpoints.limits().module_bytes, {kWasm, kWasmText, kBytes}),
       .success = {.status = 201, .schema = "Module", .or_existing = true},
       .errors = {409},
       .handler = post_module});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/modules",
                 .roles = kReaders,
                 .summary = "List modules, the published ones first",
                 .parameters = {kLimit, kCursor},
                 .success = {.schema = "ModuleList", .paged = true},
                 .handler = list_modules});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/modules/{id}",
                 .roles = kReaders,
                 .summary = "A module",
                 .parameters = {kModuleId, kOwnModules},
                 .lenient_query = true,
                 .success = {.schema = "Module", .etag = true},
                 .handler = get_module});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/modules/{id}/content",
                 .roles = kReadersAndNodes,
                 .summary = "A module's binary",
                 .detail = "With `Accept-Encoding: gzip`, it may come compressed, unless the "
                           "request has a range or a condition.",
                 .parameters = {kModuleId},
                 .success = {.media_type = kWasm, .ranges = true},
                 .handler = get_module_content});
  endpoints.add({.method = Method::del,
                 .path = "/api/v1/modules/{id}",
                 .roles = kSubmitters,
                 .summary = "Delete a module; 409 while unfinished tasks need it",
                 .parameters = {kModuleId, kUnpublishModule, kModuleOwner},
                 .lenient_query = true,
                 .success = {.status = 204},
                 .errors = {409},
                 .handler = delete_module});

  endpoints.define("Module", module_schema());
  endpoints.define("ModuleList", list_schema("Module", "By owner and hash."));
}

}  // namespace vcp::rest
