// SPDX-License-Identifier: Apache-2.0

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>

#include "api/print.hpp"
#include "api/responses.hpp"
#include "base/options.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct LinkArguments {
  std::string valid_for = {};
  std::string task = {};
  std::string file = {};
  std::string filename = {};
};

void declare_validity(CLI::App& verb, LinkArguments& arguments, const std::string& longest) {
  verb.add_option("--valid-for", arguments.valid_for,
                  "time until the link expires, at most " + longest)
      ->type_name("DURATION")
      ->check(duration_problem)
      ->capture_default_str();
}

/// Prints a path under the address that this session uses, which is known to reach the server.
Result<Exit> print_url(const Session& session, const std::string& path) {
  return print(session.url().origin() + session.url().path + path + "\n");
}

Result<Exit> print_new_link(Session& session, const std::string& target,
                            const LinkArguments& arguments) {
  const auto valid_for =
      std::chrono::floor<std::chrono::seconds>(*parse_duration(arguments.valid_for));
  Json body{{"valid_for_sec", valid_for.count()}};
  if (!arguments.file.empty()) body["file"] = arguments.file;
  if (!arguments.filename.empty()) body["filename"] = arguments.filename;
  const auto link = session.post(target, to_text(body), "application/json");
  VCP_TRY_ASSIGN(const std::string path, string_member(link, "path"));
  return print_url(session, path);
}

/// Prints the link and starts no browser, because other users can read a program's arguments.
Result<Exit> print_sign_in_link(Session& session, const LinkArguments& arguments) {
  VCP_TRY_ASSIGN(const std::string token, string_member(session.get("/whoami"), "token_id"));
  // The server needs no token, or is too old for sign-in links and asks for a token itself.
  if (token.empty()) return print_url(session, "/");
  return print_new_link(session, "/sign-ins", arguments);
}

}  // namespace

void add_open(CLI::App& app, Commands& commands) {
  CLI::App* verb =
      app.add_subcommand("open", "Print a link that signs you in to the web page, once");
  auto arguments = std::make_shared<LinkArguments>(LinkArguments{.valid_for = "10m"});
  declare_validity(*verb, *arguments, "1h");
  commands.push_back({verb, [arguments](Session& s) { return print_sign_in_link(s, *arguments); }});
}

void add_tasks_link(CLI::App& tasks, Commands& commands) {
  CLI::App* verb =
      tasks.add_subcommand("link", "Print a link to a task's output or file that needs no token");
  auto arguments = std::make_shared<LinkArguments>(LinkArguments{.valid_for = "1h"});
  verb->add_option("id", arguments->task, "the task")->type_name("TASK")->required();
  verb->add_option("path", arguments->file,
                   "a file that it wrote, relative to /out (default: its output)");
  verb->add_option("--filename", arguments->filename, "the name that a browser saves it under");
  declare_validity(*verb, *arguments, "7d");
  commands.push_back({verb, [arguments](Session& s) {
                        const std::string task = client::percent_encode(arguments->task);
                        return print_new_link(s, "/tasks/" + task + "/links", *arguments);
                      }});
}

}  // namespace vcp::cli
