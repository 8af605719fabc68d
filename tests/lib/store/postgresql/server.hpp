// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <signal.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <stdexcept>
#include <string>
#include <thread>

#include "lib/store/directory.hpp"
#include "postgresql/libpq/connection.hpp"
#include "support/paths.hpp"

namespace vcp::store {

/// A PostgreSQL server on a private socket, shared by all tests in the process. Each test has its
/// own schema.
class PostgresServer {
 public:
  static PostgresServer& get() {
    static PostgresServer server;
    return server;
  }

  /// Creates a schema and returns its URL.
  std::string new_schema() {
    const std::string name = "test" + std::to_string(++schemas_);
    if (!query(url(), "create schema " + name)) throw std::runtime_error("no schema");
    return url() + "&options=-csearch_path%3D" + name;
  }

  static bool query(const std::string& url, const std::string& statement) {
    Result<Connection> connection = Connection::open(url, [](auto) { return true; });
    return connection && connection->run(statement.c_str());
  }

  /// Returns the first value of a query, which must be text.
  static std::string text(const std::string& url, const std::string& statement) {
    Connection connection = Connection::open(url, [](auto) { return true; }).value();
    return std::string(connection.run(statement.c_str()).value().bytes(0, 0));
  }

  /// Simulates a database crash and the restart by its supervisor.
  void crash_and_restart() {
    ::kill(process_, SIGQUIT);
    ::waitpid(process_, nullptr, 0);
    start();
  }

 private:
  PostgresServer() {
    ::chmod(directory_.path().c_str(), 0755);
    start();
  }
  ~PostgresServer() {
    ::kill(process_, SIGQUIT);
    ::waitpid(process_, nullptr, 0);
  }

  void start() {
    std::string program = in_tests("postgresql");
    std::string directory = directory_.path();
    std::string quiet = "log_min_messages=panic";
    const std::array<char*, 4> arguments = {program.data(), directory.data(), quiet.data(),
                                            nullptr};
    if (::posix_spawn(&process_, program.c_str(), nullptr, nullptr, arguments.data(), environ) !=
        0) {
      throw std::runtime_error(program + " does not start");
    }
    while (!Connection::open(url(), [](auto) { return true; })) {
      if (::waitpid(process_, nullptr, WNOHANG) != 0) throw std::runtime_error("no PostgreSQL");
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
  }

  [[nodiscard]] std::string url() const {
    return "postgresql:///postgres?user=vcp&host=" + directory_.path().string();
  }

  TemporaryDirectory directory_;
  pid_t process_ = 0;
  int schemas_ = 0;
};

}  // namespace vcp::store
