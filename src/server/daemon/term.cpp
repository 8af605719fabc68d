// SPDX-License-Identifier: Apache-2.0
#include "term.hpp"

#include <thread>

#include "api/api.hpp"
#include "api/metrics.hpp"
#include "api/process_metrics.hpp"
#include "backup/backup.hpp"
#include "daemon/content/mesh_bucket.hpp"
#include "local_node.hpp"
#include "recheck.hpp"
#include "rest/authorization.hpp"
#include "signing_sender.hpp"
#include "standby.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/wasm/installed_code.hpp"

namespace vcp::daemon {

namespace {

/// Lowers the cache's limit if its disk is too small for it.
std::uint64_t fit_cache(std::uint64_t bytes, const std::filesystem::path& directory) {
  std::error_code unknown;
  const std::uint64_t half = std::filesystem::space(directory, unknown).capacity / 2;
  if (unknown || half == 0 || bytes <= half) return bytes;
  spdlog::info("content_cache_mb: using {} MB, which is half of the disk", half >> 20);
  return half;
}

/// Owns everything that lives for as long as this process serves the mesh. Each member may refer to
/// those above it, and a coroutine or a pool job may refer to any of them.
class Term {
 public:
  Term(const Configuration& configuration, store::SharedStore::Leadership* lead)
      : configuration_(configuration), lead_(lead) {}
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  /// Ends every thread, and then destroys every coroutine, while the parts that they use are whole.
  ~Term() {
    if (!parts_) return;
    const bool may_claim = bucket_ && bucket_->contents().works() &&
                           !parts_->coordinator.failure() && (!lead_ || lead_->holds());
    parts_->services.pools.stopping.request_stop();
    if (bucket_) bucket_->close();
    parts_->join();
    if (may_claim) bucket_->leave();
    publisher_ = {};
    witnesses_.reset();
    webhook_sender_.reset();
    local_node_.reset();
    server_.reset();
    parts_->discard_work();
  }

  [[nodiscard]] Result<> load(MeshGuard& guard, store::Backend& backend);
  [[nodiscard]] Result<> listen(const store::SharedStore* shared);
  [[nodiscard]] Result<StopReason> serve();

 private:
  [[nodiscard]] Result<store::ContentStore> open_files(store::Backend& backend, const MeshId& mesh);

  const Configuration& configuration_;
  store::SharedStore::Leadership* const lead_;
  const Settings& settings_ = configuration_.settings;
  const std::filesystem::path data_dir_ = settings_.data_dir;
  const rest::Limits limits_ = api_limits(settings_);
  std::string url_ = settings_.url;

  const SystemClock clock_{};
  SystemRandom random_;
  rest::Metrics metrics_{kVersion};
  const wasm::Compiler compiler_{configuration_.compiler_program,
                                 {.cpu = std::chrono::seconds(settings_.max_compile_sec)}};
  const std::vector<std::filesystem::path> installed_code_ =
      wasm::installed_code_folders(settings_.machine_code_dir);
  std::unique_ptr<MeshBucket> bucket_;
  std::optional<store::ContentStore> files_;
  std::unique_ptr<Recheck> recheck_;
  std::unique_ptr<server::Assembly> parts_;
  std::optional<server::Backups> backups_;
  std::optional<Lifecycle> lifecycle_;
  std::optional<rest::Api> api_;

  // These have threads or connections of their own.
  std::jthread publisher_;
  std::unique_ptr<Witnesses> witnesses_;
  std::optional<SigningSender> webhook_sender_;
  std::unique_ptr<LocalNode> local_node_;
  std::unique_ptr<http::Server> server_;
};

Result<store::ContentStore> Term::open_files(store::Backend& backend, const MeshId& mesh) {
  const std::filesystem::path directory = data_dir_ / "content";
  if (settings_.content.empty()) {
    return store::ContentStore::open(directory, random_, lead_ ? &lead_->contents() : nullptr);
  }
  VCP_TRY_ASSIGN(bucket_, MeshBucket::begin_term(settings_.content, backend, mesh));
  return store::ContentStore::open(directory, random_, &bucket_->contents(),
                                   fit_cache(settings_.content_cache_mb << 20, directory));
}

Result<> Term::load(MeshGuard& guard, store::Backend& backend) {
  server::Options options = configuration_.coordinator;
  // This must happen before anything that could remove content or sign a checkpoint.
  VCP_TRY_ASSIGN(options.receipts.keys, guard.claim(backend, lead_));
  VCP_TRY_ASSIGN(auto files, open_files(backend, guard.directory().mesh()));
  if (bucket_) options.bucket.contents = &bucket_->contents();
  files_.emplace(std::move(files));
  const wasm::CacheOptions compiled{.directory = data_dir_ / "rechecked",
                                    .shape = {.module_bytes = limits_.module_bytes},
                                    .installed_code = installed_code_};
  VCP_TRY_ASSIGN(recheck_, Recheck::create(compiler_, compiled, *files_));

  options.receipts.engine = recheck_->engine();
  options.receipts.publisher = [&guard](auto next) { guard.progress().offer(std::move(next)); };
  options.rerun = std::bind_front(&Recheck::run, recheck_.get());
  VCP_TRY_ASSIGN(parts_, server::Assembly::open(backend, *files_, clock_, random_, options,
                                                metrics_.observer()));
  publisher_ = guard.progress().publish(parts_->services.receipts, backend);
  for (const log::SignerKey& key : options.receipts.keys) {
    spdlog::info("the log of receipts is signed by {}", key.verifier().to_string());
  }

  VCP_TRY_ASSIGN(auto backups,
                 server::Backups::open(parts_->core, options.receipts, data_dir_ / "backup"));
  backups_.emplace(std::move(backups));
  VCP_TRY_ASSIGN(witnesses_, Witnesses::start(configuration_.witnesses, parts_->services.receipts,
                                              [this] { return !lead_ || lead_->holds(); }));
  if (!settings_.webhook_hosts.empty()) {
    parts_->consumers.webhooks.outbox().attach(
        webhook_sender_.emplace(configuration_.webhooks, clock_));
  }
  return {};
}

Result<> Term::listen(const store::SharedStore* shared) {
  lifecycle_.emplace(*parts_, configuration_.supervisor);
  const rest::Process process{
      .compiler = compiler_,
      .spool_directory = data_dir_,
      .limits = limits_,
      .draining = [this] { return lifecycle_->draining(); },
      .own_node = std::string(settings_.local_slots > 0 ? LocalNode::kId : ""),
      .authority = [this] { return configuration_.authority(); },
      .url = [this] { return url_; }};
  const auto render_metrics = [this, shared] {
    std::string text = metrics_.render(*parts_, server_->connections(), witnesses_->status());
    text += rest::process_metrics() + rest::disk_metrics(data_dir_);
    if (shared) text += lead_metrics(true, shared->position());
    if (bucket_) text += bucket_->metrics();
    return text;
  };
  api_.emplace(*parts_, rest::Api::Options{process, *backups_, witnesses_->services(),
                                           render_metrics, settings_.node_programs});

  http::ServerOptions options = configuration_.server;
  if (lead_) {
    options.unavailable = [this](std::string_view path) -> std::optional<std::string> {
      if (lead_->holds() || path == "/healthz") return std::nullopt;
      return "this coordinator does not lead any more";
    };
  }
  http::Authenticator authenticate = rest::authenticator(parts_->core);
  if (settings_.insecure_no_auth) authenticate = allow_anonymous_admin(std::move(authenticate));
  VCP_TRY_ASSIGN(server_,
                 http::Server::listen(parts_->io, options, api_->routes(), authenticate,
                                      std::bind_front(&rest::Metrics::observe, &metrics_)));
  if (url_.empty()) url_ = server_->url();
  return {};
}

Result<StopReason> Term::serve() {
  if (settings_.local_slots > 0) {
    const LocalNodeOptions options{.slots = settings_.local_slots,
                                   .memory_mb = settings_.local_memory_mb,
                                   .disk_mb = settings_.local_disk_mb,
                                   .module_bytes = limits_.module_bytes,
                                   .data_dir = data_dir_ / "local-node",
                                   .installed_code = installed_code_,
                                   .grace = lead_ ? std::optional(kLeaderGrace) : std::nullopt};
    VCP_TRY_ASSIGN(local_node_, LocalNode::create(*parts_, compiler_, options));
  }
  return lifecycle_->serve({.server = *server_,
                            .local_agent = local_node_ ? &local_node_->agent() : nullptr,
                            .witnesses = *witnesses_,
                            .admin_token_file = data_dir_ / "admin.token",
                            .authority = configuration_.authority().transform(
                                [](const auto& own) { return own.fingerprint; }),
                            .io_threads = io_threads(settings_),
                            .drain_timeout = std::chrono::milliseconds(settings_.drain_timeout_ms),
                            .lead = lead_});
}

}  // namespace

Result<StopReason> serve_term(const Configuration& configuration, MeshGuard& guard,
                              store::Backend& backend, const store::SharedStore* shared,
                              store::SharedStore::Leadership* lead) {
  Term term(configuration, lead);
  VCP_TRY(term.load(guard, backend));
  VCP_TRY(term.listen(shared));
  return term.serve();
}

}  // namespace vcp::daemon
