// SPDX-License-Identifier: Apache-2.0
// Routes for federated learning.
#include "rest/routes.hpp"

namespace vcp::rest {
namespace {

constexpr Roles kFlReaders{Role::admin, Role::submitter, Role::reader, Role::fl_client};
constexpr Roles kFlTrainers{Role::admin, Role::submitter, Role::reader, Role::fl_client,
                            Role::node};
constexpr Roles kFlClients{Role::admin, Role::submitter, Role::fl_client, Role::node};
const MediaTypes kModels{"application/vnd.safetensors", kBytes};

}  // namespace

std::vector<Route> fl_routes(const Binder& to, const Limits& limits) {
  return {
      {.method = Method::post,
       .pattern = "/api/v1/fl/jobs",
       .roles = kSubmitters,
       .body_limit = kSmallBody,
       .media_types = kJson,
       .handler = to(post_fl_job),
       .tag = "Federated learning",
       .summary = "Create a job, which then waits for its first model",
       .request_schema = "FlJobRequest",
       .response_schema = "FlJob",
       .success_status = 201},
      {.method = Method::get,
       .pattern = "/api/v1/fl/jobs",
       .roles = kReaders,
       .handler = to(list_fl_jobs),
       .tag = "Federated learning",
       .summary = "List jobs, newest first",
       .query = {"state", "limit", "cursor"},
       .response_schema = "FlJobList"},
      {.method = Method::get,
       .pattern = "/api/v1/fl/jobs/{id}",
       .roles = kFlReaders,
       .etag = true,
       .handler = to(get_fl_job),
       .tag = "Federated learning",
       .summary = "A job",
       .response_schema = "FlJob"},
      {.method = Method::del,
       .pattern = "/api/v1/fl/jobs/{id}",
       .roles = kSubmitters,
       .handler = to(delete_fl_job),
       .tag = "Federated learning",
       .summary = "Delete a job with its models and updates, and revoke its clients' tokens",
       .success_status = 204},
      {.method = Method::post,
       .pattern = "/api/v1/fl/jobs/{id}/pause",
       .roles = kSubmitters,
       .body_limit = kSmallBody,
       .handler = to(pause_fl_job),
       .tag = "Federated learning",
       .summary = "Pause a job; 409 before its first model and after it has ended",
       .detail = "Updates that were accepted are kept.",
       .response_schema = "FlJob"},
      {.method = Method::post,
       .pattern = "/api/v1/fl/jobs/{id}/resume",
       .roles = kSubmitters,
       .body_limit = kSmallBody,
       .handler = to(resume_fl_job),
       .tag = "Federated learning",
       .summary = "Resume a job; 409 before its first model and after it has ended",
       .detail = "The open round's timeout starts again.",
       .response_schema = "FlJob"},
      {.method = Method::put,
       .pattern = "/api/v1/fl/jobs/{id}/model",
       .roles = kSubmitters,
       .body_limit = limits.fl_model_bytes,
       .media_types = kModels,
       .handler = to(put_fl_model),
       .tag = "Federated learning",
       .summary = "Upload the first global model and open round 1; a second one is 409",
       .response_schema = "FlJob",
       .success_status = 201},
      {.method = Method::get,
       .pattern = "/api/v1/fl/jobs/{id}/model",
       .roles = kFlTrainers,
       .handler = to(get_fl_model),
       .tag = "Federated learning",
       .summary = "The newest global model, or the one that a round trains from",
       .detail =
           "`X-FL-Round` has the number of the round that trains from it; after the last round, "
           "that is `rounds` + 1. 404 if the model does not exist yet or is no longer kept.",
       .query = {"round"}},
      {.method = Method::post,
       .pattern = "/api/v1/fl/jobs/{id}/rounds/{n}/updates",
       .roles = kFlClients,
       .body_limit = limits.fl_model_bytes,
       .media_types = kModels,
       .handler = to(post_fl_update),
       .tag = "Federated learning",
       .summary = "Send a client's update for a round",
       .detail = "The file must have the same tensors as the round's model, with only finite "
                 "values; those that are not averaged may be left out. `num_samples` and `kind` "
                 "can be in its metadata instead. `loss` and `accuracy` there, as decimal numbers, "
                 "are averaged over samples and kept for the round, unless the job is private. "
                 "Returns 200 if the same update was already accepted. 409, with `open_round`, if "
                 "the round is closed, full or not open yet, the job is paused or completed, or "
                 "the client already sent a different update.",
       .query = {"client_id", "num_samples", "kind"},
       .response_schema = "FlUpdate",
       .success_status = 202},
      {.method = Method::get,
       .pattern = "/api/v1/fl/jobs/{id}/rounds/{n}",
       .roles = kFlReaders,
       .etag = true,
       .handler = to(get_fl_round),
       .tag = "Federated learning",
       .summary = "A round: who took part, and what they reported",
       .response_schema = "FlRound"},
  };
}

}  // namespace vcp::rest
