// SPDX-License-Identifier: Apache-2.0
#include <termios.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "api/login_file.hpp"
#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/token.hpp"

namespace vcp::cli {

namespace {

struct LoginArguments {
  std::string server;
  bool show = false;
};

/// Reads a token from standard input. A terminal shows a prompt, and not what is typed.
Result<client::Token> ask_for_token() {
  termios before{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (is_terminal) {
    termios hidden = before;
    // Ctrl-C ends the line instead of the program, so that the terminal is always restored.
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    hidden.c_cc[VEOL] = before.c_cc[VINTR];
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    std::cerr << "Token: ";
  }
  std::string line;
  constexpr std::size_t kMaxLineBytes = 4096;
  for (char c = 0; line.size() < kMaxLineBytes && std::cin.get(c) && c != '\n';) {
    if (is_terminal && c == static_cast<char>(before.c_cc[VINTR])) {
      line.clear();
      break;
    }
    line += c;
  }
  if (is_terminal) {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
    std::cerr << '\n';
  }
  const std::string text = client::find_token(line);
  if (!text.empty()) return client::parse_token(text);
  return fail(Code::invalid, "no token was given: paste one, or use --token-file or VCP_TOKEN");
}

void warn_of_overriding_variables() {
  for (const char* name : {"VCP_SERVER", "VCP_TOKEN", "VCP_TOKEN_FILE"}) {
    const char* const value = std::getenv(name);
    if (value == nullptr || *value == '\0') continue;
    std::cerr << "vcp: " << name << " is set, and takes precedence over the login\n";
  }
}

Result<Exit> log_in(ConnectionSettings settings, const std::string& server) {
  if (!server.empty()) settings.server = server;
  VCP_TRY_ASSIGN(const client::SessionOptions given, given_connection(settings));
  client::SessionOptions login = or_local(given);
  if (login.token.empty()) {
    VCP_TRY_ASSIGN(const client::Token token, ask_for_token());
    login = given;
    login.token = token.secret;
    if (!login.authority) login.authority = token.authority;
    login = or_local(login);
  }
  std::error_code error;
  if (!login.ca_file.empty()) login.ca_file = std::filesystem::absolute(login.ca_file, error);
  if (error) return fail(Code::io, "--ca-file: " + error.message());

  VCP_TRY_ASSIGN(const auto session, Session::open(login));
  const Result<std::string> caller = session->get("/whoami");
  VCP_TRY_ASSIGN(const std::string role, string_member(caller, "role"));
  VCP_TRY_ASSIGN(const std::string owner, string_member(caller, "owner"));
  VCP_TRY(write_login(login));
  warn_of_overriding_variables();
  return print(plain_text("logged in to " + login.server + " as " + owner + " (" + role + ")") +
               "\n");
}

Result<Exit> show_login() {
  VCP_TRY_ASSIGN(const auto login, read_login());
  if (!login) return fail(Code::not_found, "no login is remembered; run vcp login URL");
  VCP_TRY_ASSIGN(const std::filesystem::path file, login_file());
  std::string text = "server          " + login->server + '\n';
  if (login->authority) text += "ca_fingerprint  " + login->authority->to_string() + '\n';
  if (!login->ca_file.empty()) text += "ca_file         " + login->ca_file + '\n';
  warn_of_overriding_variables();
  return print(text + "token           in " + file.string() + '\n');
}

Result<Exit> log_out(const LoginArguments& /*arguments*/) {
  VCP_TRY_ASSIGN(const std::filesystem::path file, login_file());
  std::error_code error;
  const bool was_there = std::filesystem::remove(file, error);
  if (error) return fail(Code::io, "cannot remove " + file.string() + ": " + error.message());
  return print(was_there ? "logged out; the token stays valid until it is revoked\n"
                         : "no login is remembered\n");
}

}  // namespace

void add_login(const Group& root, const ConnectionSettings& settings) {
  auto arguments = std::make_shared<LoginArguments>();
  CLI::App* login =
      root.add({"login", "Remember a coordinator, its authority and a token for vcp and Python",
                kPlain, "https://vcp.example.org"},
               arguments, [&settings](const LoginArguments& given) {
                 return given.show ? show_login() : log_in(settings, given.server);
               });
  CLI::Option* server = login->add_option(
      "url", arguments->server,
      "the coordinator; the token comes from --token-file, VCP_TOKEN or standard input");
  login->add_flag("--show", arguments->show, "print what is remembered, without the token")
      ->excludes(server);
  root.add({"logout", "Forget what vcp login remembered"}, arguments, log_out);
}

}  // namespace vcp::cli
