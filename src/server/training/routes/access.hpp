// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "rest/endpoint.hpp"
#include "state/training/jobs.hpp"
#include "terms.hpp"

namespace vcp::rest {

inline constexpr Roles kFlReaders{Role::admin, Role::submitter, Role::reader, Role::fl_client};
inline constexpr Roles kFlSites{Role::admin, Role::submitter, Role::fl_client};

inline constexpr Parameter kFlJobId{"id", param::Id<FlJobId>{}, "The job's id."};

/// The id that a client chooses for itself.
struct ClientId {
  static Parsed<std::string> parse(std::string_view text) {
    if (is_client_id(text)) return std::string(text);
    return std::unexpected("must be 1 to 64 letters, digits, '_', '-' and '.'");
  }

  static Schema schema() {
    return Schema::string().at_least(1).at_most(64).pattern("^[A-Za-z0-9_.-]+$");
  }
};

inline constexpr Parameter kRoundNumber{"n", param::Integer{.least = 1}, "The round's number."};
inline constexpr Parameter kClientId{
    "client_id", ClientId{},
    "The client that sends this. Not needed with the token of an FL client or a node."};

/// Returns the job named in the path, if the caller may see it. An `fl_client` sees only the job of
/// its token, and a node only the jobs that it trains for.
[[nodiscard]] Result<server::FlJobView> find_fl_job(State& api, const http::Request& request);

/// Responds with a job once it is durable. Names the awaited clients and the best model, unless the
/// caller is a client.
[[nodiscard]] Async<Handled> show_fl_job(State& api, const http::Request& request,
                                         server::FlJobView& view);

/// Returns the name under which the client that sends a request is recorded.
[[nodiscard]] Result<std::string> sender_of(const http::Request& request, const Query& query);

/// Returns the one client whose data the caller may see, or nothing if it may see them all.
[[nodiscard]] std::optional<std::string> only_client(const http::Principal& who);

/// Returns the job's clients for which tokens exist.
[[nodiscard]] server::FlRoster::Names fl_token_holders(State& api, const FlJobId& job);

}  // namespace vcp::rest
