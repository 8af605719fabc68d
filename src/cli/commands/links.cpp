// SPDX-License-Identifier: Apache-2.0

#include <chrono>
#include <nlohmann/json.hpp>

#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct LinkArguments : CommonArguments {
  std::string valid_for;
  std::string file;
  std::string filename;
};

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

Result<Exit> print_task_link(Session& session, const LinkArguments& arguments) {
  return print_new_link(session, arguments.path() + "/links", arguments);
}

}  // namespace

void add_open(const Group& root) {
  auto arguments = std::make_shared<LinkArguments>();
  arguments->valid_for = "10m";
  CLI::App* verb = root.add({"open", "Print a link that signs you in to the web page, once"},
                            arguments, print_sign_in_link);
  add_duration(*verb, "--valid-for", arguments->valid_for,
               "time until the link expires, at most 1h");
}

void add_tasks_link(const Group& tasks) {
  auto arguments = std::make_shared<LinkArguments>();
  arguments->valid_for = "1h";
  CLI::App* verb = tasks.add({"link", "Print a link to a task's output or file that needs no token",
                              kId, "plot.png --valid-for 2d"},
                             arguments, print_task_link);
  verb->add_option("path", arguments->file,
                   "a file that it wrote, relative to /out (default: its output)");
  verb->add_option("--filename", arguments->filename, "the name that a browser saves it under");
  add_duration(*verb, "--valid-for", arguments->valid_for,
               "time until the link expires, at most 7d");
}

}  // namespace vcp::cli
