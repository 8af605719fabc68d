// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <utility>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client::s3 {

namespace {

constexpr int kMostAttempts = 20;
constexpr std::size_t kMaxBucketBytes = 63;
constexpr std::size_t kMaxPrefixBytes = 512;

struct Setting {
  std::string name = {};
  std::string value = {};

  explicit operator bool() const { return !value.empty(); }
  [[nodiscard]] std::string value_or(const std::string& other) const {
    return value.empty() ? other : value;
  }
};

/// The variables, whose names begin with a capital, and the settings of the profile.
struct Sources {
  Environment environment = {};
  Fields profile = {};

  /// Returns the first of the settings that has a value.
  [[nodiscard]] Setting first_of(std::initializer_list<const char*> names) const {
    for (const char* name : names) {
      if (to_lower(*name) != *name) {
        const char* value = environment(name);
        if (value != nullptr && *value != '\0') return {.name = name, .value = value};
      } else if (const auto found = profile.find(name); found != profile.end()) {
        return {.name = name, .value = found->second};
      }
    }
    return {};
  }
};

bool is_name_char(char c) { return is_alpha(c) || is_digit(c) || c == '-' || c == '_' || c == '.'; }
bool is_visible(char c) { return c > ' ' && c < 0x7f; }

/// Accepts Ceph's TENANT:BUCKET too, but not HOST:PORT.
bool is_bucket_name(std::string_view name) {
  if (const std::size_t colon = name.find(':'); colon != std::string_view::npos) {
    if (!std::ranges::all_of(name.substr(0, colon), is_name_char)) return false;
    name.remove_prefix(colon + 1);
    if (std::ranges::all_of(name, is_digit)) return false;
  }
  return name.size() >= 3 && name.size() <= kMaxBucketBytes &&
         std::ranges::all_of(name, is_name_char);
}

Profile find_profile(const Sources& sources) {
  const std::string folder = sources.first_of({"HOME"}).value_or("/nonexistent") + "/.aws/";
  return {.name = sources.first_of({"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}).value_or("default"),
          .credentials_file =
              sources.first_of({"AWS_SHARED_CREDENTIALS_FILE"}).value_or(folder + "credentials"),
          .config_file = sources.first_of({"AWS_CONFIG_FILE"}).value_or(folder + "config")};
}

/// Returns the keys under these names, which are empty if there are none.
Result<Keys> keys_in(const Sources& sources, const char* id, const char* secret,
                     const char* token) {
  for (const char* name : {id, secret, token}) {
    if (std::ranges::all_of(sources.first_of({name}).value, is_visible)) continue;
    return fail(Code::invalid, std::string(name) + " has a space, a line break or a strange byte");
  }
  Keys keys{.id = sources.first_of({id}).value,
            .secret = sources.first_of({secret}).value,
            .session_token = sources.first_of({token}).value};
  if (keys.id.empty() != keys.secret.empty()) {
    return fail(Code::invalid, std::string(id) + " and " + secret + " must be set together");
  }
  return keys;
}

Result<Keys> keys_of_profile(const Sources& sources) {
  return keys_in(sources, "aws_access_key_id", "aws_secret_access_key", "aws_session_token");
}

Result<> find_keys(const Sources& sources, const Profile& profile, Settings& settings) {
  // The second name is older, and AWS's tools still follow it.
  const char* const token =
      sources.first_of({"AWS_SESSION_TOKEN"}) ? "AWS_SESSION_TOKEN" : "AWS_SECURITY_TOKEN";
  VCP_TRY_ASSIGN(settings.keys,
                 keys_in(sources, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", token));
  if (!settings.keys.id.empty()) return {};
  VCP_TRY_ASSIGN(settings.keys, keys_of_profile(sources));
  settings.source_of_keys = profile;
  // AWS's tools would act under another identity, even if the profile also has keys.
  Setting other = sources.first_of({"AWS_WEB_IDENTITY_TOKEN_FILE", "role_arn", "sso_session",
                                    "sso_start_url", "web_identity_token_file"});
  if (!other && !settings.keys.id.empty()) return {};
  if (!other) {
    other = sources.first_of({"credential_process", "login_session", "AWS_ROLE_ARN",
                              "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                              "AWS_CONTAINER_CREDENTIALS_FULL_URI"});
  }
  return fail(
      Code::invalid,
      (other ? other.name + " is not supported" : "there are no keys for the bucket") +
          "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or keep keys in the profile " +
          profile.name + " of " + profile.credentials_file);
}

Result<> refuse_other_endpoints(const Sources& sources) {
  for (const char* name :
       {"AWS_USE_FIPS_ENDPOINT", "AWS_USE_DUALSTACK_ENDPOINT", "use_fips_endpoint",
        "use_dualstack_endpoint", "s3.use_dualstack_endpoint", "s3.use_accelerate_endpoint",
        "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls"}) {
    if (lower_case(sources.first_of({name}).value) != "true") continue;
    return fail(Code::invalid, std::string(name) +
                                   " is not supported; turn it off, and name the "
                                   "endpoint in AWS_ENDPOINT_URL_S3");
  }
  return {};
}

/// Refuses the settings that ask for other ways to retry, wait or sign than the only one here.
Result<> refuse_other_modes(const Sources& sources) {
  const std::initializer_list<std::pair<Setting, std::string>> modes{
      {sources.first_of({"AWS_RETRY_MODE", "retry_mode"}), "standard"},
      {sources.first_of({"AWS_DEFAULTS_MODE", "defaults_mode"}), "standard"},
      {sources.first_of({"AWS_AUTH_SCHEME_PREFERENCE", "auth_scheme_preference"}), "sigv4"},
      {sources.first_of({"s3.signature_version"}), "s3v4"}};
  for (const auto& [setting, only] : modes) {
    if (!setting || lower_case(setting.value) == only) continue;
    return fail(Code::invalid, setting.name + " must be " + only + ", or not be set");
  }
  return {};
}

/// Returns Amazon's endpoint, unless there is a sign that the user meant another server.
Result<Url> default_endpoint(const Sources& sources, const std::string& region) {
  if (const Setting other = sources.first_of({"AWS_ENDPOINT", "AWS_S3_ENDPOINT"})) {
    return fail(Code::invalid, other.name + " is not supported; set AWS_ENDPOINT_URL_S3");
  }
  std::error_code ignored;
  const Setting config = sources.first_of({"AWS_CONFIG_FILE"});
  if (config && !std::filesystem::exists(config.value, ignored)) {
    return fail(Code::invalid, "AWS_CONFIG_FILE names " + config.value + ", which does not exist");
  }
  return parse_url("https://s3." + region + ".amazonaws.com" +
                   (region.starts_with("cn-") ? ".cn" : ""));
}

Result<> find_server(const Sources& sources, const std::string& bucket, Settings& settings) {
  VCP_TRY(refuse_other_endpoints(sources));
  const Setting endpoint = sources.first_of(
      {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "s3.endpoint_url", "endpoint_url"});
  const bool has_tenant = bucket.contains(':');  // No host name can, so it goes into the path.
  if (has_tenant && !endpoint) {
    return fail(Code::invalid, "only Ceph has names like TENANT:BUCKET, so set AWS_ENDPOINT_URL");
  }
  Result<Url> url =
      endpoint ? parse_url(endpoint.value) : default_endpoint(sources, settings.region);
  // The parser's own message would repeat the URL, which may have a password in it.
  if (endpoint && (!url || url->path.contains('%'))) {
    return fail(Code::invalid, endpoint.name + " must have the form http[s]://HOST[:PORT][/PATH]");
  }
  VCP_TRY_ASSIGN(settings.server, std::move(url));
  settings.path = std::exchange(settings.server.path, {});

  const std::string style = sources.first_of({"s3.addressing_style"}).value_or("auto");
  if (style != "auto" && style != "path" && style != "virtual") {
    return fail(Code::invalid, "addressing_style must be auto, path or virtual");
  }
  // Amazon's certificate covers only a single label before its own name.
  const bool is_label = bucket == lower_case(bucket) && bucket.find_first_of("._") == bucket.npos;
  if ((style == "virtual" && !has_tenant) || (style == "auto" && !endpoint && is_label)) {
    settings.server.host.insert(0, bucket + '.');
  } else {
    settings.path += '/' + bucket;
  }
  return {};
}

Result<std::optional<int>> find_attempts(const Sources& sources) {
  const Setting setting = sources.first_of({"AWS_MAX_ATTEMPTS", "max_attempts"});
  if (!setting) return std::nullopt;
  const int attempts = parse_number<int>(setting.value).value_or(0);
  if (attempts < 1 || attempts > kMostAttempts) {
    return fail(Code::invalid,
                setting.name + " must be a number from 1 to " + std::to_string(kMostAttempts));
  }
  return attempts;
}

}  // namespace

std::string Location::to_string() const {
  return "s3://" + bucket + (prefix.empty() ? "" : "/") + prefix;
}

Result<Location> parse_location(std::string_view url) {
  constexpr std::string_view kScheme = "s3://";
  if (!url.starts_with(kScheme)) return fail(Code::invalid, "a bucket's URL begins with s3://");
  url.remove_prefix(kScheme.size());
  if (url.ends_with('/')) url.remove_suffix(1);
  const std::string_view bucket = url.substr(0, url.find('/'));
  if (!is_bucket_name(bucket)) {
    return fail(Code::invalid,
                "a bucket's name has 3 to 63 letters, digits, dots and dashes, and may follow "
                "TENANT: on Ceph; its server and keys belong in AWS_ENDPOINT_URL, "
                "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  const std::string path = std::string(url.substr(bucket.size())) + '/';
  // Servers and browsers would each normalize such a path in their own way.
  const auto is_refused = [](unsigned char c) {
    return c < ' ' || c == 0x7f || c == '?' || c == '#' || c == '\\';
  };
  if (path.size() > kMaxPrefixBytes + 2 || std::ranges::any_of(path, is_refused) ||
      path.contains("//") || path.contains("/./") || path.contains("/../")) {
    return fail(Code::invalid,
                "a bucket's prefix has at most 512 bytes, no ?, #, \\ or control character, and no "
                "part that is empty, . or ..");
  }
  url.remove_prefix(std::min(bucket.size() + 1, url.size()));
  return Location{.bucket = std::string(bucket), .prefix = std::string(url)};
}

Result<Settings> read_settings(const std::string& bucket, const Environment& environment) {
  Sources sources{.environment = environment};
  const Profile profile = find_profile(sources);
  VCP_TRY_ASSIGN(sources.profile, profile.read());
  const Setting region = sources.first_of({"AWS_REGION", "AWS_DEFAULT_REGION", "region"});
  if (!std::ranges::all_of(region.value, is_name_char)) {
    return fail(Code::invalid, region.name + " must be the name of a region, such as us-east-1");
  }
  Settings settings{.region = region.value_or("us-east-1"),
                    .ca_file = sources.first_of({"AWS_CA_BUNDLE", "ca_bundle"}).value};
  VCP_TRY(find_server(sources, bucket, settings));
  VCP_TRY(find_keys(sources, profile, settings));
  VCP_TRY(refuse_other_modes(sources));
  VCP_TRY_ASSIGN(settings.attempts, find_attempts(sources));
  return settings;
}

Result<Keys> read_keys(const Profile& profile) {
  Sources sources;
  VCP_TRY_ASSIGN(sources.profile, profile.read());
  return keys_of_profile(sources);
}

}  // namespace vcp::client::s3
