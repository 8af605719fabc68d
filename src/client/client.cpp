// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/client.hpp"

#include <chrono>
#include <utility>

#include "vcp/base/cause.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/session.hpp"

namespace vcp::client {
namespace {

/// The request timeout. It allows for a long poll of up to a minute.
constexpr std::chrono::seconds kTimeout{90};

/// The maximum time limit of a task.
constexpr int kLongestRunSeconds = 3'600;

/// Larger inputs are uploaded separately, because they might exceed the request size limit.
constexpr std::size_t kMaxInlineInputBytes = std::size_t{64} << 10;

/// Returns the string member `name` of a JSON response body.
Result<std::string> text_in(std::string_view response, std::string_view name) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, document.parse(response, 2 * json::Document::kMaxDepth));
  std::string text = object.string_at(name);
  if (text.empty()) {
    return fail(Code::malformed, "the server's response has no " + std::string(name));
  }
  return text;
}

/// Fails with the task's status and failure reason unless the task has completed.
Result<> check_completed(std::string_view task) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, document.parse(task, 2 * json::Document::kMaxDepth));
  const std::string status = object.string_at("status");
  if (status == "completed") return {};
  std::string message = "the task is " + status;
  const auto failure = object.find("failure");
  if (failure && failure->is(json::Kind::object)) {
    message += ": " + failure->string_at("reason") + ": " + failure->string_at("detail");
  }
  return fail(Code::invalid, std::move(message));
}

/// Keeps the promise of the installed API that `Error::fields` lists only invalid fields.
template <class T>
Result<T> for_caller(Result<T> result) {
  if (result) return result;
  return std::unexpected(without_cause(std::move(result.error())));
}

}  // namespace

class Client::Impl {
 public:
  explicit Impl(std::unique_ptr<Session> session) : session_(std::move(session)) {}

  Session& session() { return *session_; }

  Result<std::string> run(std::string_view module, std::string_view input) {
    const bool is_binary = module.starts_with(std::string_view("\0asm", 4));
    const auto added =
        session_->post("/modules", module, is_binary ? "application/wasm" : "text/wat", kTimeout);
    VCP_TRY_ASSIGN(const auto module_id, added ? text_in(*added, "module_id") : added);
    std::string submission;
    json::Writer writer(submission);
    writer.begin_object().member("task_type", "wasm_execution").member("module_id", module_id);
    writer.key("requirements")
        .begin_object()
        .member("min_nodes", 1)
        .member("max_execution_time_sec", kLongestRunSeconds)
        .end_object();
    if (input.size() <= kMaxInlineInputBytes) {
      writer.key("input").base64(input);
    } else {
      const auto blob = session_->post("/blobs", input, "application/octet-stream", kTimeout);
      VCP_TRY_ASSIGN(const auto blob_id, blob ? text_in(*blob, "blob_id") : blob);
      writer.member("input_blob", blob_id);
    }
    writer.end_object();
    const auto task = session_->post("/tasks", submission, "application/json");
    VCP_TRY_ASSIGN(const auto task_id, task ? text_in(*task, "task_id") : task);
    const std::string path = "/tasks/" + task_id;
    while (true) {
      const auto state = session_->get(path + "?wait=30", kTimeout);
      VCP_TRY_ASSIGN(const auto status, state ? text_in(*state, "status") : state);
      if (status == "pending" || status == "running" || status == "verifying") continue;
      VCP_TRY(check_completed(*state));
      return session_->get(path + "/output");
    }
  }

 private:
  std::unique_ptr<Session> session_;
};

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

Result<Client> Client::open(std::string_view url, const Options& options) {
  VCP_TRY_ASSIGN(auto session, Session::open({.server = std::string(url),
                                              .ca_file = options.ca_file,
                                              .token = options.token}));
  return Client(std::make_unique<Impl>(std::move(session)));
}

Result<std::string> Client::get(std::string_view path) {
  return for_caller(impl_->session().get(std::string(path), kTimeout));
}

Result<std::string> Client::post(std::string_view path, std::string_view body,
                                 std::string_view content_type) {
  return for_caller(impl_->session().post(std::string(path), body, content_type, kTimeout));
}

Result<> Client::remove(std::string_view path) {
  return for_caller(impl_->session().remove(std::string(path)));
}

Result<std::string> Client::run(std::string_view module, std::string_view input) {
  return for_caller(impl_->run(module, input));
}

}  // namespace vcp::client
