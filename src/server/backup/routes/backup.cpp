// SPDX-License-Identifier: Apache-2.0
#include "backup/backup.hpp"

#include <chrono>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Exchange;
using server::Backup;

namespace {

/// The time a client may take to read one part, about 1 MB. Slow clients block other backups.
constexpr std::chrono::minutes kMaxPartTime{1};

Async<Result<>> send_parts(BackupState& api, Exchange& exchange, Backup& backup) {
  while (true) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await api.backups.read(backup));
    if (part.empty()) co_return Result<>{};
    VCP_CO_TRY(check_token(api, exchange.request().principal));
    const auto start = std::chrono::steady_clock::now();
    VCP_CO_TRY(co_await exchange.write(part));
    if (std::chrono::steady_clock::now() - start > kMaxPartTime) {
      co_return fail(Code::timed_out, "the client reads too slowly");
    }
  }
}

Async<Result<>> get_backup(BackupState& api, Exchange& exchange) {
  http::Response head{.status = 200, .content_type = kTar, .body = {}};
  mark_as_attachment(head, "backup.tar");
  if (exchange.request().method == http::Method::head) {
    const Result<> sent = co_await exchange.start(std::move(head), std::nullopt);
    static_cast<void>(sent);
    co_return Result<>();
  }
  const auto backup = co_await api.backups.make();
  if (!backup) spdlog::warn("cannot make a backup: {}", backup.error().message);
  VCP_CO_TRY(backup);
  Result<> sent = co_await exchange.start(std::move(head), std::nullopt);
  if (sent) sent = co_await send_parts(api, exchange, **backup);
  // The client detects an incomplete backup by its missing checksum file.
  if (!sent) spdlog::warn("a backup was aborted: {}", sent.error().message);
  if (sent) log_change(exchange.request(), "a backup was sent");
  co_return Result<>();
}

}  // namespace

void add_backup_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::system);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/backup",
       .roles = kAdmin,
       .summary = "A backup of the server, as a tar archive",
       .detail = "A consistent snapshot, taken shortly after the request while the server keeps "
                 "running. The response starts once the whole copy has been read, which can take "
                 "minutes. The last file, `backup.sha256`, has the SHA-256 of all bytes before it; "
                 "an archive without it is incomplete. 409 while another backup is being made.",
       .success = {.media_type = kTar},
       .errors = {409},
       .handler = get_backup});
}

}  // namespace vcp::rest
