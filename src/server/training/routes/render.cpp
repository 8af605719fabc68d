// SPDX-License-Identifier: Apache-2.0
// The responses and schemas of federated learning.
#include "render.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "rest/openapi/member_schemas.hpp"
#include "state/training/metrics.hpp"
#include "training/secure/clipping.hpp"

namespace vcp::rest {

using server::FlJob;
using server::FlJobView;
using server::FlRound;
using server::FlState;
using server::FlTerms;
using server::FlUpdate;

namespace {

/// The update counts of the open round.
struct Cohort {
  std::uint64_t accepted = 0;
  std::uint64_t least = 0;
  std::uint64_t target = 0;
};

template <class Visitor>
void describe(Visitor& visit, const Cohort& r) {
  visit(r.accepted, {.name = "accepted"});
  visit(r.least, {.name = "min_clients"});
  visit(r.target, {.name = "target_clients"});
}

constexpr FieldSpec kRecordEpsilonClaimed{
    .name = "record_epsilon_claimed",
    .help =
        "With `record_privacy`: the most that a client claims to have spent on a record in this "
        "job so far. The coordinator cannot check it.",
    .empty = Empty::left_out};

std::optional<double> claim_in(const FlTerms& terms, double record_epsilon) {
  return terms.record_privacy ? std::optional(record_epsilon) : std::nullopt;
}

struct BestModel {
  server::FlChoice choice = {};
  std::uint64_t rounds_done = 0;
  bool has_plateaued = false;
};

template <class Visitor>
void describe(Visitor& visit, const BestModel& r) {
  const server::FlModel& model = r.choice.model;
  const std::uint64_t round = model.round - 1;
  visit(round, {.name = "round", .help = "The round that produced it."});
  visit(model.score.value(), {.name = "value"});
  visit(
      model.score.clients,
      {.name = "client_count",
       .help = "The clients behind `value`; an upper bound with secure clients of release 0.3.0."});
  visit(model.is_clipped, {.name = "clipped", .help = "As in that round."});
  visit(r.choice.no_better,
        {.name = "rounds_no_better", .help = "The later rounds that were compared with it."});
  visit(r.rounds_done - round - r.choice.no_better,
        {.name = "rounds_not_compared",
         .help = "The later rounds that the same clients have not evaluated, or not in time."});
  visit(r.has_plateaued, {.name = "plateau", .help = "Whether the job's patience has run out."});
}

/// Returns whether none of the last three models could be compared with the best one.
bool is_choice_stuck(const FlJob& job, const server::FlModel& best) {
  constexpr std::uint64_t kUncomparedRounds = 3;
  return best.round + kUncomparedRounds <= job.round &&
         std::ranges::none_of(job.models, [&](const server::FlModel& model) {
           return model.round + kUncomparedRounds > job.round &&
                  model.score.coverage == best.score.coverage;
         });
}

std::vector<std::string> warnings_of(const FlJobView& view, const std::optional<BestModel>& best,
                                     bool for_client) {
  const FlJob& job = *view.job;
  std::vector<std::string> warnings = job.warnings;
  if (for_client) std::erase_if(warnings, server::is_clipping_warning);
  std::string names;
  for (const std::string& client : view.lost_evaluators) {
    names += (names.empty() ? ": " : ", ") + client;
  }
  if (best && (!names.empty() || is_choice_stuck(job, best->choice.model))) {
    warnings.push_back(
        "keep_best cannot compare later models with its choice, so they neither win nor end the "
        "job, because some clients report no finite " +
        json::quote(job.terms.keep_best->metric) + " or no longer evaluate" + names);
  }
  return warnings;
}

struct FlJobResponse {
  const FlJobView& view;
  std::optional<fl::Privacy> privacy = {};
  std::optional<BestModel> best = {};
  bool for_client = false;
};

template <class Visitor>
void describe(Visitor& visit, const FlJobResponse& r) {
  const FlJob& job = *r.view.job;
  const FlTerms& terms = job.terms;
  const fl::PrivacyPlan* const plan = r.view.plan.get();
  const bool runs = job.state == FlState::running;
  const bool is_open = runs || job.state == FlState::paused;
  visit(job.id, {.name = "job_id"});
  visit(terms.name, {.name = "name"});
  visit(job.owner, {.name = "owner", .schema = "Owner"});
  visit(job.state, {.name = "state", .schema = "FlState"});
  visit(job.reason, {.name = "reason",
                     .help = "Why the job is paused, or was completed before its last round.",
                     .empty = Empty::null});
  visit(warnings_of(r.view, r.best, r.for_client),
        {.name = "warnings",
         .help = "What the job's owner may not have intended, such as tensors that "
                 "never train. Clients are not told of clipped values."});
  visit(job.round, {.name = "round",
                    .help = "The round that trains from the newest model. 0 before the first "
                            "model; at the end, one more than the last round."});
  visit(terms.rounds, {.name = "rounds"});
  visit(terms.strategy, {.name = "strategy", .schema = "FlStrategy"});
  visit(terms.min_clients, {.name = "min_clients"});
  visit(terms.target_clients, {.name = "target_clients"});
  visit(static_cast<double>(terms.round_timeout_ms) / 1'000, {.name = "round_timeout_sec"});
  visit(terms.max_samples, {.name = "max_samples_per_client"});
  visit(terms.max_update_bytes, {.name = "max_update_bytes"});
  visit(terms.trainer, {.name = "client", .schema = "FlTrainer"});
  visit(terms.sampling, {.name = "sampling"});
  visit(terms.tensors, {.name = "tensors", .schema = "FlTensors"});
  visit(terms.config, {.name = "config", .text = Text::json});
  visit(terms.config_schedule, {.name = "config_schedule"});
  visit(terms.secure, {.name = "secure", .empty = Empty::left_out, .schema = "FlSecure"});
  visit(terms.keep_best, {.name = "keep_best", .empty = Empty::left_out, .schema = "FlKeepBest"});
  visit(r.best, {.name = "best",
                 .help = "The model that `keep_best` has chosen so far. Not shown to a client.",
                 .empty = Empty::left_out});
  visit(r.view.awaited,
        {.name = "waiting_for",
         .help = "Up to 100 clients whose update the open round lacks: those that "
                 "were asked to train and, if they are too few, all others that "
                 "the job knows. Empty for a client, and in a private job that is not secure."});
  visit(Cohort{.accepted = r.view.accepted, .least = terms.least(), .target = terms.target()},
        {.name = "cohort",
         .help = "The number of updates in the open round, the minimum required by its timeout, "
                 "and the number that closes it immediately."});
  visit(r.privacy,
        {.name = "privacy",
         .help = "As submitted, with the `noise_multiplier` in use and this round's `clip`."});
  visit(r.view.epsilon_after(job.rounds_done()),
        {.name = "epsilon_spent", .help = "The total over all closed rounds."});
  visit(plan ? plan->budget() : std::nullopt, {.name = "epsilon_budget"});
  visit(plan ? std::optional(plan->affordable_rounds()) : std::nullopt,
        {.name = "affordable_rounds",
         .help = "For a private job: how many rounds fit in its budget. The job completes after "
                 "that many rounds."});
  visit(terms.record_privacy,
        {.name = "record_privacy", .empty = Empty::left_out, .schema = "FlRecordPrivacy"});
  visit(claim_in(terms, job.record_epsilon), kRecordEpsilonClaimed);
  visit(is_open ? std::optional(job.opened_at) : std::nullopt, {.name = "opened_at"});
  visit(runs ? std::optional(job.closes_at) : std::nullopt,
        {.name = "closes_at", .help = "An outage of the coordinator moves it."});
  visit(job.extended,
        {.name = "extended",
         .help = "Whether the open round's timeout has been extended. This happens at most once."});
  visit(job.models.empty() ? 0 : job.models.front().round,
        {.name = "first_model_kept",
         .help = "The oldest round whose model can still be downloaded."});
  visit(terms.keep_updates, {.name = "keep_updates"});
  visit(job.receipts ? job.receipts->newest : std::nullopt,
        {.name = "receipt_id", .help = "The SHA-256 of the newest round's receipt."});
  visit(job.receipts ? job.receipts->first_round : job.round + 1,
        {.name = "first_receipt_round",
         .help = "Earlier rounds were opened by a release without receipts."});
  visit(job.created_at, {.name = "created_at"});
  visit(job.updated_at, {.name = "updated_at"});
}

/// The sender of an update: either a client of the job or a node of the mesh.
struct Sender {
  std::string_view name;
};

template <class Visitor>
void describe(Visitor& visit, const Sender& r) {
  const auto node = server::node_of(r.name);
  visit(node ? std::string_view(node->value) : r.name, {.name = "client_id"});
  visit(node.has_value(), {.name = "node",
                           .help = "Whether the client is a node of the mesh.",
                           .empty = Empty::left_out});
}

struct FlMember {
  FlRound::Member member = {};
};

template <class Visitor>
void describe(Visitor& visit, const FlMember& r) {
  const double norm = r.member.norm;
  describe(visit, Sender{r.member.client});
  visit(r.member.num_samples, {.name = "num_samples"});
  visit(std::isfinite(norm) ? std::optional(norm) : std::nullopt,
        {.name = "norm",
         .help = "The L2 norm of the difference from the round's model; null if not finite."});
  visit(r.member.metrics, {.name = "metrics", .empty = Empty::left_out});
}

struct FlEvaluator {
  server::FlEvaluation evaluation = {};
};

template <class Visitor>
void describe(Visitor& visit, const FlEvaluator& r) {
  visit(r.evaluation.client, {.name = "client_id"});
  visit(r.evaluation.num_samples, {.name = "num_samples"});
  visit(r.evaluation.metrics, {.name = "metrics"});
}

constexpr FieldSpec kMetricClients{
    .name = "metric_clients",
    .help =
        "How many clients each mean covers. A metric is missing if that is not known, as in a "
        "secure job with clients of release 0.3.0.",
    .empty = Empty::left_out};

struct FlEvaluations {
  std::uint64_t count = 0;
  std::vector<server::FlEvaluation> shown = {};
};

template <class Visitor>
void describe(Visitor& visit, const FlEvaluations& r) {
  visit(r.count, {.name = "client_count"});
  visit(server::mean_metrics(r.shown),
        {.name = "metrics", .help = "The means over `clients`, weighted by evaluation samples."});
  visit(server::metric_clients(r.shown), kMetricClients);
  std::vector<FlEvaluator> named(r.shown.begin(), r.shown.end());
  std::erase_if(named, [](const FlEvaluator& each) { return each.evaluation.client.empty(); });
  visit(named, {.name = "clients", .help = "Empty in a secure job."});
}

struct FlRoundResponse {
  const FlJobView& view;
  const FlRound& round;
  server::FlCounts metric_clients = {};
  std::optional<bool> is_clipped = {};
  FlEvaluations evaluations = {};
};

std::string_view state_of(const FlJobView& view, const FlRound& round) {
  if (round.closed_at != Time{}) return "closed";
  if (view.closing) return "aggregating";
  return view.job->state == FlState::paused ? "paused" : "open";
}

template <class Visitor>
void describe(Visitor& visit, const FlRoundResponse& r) {
  static constexpr std::array<std::string_view, 4> kStates{"open", "aggregating", "paused",
                                                           "closed"};
  const FlRound& round = r.round;
  const auto& parameters = r.view.job->terms.strategy.parameters;
  const auto mu = parameters.find("mu");
  const bool is_closed = round.closed_at != Time{};
  const bool is_private = r.view.plan != nullptr;
  visit(r.view.job->id, {.name = "job_id"});
  visit(round.round, {.name = "round"});
  visit(state_of(r.view, round), {.name = "state", .names = kStates});
  visit(round.opened_at, {.name = "opened_at"});
  visit(is_closed ? std::optional(round.closed_at) : std::nullopt, {.name = "closed_at"});
  visit(round.count, {.name = "client_count"});
  std::optional<std::vector<FlMember>> clients;
  if (!is_private && !r.view.job->secure)
    clients.emplace(round.clients.begin(), round.clients.end());
  visit(clients, {.name = "clients", .empty = Empty::left_out});
  visit(round.secure,
        {.name = "secure",
         .help = "A secure job without privacy shows these sums instead of `clients`.",
         .empty = Empty::left_out});
  visit(is_private ? nullptr : &round.metrics,
        {.name = "metrics",
         .help = "The metrics sent with updates, averaged over training samples.",
         .empty = Empty::left_out});
  visit(r.metric_clients, kMetricClients);
  visit(r.is_clipped,
        {.name = "clipped",
         .help = "Whether clients clipped values to a secure job's `range`, so that the figures "
                 "are not those of the model that they trained. Not shown to a client.",
         .empty = Empty::left_out});
  visit(r.evaluations.count == 0 ? nullptr : &r.evaluations,
        {.name = "evaluation",
         .help = "What clients have measured so far on the model that this round produced.",
         .empty = Empty::left_out});
  visit(r.view.job->terms.config_of(round.round),
        {.name = "config", .help = "The clients' settings for this round.", .text = Text::json});
  visit(mu == parameters.end() ? std::nullopt : std::optional(mu->second),
        {.name = "mu",
         .help = "FedProx: the weight of the client's proximal term.",
         .empty = Empty::left_out});
  visit(r.view.epsilon_after(is_closed ? round.round : round.round - 1), {.name = "epsilon_spent"});
  visit(claim_in(r.view.job->terms, round.record_epsilon), kRecordEpsilonClaimed);
}

struct FlUpdateResponse {
  const FlJob& job;
  const FlUpdate& update;
  std::vector<std::string> ignored_metrics = {};
};

template <class Visitor>
void describe(Visitor& visit, const FlUpdateResponse& r) {
  visit(r.job.id, {.name = "job_id"});
  visit(r.update.round, {.name = "round"});
  describe(visit, Sender{r.update.client});
  visit(r.update.num_samples, {.name = "num_samples"});
  visit(r.update.kind, {.name = "kind"});
  visit(r.ignored_metrics,
        {.name = "ignored_metrics",
         .help = "Metrics that are not finite, have unusable names, or exceed the limit of 256.",
         .empty = Empty::left_out});
}

struct FlSiteResponse {
  const server::FlSite& site;
};

template <class Visitor>
void describe(Visitor& visit, const FlSiteResponse& r) {
  describe(visit, Sender{r.site.client});
  visit(r.site.announced_ms > 0,
        {.name = "announced", .help = "Whether the client's last announcement is still valid."});
  visit(r.site.rounds_drawn, {.name = "rounds_drawn"});
  visit(r.site.rounds_counted, {.name = "rounds_counted"});
  visit(r.site.last_counted == 0 ? std::nullopt : std::optional(r.site.last_counted),
        {.name = "last_counted", .help = "The last round in which the client counted."});
}

struct FlInstructionsResponse {
  const server::FlInstructions& instructions;
  std::string_view client = {};
};

template <class Visitor>
void describe(Visitor& visit, const FlInstructionsResponse& r) {
  const FlJob& job = *r.instructions.job;
  visit(job.id, {.name = "job_id"});
  visit(r.client, {.name = "client_id"});
  visit(job.state, {.name = "state", .schema = "FlState"});
  visit(job.round, {.name = "round"});
  visit(r.instructions.train,
        {.name = "train", .help = "Whether `round` wants an update from this client now."});
  visit(r.instructions.evaluate,
        {.name = "evaluate",
         .help = "The newest closed round, if the job takes evaluations and lacks this client's."});
  visit(job.terms.config_of(job.round),
        {.name = "config", .help = "The settings for `round`.", .text = Text::json});
}

}  // namespace

std::string render_fl_job(const FlJobView& view, bool for_client) {
  FlJobResponse response{.view = view, .for_client = for_client};
  if (const FlJob& job = *view.job; job.choice && !for_client) {
    response.best = BestModel{.choice = *job.choice,
                              .rounds_done = job.rounds_done(),
                              .has_plateaued = job.has_plateaued()};
  }
  if (view.plan) {
    response.privacy = view.job->terms.privacy;
    response.privacy->clip = view.job->clip;
    response.privacy->noise_multiplier = view.plan->noise_multiplier();
  }
  return protocol::to_json(response, Empty::written);
}

std::string render_fl_round(const FlJobView& view, FlRound round,
                            std::vector<server::FlEvaluation> evaluations,
                            const std::optional<std::string>& only_client) {
  FlRoundResponse response{.view = view,
                           .round = round,
                           .metric_clients = server::metric_clients(round),
                           .evaluations = {.count = server::count_evaluators(evaluations)}};
  if (only_client) {
    server::hide_others(round, *only_client);
    std::erase_if(response.metric_clients,
                  [&](const auto& count) { return !round.metrics.contains(count.first); });
    std::erase_if(evaluations, [&](const auto& each) { return each.client != *only_client; });
  } else if (!view.plan) {
    response.is_clipped = round.clipped_values() > 0;
  }
  response.evaluations.shown = std::move(evaluations);
  return protocol::to_json(response, Empty::written);
}

std::string render_fl_update(const FlJob& job, const FlUpdate& update,
                             const std::vector<std::string>& ignored_metrics) {
  const FlUpdateResponse response{.job = job, .update = update, .ignored_metrics = ignored_metrics};
  return protocol::to_json(response, Empty::written);
}

std::string render_fl_site(const server::FlSite& site) {
  return protocol::to_json(FlSiteResponse{site}, Empty::written);
}

std::string render_fl_instructions(const server::FlInstructions& instructions,
                                   std::string_view client) {
  return protocol::to_json(FlInstructionsResponse{instructions, client}, Empty::written);
}

void define_fl_response_schemas(Endpoints& endpoints) {
  const FlJobView job{.job = std::make_shared<FlJob>(), .plan = {}};
  endpoints.define("FlJob", response_schema("", FlJobResponse{.view = job}));
  endpoints.define("FlRound", response_schema("Private jobs show neither `clients` nor `metrics`.",
                                              FlRoundResponse{.view = job, .round = {}}));
  endpoints.define("FlUpdate",
                   response_schema("", FlUpdateResponse{.job = *job.job, .update = {}}));
  endpoints.define("FlSite", response_schema("", FlSiteResponse{.site = {}}));
  endpoints.define("FlInstructions",
                   response_schema("", FlInstructionsResponse{.instructions = {.job = job.job}}));
}

}  // namespace vcp::rest
