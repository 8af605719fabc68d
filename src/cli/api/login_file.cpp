// SPDX-License-Identifier: Apache-2.0
#include "login_file.hpp"

#include <cstdlib>
#include <system_error>

#include "vcp/base/json.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/url.hpp"
#include "vcp/config/paths.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxLoginBytes = 64 << 10;

Result<client::SessionOptions> parse_login(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value object, document.parse(text));
  if (!object.is(json::Kind::object)) return fail(Code::malformed, "it is not a JSON object");
  client::SessionOptions login{.server = object.string_at("server"),
                               .ca_file = object.string_at("ca_file"),
                               .token = object.string_at("token")};
  if (login.server.empty()) return fail(Code::malformed, "it names no server");
  VCP_TRY(client::parse_urls(login.server));
  if (object.find("ca_fingerprint")) {
    VCP_TRY_ASSIGN(login.authority, client::parse_fingerprint(object.string_at("ca_fingerprint")));
  }
  return login;
}

}  // namespace

Result<std::filesystem::path> login_file() {
  const auto variable = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::filesystem::path(value == nullptr ? "" : value);
  };
  if (auto file = variable("VCP_LOGIN_FILE"); !file.empty()) return expand_home(file);
  std::filesystem::path directory = variable("XDG_CONFIG_HOME");
  if (directory.empty() && !variable("HOME").empty()) directory = variable("HOME") / ".config";
  if (directory.empty()) {
    return fail(Code::io, "cannot locate the login file: set HOME or VCP_LOGIN_FILE");
  }
  return expand_home(directory / "ambient-vcp" / "login.json");
}

Result<std::optional<client::SessionOptions>> read_login() {
  const Result<std::filesystem::path> file = login_file();
  std::error_code inaccessible;  // such as another user's home directory, which sudo may leave set
  if (!file || !std::filesystem::exists(*file, inaccessible)) return std::nullopt;
  VCP_TRY_ASSIGN(const std::string text, read_text_file(*file, kMaxLoginBytes));
  Result<client::SessionOptions> login = parse_login(text);
  if (login) return std::move(*login);
  return fail(Code::corrupt, file->string() + " is damaged: " + login.error().message +
                                 "; run vcp login again, or vcp logout");
}

Result<> write_login(const client::SessionOptions& login) {
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("server", login.server).member("token", login.token);
  if (login.authority) writer.member("ca_fingerprint", login.authority->to_string());
  if (!login.ca_file.empty()) writer.member("ca_file", login.ca_file);
  writer.end_object();
  VCP_TRY_ASSIGN(std::filesystem::path file, login_file());
  if (!file.has_parent_path()) file = "." / file;
  Result<> written = make_directory(file.parent_path());
  if (written) written = replace_file(file, text + '\n');
  if (!written) written.error().message += "; VCP_LOGIN_FILE can name another file";
  return written;
}

}  // namespace vcp::cli
