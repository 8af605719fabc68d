// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "input.hpp"
#include "output.hpp"
#include "response_head.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {

/// The exchange for one request to a streamed route. Reading and writing share no mutable state.
class StreamExchange final : public Exchange {
 public:
  StreamExchange(Request& request, Input& input, Output& output, Watch& watch,
                 const HeadContext& context, bool http11);
  ~StreamExchange() override;

  Request& request() override { return request_; }
  Async<Result<std::string_view>> read() override;
  Async<Result<>> respond(Response response) override;
  Async<Result<>> start(Response response, std::optional<std::uint64_t> length) override;
  Async<Result<>> write(std::string_view bytes) override;
  Async<void> closing() override;

  /// Completes the response after the handler has returned or thrown. Returns false if the
  /// connection cannot be reused.
  [[nodiscard]] Async<bool> finish(bool threw);

  /// Returns the status that was sent, or 0 if none has been sent.
  [[nodiscard]] unsigned status() const { return status_; }

 private:
  void append_chunk(std::string_view bytes);

  Request& request_;
  Input& input_;
  Output& output_;
  Watch& watch_;
  HeadContext context_;
  const bool http11_;

  unsigned status_ = 0;
  Framing framing_;
  bool bodiless_ = false;        ///< HEAD, or a status without a body
  std::uint64_t remaining_ = 0;  ///< bytes of the declared length that remain to be sent
  bool read_failed_ = false;
};

}  // namespace vcp::http
