// SPDX-License-Identifier: Apache-2.0
// Routes that give a new machine the vcp-node program. They need no token, because that machine
// cannot tell yet whether it is talking to the coordinator, and so must not send a secret.
#include "installer.hpp"

#include <algorithm>
#include <chrono>

#include "download_slots.hpp"
#include "invitations/addresses.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

template <class Visitor>
void describe(Visitor& visit, const NodeProgram& r) {
  visit(r.architecture, {.name = "architecture", .names = kArchitectures});
  visit(r.sha256, {.name = "sha256"});
  visit(r.size, {.name = "size", .help = "In bytes."});
}

namespace {

constexpr std::size_t kProgramPart = 64 << 10;

/// A download must keep up this rate after its first seconds, so that nobody holds a slot for days.
constexpr std::uint64_t kMinDownloadBytesPerSecond = 8 << 10;
constexpr std::chrono::seconds kDownloadHeadStart{30};

constexpr Parameter kArchitecture{"architecture", param::String{}, "`amd64` or `arm64`."};

struct InstallerResponse {
  Digest script = {};
  std::vector<NodeProgram> programs = {};
  std::vector<std::string> urls = {};
  std::optional<Digest> authority = {};
};

template <class Visitor>
void describe(Visitor& visit, const InstallerResponse& r) {
  visit(r.script, {.name = "script_sha256", .help = "The hash of `/join/install.sh`."});
  visit(r.programs, {.name = "programs", .help = "The builds of `vcp-node` that are offered."});
  visit(r.urls, {.name = "urls",
                 .help = "The URLs under which other machines can probably reach this server, best "
                         "first. Empty if it listens only on loopback."});
  visit(r.authority, {.name = "authority",
                      .help = "The fingerprint of the server's own certificate authority, if any.",
                      .empty = Empty::left_out});
}

Async<Result<NodePrograms::Ptr>> read_node_programs(InstallerState& api) {
  co_return co_await api.pools.slow.run([&] { return api.node_programs.read_folder(); });
}

Async<Handled> get_installer(InstallerState& api, http::Request&) {
  auto installer = co_await read_node_programs(api);
  if (!installer) {
    co_return fail(Code::unavailable, "cannot offer vcp-node: " + installer.error().message);
  }
  InstallerResponse response{
      .script = sha256((*installer)->script),
      .programs = (*installer)->programs,
      .urls = server::reachable_urls(api.url(), server::network_addresses())};
  if (const auto authority = api.authority()) response.authority = authority->fingerprint;
  co_return json_response(protocol::to_json(response, Empty::written));
}

Async<Handled> get_install_script(InstallerState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto installer, co_await known_installer(api, request));
  http::Response response{.content_type = "text/plain; charset=utf-8", .body = installer->script};
  response.headers.emplace_back("Cache-Control", "no-cache");
  co_return response;
}

/// Sends the body. After a failure it stops early, which the client sees from the Content-Length.
Async<void> stream_program(InstallerState& api, http::Exchange& exchange,
                           const NodeProgram& program) {
  const Clock& clock = api.clock;
  const Time start = clock.steady() + kDownloadHeadStart;
  for (std::uint64_t sent = 0; sent < program.size;) {
    if (clock.steady() > start + std::chrono::seconds(sent / kMinDownloadBytesPerSecond)) co_return;
    const auto read = [&] {
      return program.file->read_at(sent,
                                   std::min<std::uint64_t>(program.size - sent, kProgramPart));
    };
    const auto part = co_await api.pools.quick.carry_on(read);
    if (!part || part->empty()) co_return;
    const Result<> written = co_await exchange.write(*part);
    if (!written) co_return;
    sent += part->size();
  }
}

/// Sends the requested architecture's file from one of the installer's lists.
Async<Result<>> send_offered(InstallerState& api, http::Exchange& exchange,
                             std::vector<NodeProgram> Installer::* list, const char* what) {
  const http::Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(const auto installer, co_await known_installer(api, request));
  const std::vector<NodeProgram>& offered = (*installer).*list;
  const auto program =
      std::ranges::find(offered, request.param(kArchitecture.name), &NodeProgram::architecture);
  if (program == offered.end()) {
    co_return fail(Code::not_found,
                   std::string("this coordinator has no ") + what + " for that architecture");
  }
  if (program->file->size().value_or(0) < program->size) {
    co_return fail(Code::unavailable, std::string("the coordinator's ") + what +
                                          " has been truncated; ask for a new invitation");
  }
  VCP_CO_TRY_ASSIGN(const auto slot, api.downloads.take(request.peer));
  http::Response head{.content_type = kBytes};
  head.headers.emplace_back("Cache-Control", "no-cache");
  const Result<> started = co_await exchange.start(std::move(head), program->size);
  if (started) co_await stream_program(api, exchange, *program);
  co_return Result<>();
}

Async<Result<>> get_node_program(InstallerState& api, http::Exchange& exchange) {
  return send_offered(api, exchange, &Installer::programs, "vcp-node");
}

Async<Result<>> get_machine_code(InstallerState& api, http::Exchange& exchange) {
  return send_offered(api, exchange, &Installer::machine_code, "machine code");
}

}  // namespace

Async<Result<NodePrograms::Ptr>> known_installer(InstallerState& api,
                                                 const http::Request& request) {
  if (NodePrograms::Ptr known = api.node_programs.last_read()) co_return known;
  VCP_CO_TRY_ASSIGN(const auto slot, api.downloads.take(request.peer));
  auto read = co_await read_node_programs(api);
  if (read || read.error().code != Code::io) co_return read;
  spdlog::error("cannot offer vcp-node: {}", read.error().message);
  co_return fail(Code::unavailable, "the server cannot read the programs that it offers");
}

void add_installer_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/installer",
                 .roles = kAdmin,
                 .summary = "The hashes and addresses with which a new machine fetches vcp-node",
                 .detail = "Reads the folder `node_programs` again. From then on, the routes below "
                           "`/join` serve the programs that were found.",
                 .success = {.schema = "Installer"},
                 .handler = get_installer});
  endpoints.add({.method = Method::get,
                 .path = "/join/install.sh",
                 .roles = kPublic,
                 .summary = "The script that fetches vcp-node, checks its hash and joins",
                 .success = {.media_type = kPlainText},
                 .handler = get_install_script});
  endpoints.add({.method = Method::get,
                 .path = "/join/vcp-node/{architecture}",
                 .roles = kPublic,
                 .summary = "The vcp-node program for Linux",
                 .detail = "Only a few downloads run at a time; the others get 429.",
                 .parameters = {kArchitecture},
                 .success = {.media_type = kBytes},
                 .long_poll = true,
                 .handler = get_node_program});
  endpoints.add({.method = Method::get,
                 .path = "/join/machine-code/{architecture}",
                 .roles = kPublic,
                 .summary = "The archive of machine code that is installed with vcp-node",
                 .detail = "Only `/join/install.sh` fetches it, and checks its hash. Only a few "
                           "downloads run at a time; the others get 429.",
                 .parameters = {kArchitecture},
                 .success = {.media_type = kBytes},
                 .long_poll = true,
                 .handler = get_machine_code});

  endpoints.define("Installer", response_schema("", InstallerResponse{}));
}

}  // namespace vcp::rest
