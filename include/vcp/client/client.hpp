// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::client {

/// A blocking client for a coordinator. The server describes its
/// routes at /docs and docs/guides/rest.md explains them. Not thread-safe.
class Client {
 public:
  struct Options {
    std::string token = {};    ///< must have a role that permits the routes you call
    std::string ca_file = {};  ///< PEM file of additional certificate authorities to trust
  };

  /// Creates a client for the coordinator at `url`, such as "https://vcp.example.org". Does not
  /// connect yet.
  [[nodiscard]] static Result<Client> open(std::string_view url, const Options& options);

  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;
  ~Client();

  /// Sends a request and returns the body of a 2xx response. `path` is relative to /api/v1 and
  /// includes the query: "/tasks?limit=10". Any other response is an error with the server's
  /// message. Transient failures are retried in a way that never applies a request twice.
  [[nodiscard]] Result<std::string> get(std::string_view path);
  [[nodiscard]] Result<std::string> post(std::string_view path, std::string_view body,
                                         std::string_view content_type = "application/json");
  [[nodiscard]] Result<> remove(std::string_view path);

  /// Runs a WebAssembly program, binary or text, on the mesh, waits for it to
  /// finish, and returns its standard output. If the task fails, the error says why.
  [[nodiscard]] Result<std::string> run(std::string_view module, std::string_view input);

 private:
  class Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::client
