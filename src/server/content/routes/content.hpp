// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include "rest/state.hpp"
#include "vcp/base/async.hpp"
#include "vcp/http/route.hpp"
#include "vcp/model/protocol/node.hpp"

namespace vcp::rest {

/// Returns the Last-Modified header for an immutable resource created at `time`.
[[nodiscard]] std::pair<std::string, std::string> last_modified(Time time);

/// The media type and extra headers of a response that carries content.
struct ContentHead {
  std::string_view media_type;  ///< must have static storage duration
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string filename = {};  ///< the name to save it under, if it has one
};

/// Logs a failure to read recorded content. Missing or damaged content becomes `corrupt`, with
/// advice on how to repair it; other errors are returned unchanged.
[[nodiscard]] Error unreadable(Error error);

/// A file in the content store, or a range of such a file.
struct StoredBytes {
  Digest content;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  Digest sha256;  ///< the hash of the range
};

/// Sends bytes from the content store, or the range of them that the request asks for. Damaged
/// content is never sent in full: the client gets 500 or, for large content, a truncated response.
[[nodiscard]] Async<Result<>> send_content(State& api, http::Exchange& exchange, StoredBytes bytes,
                                           ContentHead head);

/// Sends a whole file from the content store, as above.
[[nodiscard]] Async<Result<>> send_content(State& api, http::Exchange& exchange, Digest digest,
                                           std::uint64_t size, ContentHead head);

/// Sends bytes from memory, with the same handling of ranges and conditions. `digest` is their
/// hash.
[[nodiscard]] Async<Result<>> send_bytes(http::Exchange& exchange, std::string bytes, Digest digest,
                                         ContentHead head);

/// A request body that has been written to the content store.
struct ReceivedContent {
  server::Contents::Pin pin;
  std::uint64_t size;
};

/// A callback that checks each part of a body before it is written. It is called with an empty part
/// at the end. An error aborts the upload and discards what was written.
using CheckPart = std::function<Result<>(std::string_view)>;

/// Streams the request body to disk. Fails if the disk is full or `owner` exceeds its quota.
[[nodiscard]] Async<Result<ReceivedContent>> receive_content(State& api, http::Exchange& exchange,
                                                             std::string owner, CheckPart check);

/// Checks that `bytes` fit on the disk and within the quota of `owner`.
[[nodiscard]] Result<> check_storage(State& api, const std::string& owner, std::string_view bytes);

/// Returns whether `node` holds a lease that refers to the content. Fails with `unavailable` if the
/// coordinator cannot be queried right now.
[[nodiscard]] Async<Result<bool>> holds_lease_for(State& api, std::string node, Digest digest);

/// Returns the published modules that idle nodes should compile, and that any node may read.
[[nodiscard]] std::vector<protocol::PublishedModule> modules_to_prepare(const State& api);

/// Returns all bytes of a payload, reading them from the content store if necessary.
[[nodiscard]] Async<Result<std::string>> read_payload(State& api, const model::Payload& payload);

}  // namespace vcp::rest
