// SPDX-License-Identifier: Apache-2.0
#include "database_url.hpp"

#include <arpa/inet.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

using UrlParameters = std::map<std::string, std::string>;

// The URL may override these. The keepalives stop firewalls from dropping an idle connection.
constexpr std::string_view kDefaultParameters =
    "fallback_application_name=vcpd keepalives_idle=10 keepalives_interval=5 keepalives_count=3"
    " tcp_user_timeout=30000";

// The URL cannot override these.
constexpr std::string_view kFixedParameters =
    " target_session_attrs=read-write client_encoding=UTF8";

constexpr std::string_view kEscapingAdvice =
    "in a password, write / as %2F, @ as %40, % as %25, ? as %3F, & as %26 and a space as %20, or "
    "use a passfile";

/// Phrases that are safe to quote from a message that is otherwise withheld.
constexpr std::array<std::string_view, 12> kConnectionCauses = {"Connection refused",
                                                                "No such file or directory",
                                                                "could not translate host name",
                                                                "no answer in time",
                                                                "authentication failed",
                                                                "no password supplied",
                                                                "no pg_hba.conf entry",
                                                                "does not exist",
                                                                "too many",
                                                                "read-only",
                                                                "certificate",
                                                                "invalid"};

/// Returns whether the URL may have a password with characters that needed escaping.
bool may_need_escaping(std::string_view url) {
  if (const std::size_t slashes = url.find("://"); slashes != std::string_view::npos) {
    url.remove_prefix(slashes + 3);
  }
  const std::size_t at = url.rfind('@');
  return url.contains("password") ||
         (at != std::string_view::npos && url.find_first_of("@/?% ") < at);
}

std::unexpected<Error> invalid_url(std::string_view url, std::string_view problem) {
  std::string message = "the database's URL is invalid: " + std::string(problem);
  if (may_need_escaping(url)) {
    message +=
        ". It is not shown, because it may contain a password; " + std::string(kEscapingAdvice);
  }
  return fail(Code::invalid, std::move(message));
}

/// Explains libpq's `complaint` about a URL, which itself may quote the password.
std::unexpected<Error> unparsed_url(std::string_view url, std::string_view complaint) {
  constexpr std::string_view kUnknownKey = "invalid URI query parameter: \"";
  if (!complaint.starts_with(kUnknownKey)) {
    return invalid_url(url, "expected postgresql://USER:PASSWORD@HOST:PORT/NAME?KEY=VALUE&…");
  }
  complaint.remove_prefix(kUnknownKey.size());
  const std::string key(complaint.substr(0, complaint.rfind('"')));
  const std::string problem =
      "libpq " + std::to_string(PQlibVersion() / 10'000) + " does not know ";
  // Text after `password=` or before an @ may be a piece of the password.
  const std::size_t at = url.rfind(key + "=");
  const bool is_safe = at != std::string_view::npos && !url.substr(at).contains('@') &&
                       !url.substr(0, at).contains("password") &&
                       key.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos;
  if (!is_safe) return invalid_url(url, problem + "one of its parameters");
  return invalid_url("", problem + "the parameter " + key + "; correct or remove it");
}

/// Converts `options`, which may be null, to a map and frees it.
UrlParameters take_parameters(PQconninfoOption* options) {
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> owned(options, PQconninfoFree);
  UrlParameters parameters;
  for (const PQconninfoOption* at = options; at != nullptr && at->keyword != nullptr; ++at) {
    if (at->val != nullptr) parameters.emplace(at->keyword, at->val);
  }
  return parameters;
}

std::string as_parameter(std::string_view key, std::string_view value) {
  std::string text = " " + std::string(key) + "='";
  for (const char c : value) {
    if (c == '\'' || c == '\\') text += '\\';
    text += c;
  }
  return text + "'";
}

/// Adds the defaults from the environment and the service file. libpq applies them only when it
/// connects, so this starts a connection with an option that fails before any network access.
/// Fails if libpq refuses a value before it comes to that option.
Result<UrlParameters> with_defaults(const std::string& parameters) {
  const std::string failing = parameters + " target_session_attrs=none";
  const std::unique_ptr<PGconn, decltype(&PQfinish)> unused(PQconnectStart(failing.c_str()),
                                                            PQfinish);
  const std::string_view complaint = PQerrorMessage(unused.get());
  const std::string_view cause = complaint.substr(0, complaint.find(':'));  // without the value
  if (cause.starts_with("invalid ") && cause.ends_with(" value") &&
      !cause.contains("target_session_attrs")) {
    return fail(Code::invalid, "the database's URL or environment has an " + std::string(cause));
  }
  return take_parameters(PQconninfo(unused.get()));
}

std::vector<std::string> split_at_commas(std::string_view list) {
  std::vector<std::string> items(1);
  for (const char c : list) {
    if (c == ',') {
      items.emplace_back();
    } else {
      items.back() += c;
    }
  }
  return items;
}

/// Trims spaces and tabs, which libpq allows around a port.
void trim_blanks(std::string& text) {
  text.erase(text.find_last_not_of(" \t") + 1);
  text.erase(0, text.find_first_not_of(" \t"));
}

bool is_port(std::string_view text) {
  return text.size() <= 5 && text.find_first_not_of("0123456789") == std::string_view::npos &&
         (text.size() < 5 || text <= "65535");
}

bool is_host(const std::string& text) {
  if (text.starts_with('/') || text.starts_with('@')) return true;  // a socket
  in6_addr ignored{};
  return text.find_first_of("@:/?#&=;% ") == std::string::npos ||
         ::inet_pton(AF_INET6, text.substr(0, text.find('%')).c_str(), &ignored) == 1;
}

Result<std::vector<Endpoint>> endpoints_of(std::string_view url, UrlParameters parameters) {
  std::vector<std::string> hosts = split_at_commas(parameters["host"]);
  std::vector<std::string> addresses = split_at_commas(parameters["hostaddr"]);
  std::vector<std::string> ports = split_at_commas(parameters["port"]);
  std::ranges::for_each(ports, trim_blanks);
  if (parameters["host"].empty()) hosts.resize(addresses.size());
  if (parameters["hostaddr"].empty()) addresses.resize(hosts.size());
  if (ports.size() == 1) ports.resize(hosts.size(), std::string(ports.front()));
  if (!std::ranges::all_of(ports, is_port))
    return invalid_url(url, "a port is not a number up to 65535");
  if (!std::ranges::all_of(hosts, is_host))
    return invalid_url(url, "a host is not a name or address");
  if (addresses.size() != hosts.size() || ports.size() != hosts.size()) {
    return invalid_url(url, "its lists of hosts, addresses and ports differ in length");
  }
  std::vector<Endpoint> endpoints;
  endpoints.reserve(hosts.size());
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    endpoints.push_back({.host = hosts[i], .address = addresses[i], .port = ports[i]});
  }
  return endpoints;
}

/// Returns true if a value contains a URL separator, which suggests that libpq split the URL
/// differently than its author intended.
bool has_separator(const UrlParameters::value_type& parameter) {
  const auto& [key, value] = parameter;
  if (key == "password" || key == "sslpassword") return false;
  std::string_view separators = "@:?#&=; ";
  if (key == "host" || key == "hostaddr") separators = "@?#&=; ";
  if (key == "application_name" || key == "sslrootcert") separators = "@?#&=;";
  if (key == "options") separators = "@:?#&;";
  if (key == "user" || key == "dbname") separators = "@:?#&=; /";
  return value.find_first_of(separators) != std::string::npos || value.contains("password");
}

}  // namespace

Result<DatabaseUrl> DatabaseUrl::parse(const std::string& text) {
  char* complaint = nullptr;
  PQconninfoOption* const options = PQconninfoParse(text.c_str(), &complaint);
  const std::unique_ptr<char, decltype(&PQfreemem)> owned(complaint, PQfreemem);
  if (options == nullptr) return unparsed_url(text, complaint == nullptr ? "" : complaint);
  const UrlParameters given = take_parameters(options);
  DatabaseUrl url;
  url.parameters_ = kDefaultParameters;
  for (const auto& [key, value] : given) url.parameters_ += as_parameter(key, value);
  url.may_be_misread_ =
      std::ranges::any_of(given, has_separator) || std::ranges::count(text, '@') > 1;
  VCP_TRY_ASSIGN(UrlParameters all, with_defaults(url.parameters_));
  all.insert(given.begin(), given.end());  // libpq fills in nothing if a service file is missing
  VCP_TRY_ASSIGN(std::vector<Endpoint> endpoints, endpoints_of(text, std::move(all)));
  url.endpoints_ = std::move(endpoints);
  return url;
}

std::string DatabaseUrl::connection_string(const Endpoint& endpoint) const {
  // If a key appears twice, libpq uses the last value.
  return parameters_ + as_parameter("host", endpoint.host) +
         as_parameter("hostaddr", endpoint.address) + as_parameter("port", endpoint.port) +
         std::string(kFixedParameters);
}

std::string DatabaseUrl::printable(std::string_view message) const {
  if (!may_be_misread_) return std::string(message);
  std::string text = "cannot connect";
  for (const std::string_view cause : kConnectionCauses) {
    if (message.contains(cause)) text += ": " + std::string(cause);
  }
  return text + " (the rest is not shown, because it may quote the password; " +
         "check that the URL's special characters are percent-encoded)";
}

}  // namespace vcp::store
