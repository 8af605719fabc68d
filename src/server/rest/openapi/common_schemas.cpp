// SPDX-License-Identifier: Apache-2.0
#include "document.hpp"

namespace vcp::rest {
namespace {

Schema problem_schema() {
  const Schema field =
      Schema::object()
          .required("pointer",
                    Schema::string().help(
                        "A JSON pointer into the body, or `?name` for a query parameter."))
          .required("detail", Schema::string());
  return Schema::object()
      .help("A problem as in RFC 9457.")
      .required("type", Schema::string().format("uri-reference").example(R"("about:blank")"))
      .required("title", Schema::string().help("The name of the status."))
      .required("status", Schema::integer().at_least(400).at_most(599))
      .required("detail", Schema::string().help("What is wrong, in a sentence."))
      .optional("instance", Schema::string().help("The path of the request."))
      .optional("errors", Schema::array(field).help("Every invalid field."))
      .required("error", Schema::string().help("A machine-readable code.").example(R"("invalid")"))
      .optional("cause",
                Schema::string().help(
                    "Tells some errors with the same code apart: `ambiguous_id`, "
                    "`request_in_progress`, `needs_checkpoints`, `scratch_over_limit`, "
                    "`circuit_mismatch`, `job_paused` or `different_update`. More may be added."))
      .optional("limit", Schema::integer().help("With `scratch_over_limit`: the limit in bytes."))
      .required("message", Schema::string().help("The same as `detail`, for older clients."))
      .optional("open_round",
                Schema::integer().or_null().help(
                    "The open round. Present only when a job rejects an update with 409."));
}

}  // namespace

void add_common_schemas(Endpoints& endpoints) {
  endpoints.define("Problem", problem_schema());
  endpoints.define("LineProblem", Schema::object()
                                      .required("index", Schema::integer().at_least(0))
                                      .required("problem", Schema::named("Problem")));
  endpoints.define("TaskId", Schema::string().format("uuid"));
  endpoints.define("NodeId", Schema::string().at_least(1).at_most(64).pattern("^[A-Za-z0-9_-]+$"));
  endpoints.define("Owner", Schema::string().at_least(1).at_most(64).pattern("^[a-z0-9_-]+$"));
  endpoints.define("Epoch",
                   Schema::integer().at_least(0).at_most(0x1p62).help(
                       "The fencing token of a lease. No two leases have the same epoch."));
  endpoints.define(
      "Digest",
      Schema::string().pattern("^sha256:[0-9a-f]{64}$").help("The SHA-256 of the content."));
  endpoints.define("Base64", Schema::string()
                                 .with("contentEncoding", "base64")
                                 .help("The standard alphabet, padded (RFC 4648, section 4)."));
  endpoints.define("Time", Schema::string()
                               .format("date-time")
                               .help("RFC 3339 in UTC with milliseconds.")
                               .example(R"("2026-01-31T09:30:00.250Z")"));
  endpoints.define("NextCursor", Schema::string().or_null().help(
                                     "The `cursor` of the next page; null on the last one."));
}

}  // namespace vcp::rest
