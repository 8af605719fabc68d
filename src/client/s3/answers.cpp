// SPDX-License-Identifier: Apache-2.0
#include "answers.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client::s3 {

namespace {

std::unexpected<Error> not_s3(std::string_view missing) {
  return fail(Code::unavailable, "the response has no valid " + std::string(missing) +
                                     ", so it is cut off or not from an S3 server");
}

/// Returns what is inside the next element of this name, and advances `xml` past it. Searching is
/// enough, because S3 escapes every "<" in text, and nests no element in one of the same name.
std::optional<std::string_view> next_element(std::string_view& xml, std::string_view name) {
  const std::string start = std::string("<").append(name);
  const std::string end = std::string("</").append(name).append(">");
  for (std::size_t at = 0; (at = xml.find(start)) != std::string_view::npos;) {
    xml.remove_prefix(at + start.size());
    if (xml.empty() || (xml.front() != '>' && !is_white_space(xml.front()))) continue;
    const std::size_t open = xml.find('>');
    const std::size_t close = xml.find(end, open);
    if (close == std::string_view::npos) break;
    const std::string_view inside = xml.substr(open + 1, close - open - 1);
    xml.remove_prefix(close + end.size());
    return inside;
  }
  return std::nullopt;
}

Result<std::string_view> element(std::string_view xml, std::string_view name) {
  if (const auto inside = next_element(xml, name)) return *inside;
  return not_s3(name);
}

/// Returns the character that `&entity;` stands for. Servers escape only ASCII.
std::optional<char> character_of(std::string_view entity) {
  constexpr std::array<std::pair<std::string_view, char>, 5> kNamed{
      {{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}}};
  for (const auto& [name, character] : kNamed) {
    if (entity == name) return character;
  }
  if (!entity.starts_with('#')) return std::nullopt;
  const auto code = entity.starts_with("#x") ? parse_number(entity.substr(2), 16)
                                             : parse_number(entity.substr(1));
  if (!code || *code > 0x7f) return std::nullopt;
  return static_cast<char>(*code);
}

/// Returns the text of an element, which must not be empty.
Result<std::string> text_of(std::string_view xml, std::string_view name) {
  VCP_TRY_ASSIGN(std::string_view rest, element(xml, name));
  if (rest.empty() || rest.contains('<')) return not_s3(name);
  std::string text;
  for (std::size_t at = 0; (at = rest.find('&')) != std::string_view::npos;) {
    const std::size_t end = rest.find(';', at);
    if (end == std::string_view::npos) return not_s3(name);
    const auto character = character_of(rest.substr(at + 1, end - at - 1));
    if (!character) return not_s3(name);
    text.append(rest.substr(0, at)).push_back(*character);
    rest.remove_prefix(end + 1);
  }
  text.append(rest);
  return text;
}

bool is_truncated(std::string_view list) { return element(list, "IsTruncated") == "true"; }

struct KnownError {
  std::string_view name;
  Code code;
  std::string_view meaning;
};

constexpr std::string_view kWrongRegion = "the bucket is in another region; check AWS_REGION";
constexpr std::string_view kDamaged = "the upload was damaged on its way";
constexpr std::string_view kSuspended = "the account or the bucket is disabled; ask its provider";
constexpr std::string_view kUnmetRule =
    "the request breaks a rule of the bucket; check its settings for encryption and Object Lock";
constexpr std::string_view kUnsupported =
    "the server does not offer this operation; check that the endpoint is that of its S3 API";
constexpr std::string_view kTooLarge = "the upload is larger than the server or a proxy allows";
constexpr std::string_view kThrottled = "the server is limiting the rate of requests";

constexpr auto kKnownErrors = std::to_array<KnownError>({
    {"NoSuchKey", Code::not_found, "there is no such object"},
    {"InvalidObjectState", Code::corrupt,
     "the object is archived; restore it, and exempt this prefix from rules that archive objects"},
    {"NoSuchBucket", Code::forbidden, "the bucket does not exist"},
    {"AccessDenied", Code::forbidden, "access is denied; check the keys and their rights"},
    {"InvalidAccessKeyId", Code::forbidden, "the access key is unknown; check AWS_ACCESS_KEY_ID"},
    {"SignatureDoesNotMatch", Code::forbidden,
     "the signature is refused; check AWS_SECRET_ACCESS_KEY, and that no proxy changes Host"},
    {"ExpiredToken", Code::forbidden, "the temporary keys have expired"},
    {"InvalidToken", Code::forbidden, "the session token is refused; check AWS_SESSION_TOKEN"},
    {"RequestTimeTooSkewed", Code::forbidden, "this machine's clock differs from the server's"},
    {"AuthorizationHeaderMalformed", Code::forbidden, kWrongRegion},
    {"PermanentRedirect", Code::forbidden, kWrongRegion},
    {"TemporaryRedirect", Code::forbidden, kWrongRegion},
    {"IllegalLocationConstraintException", Code::forbidden, kWrongRegion},
    {"InvalidRegion", Code::forbidden, kWrongRegion},
    {"InvalidBucketName", Code::forbidden, "the server does not allow this name for a bucket"},
    {"AllAccessDisabled", Code::forbidden, kSuspended},
    {"AccountProblem", Code::forbidden, kSuspended},
    {"UserSuspended", Code::forbidden, kSuspended},
    {"NotSignedUp", Code::forbidden, kSuspended},
    {"InvalidRequest", Code::forbidden, kUnmetRule},
    {"InvalidArgument", Code::forbidden, kUnmetRule},
    {"MethodNotAllowed", Code::forbidden, kUnsupported},
    {"NotImplemented", Code::forbidden, kUnsupported},
    {"EntityTooLarge", Code::forbidden, kTooLarge},
    {"KeyTooLongError", Code::forbidden, "the object's name is too long; use a shorter prefix"},
    {"SlowDown", Code::unavailable, kThrottled},
    {"KMS.ThrottlingException", Code::unavailable, kThrottled},
    {"OperationAborted", Code::unavailable, "another change of the object is in progress"},
    {"BadDigest", Code::unavailable, kDamaged},
    {"RequestTimeout", Code::unavailable, "the server gave up waiting for the upload"},
    {"IncompleteBody", Code::unavailable, kDamaged},
    {"XAmzContentSHA256Mismatch", Code::unavailable, kDamaged},
    {"NoSuchUpload", Code::unavailable, "the server has discarded the upload"},
    {"PreconditionFailed", Code::unavailable, "the object changed while it was being read"},
});

KnownError classify(unsigned status, std::string_view name, std::string_view message) {
  // Garage reports a quota as AccessDenied, and other servers under names of their own.
  if (status == 507 || name.contains("Quota") || name.contains("StorageFull") ||
      (status == 403 && message.contains(" quota "))) {
    return {name, Code::no_space, "the bucket is full"};
  }
  const auto known = std::ranges::find(kKnownErrors, name, &KnownError::name);
  if (known != kKnownErrors.end()) return *known;
  if (status == 200 || status == 408 || status == 429 || (status >= 500 && status != 501)) {
    return {name, Code::unavailable, "the server is failing or overloaded"};
  }
  if (status == 413) return {name, Code::forbidden, kTooLarge};
  if (name.starts_with("KMS.")) {
    return {name, Code::forbidden, "the encryption key cannot be used; check its state and rights"};
  }
  if (name.empty()) return {name, Code::forbidden, "the response is not S3's; check the endpoint"};
  return {name, Code::forbidden, "the server refuses"};
}

}  // namespace

Result<Page<Bucket::Object>> parse_objects(std::string_view xml) {
  VCP_TRY_ASSIGN(std::string_view list, element(xml, "ListBucketResult"));
  Page<Bucket::Object> page;
  if (is_truncated(list)) {
    VCP_TRY_ASSIGN(page.next["continuation-token"], text_of(list, "NextContinuationToken"));
  }
  while (const auto entry = next_element(list, "Contents")) {
    VCP_TRY_ASSIGN(std::string key, text_of(*entry, "Key"));
    const auto size = parse_number(element(*entry, "Size").value_or(""));
    const auto modified = parse_rfc3339(element(*entry, "LastModified").value_or(""));
    if (!size || !modified) return not_s3(size ? "LastModified" : "Size");
    page.items.push_back({.key = std::move(key), .size = *size, .modified = *modified});
  }
  return page;
}

Result<Page<Unfinished>> parse_unfinished(std::string_view xml) {
  VCP_TRY_ASSIGN(std::string_view list, element(xml, "ListMultipartUploadsResult"));
  Page<Unfinished> page;
  if (is_truncated(list)) {
    VCP_TRY_ASSIGN(page.next["key-marker"], text_of(list, "NextKeyMarker"));
    if (const auto id = text_of(list, "NextUploadIdMarker")) page.next["upload-id-marker"] = *id;
  }
  while (const auto entry = next_element(list, "Upload")) {
    Unfinished& upload = page.items.emplace_back();
    VCP_TRY_ASSIGN(upload.key, text_of(*entry, "Key"));
    VCP_TRY_ASSIGN(upload.upload_id, text_of(*entry, "UploadId"));
    upload.begun = parse_rfc3339(element(*entry, "Initiated").value_or(""));
  }
  return page;
}

Result<std::string> parse_upload_id(std::string_view xml) { return text_of(xml, "UploadId"); }

Result<> parse_completion(std::string_view xml) {
  if (element(xml, "Error")) return std::unexpected(refusal_of(200, xml));
  VCP_TRY(element(xml, "CompleteMultipartUploadResult"));
  return {};
}

std::string completion_body(const std::vector<std::string>& etags) {
  std::string xml = R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)";
  for (std::size_t i = 0; i < etags.size(); ++i) {
    xml += "<Part><PartNumber>" + std::to_string(i + 1) + "</PartNumber><ETag>";
    for (const char c : etags[i]) {
      xml += c == '&' ? "&amp;" : c == '<' ? "&lt;" : std::string(1, c);
    }
    xml += "</ETag></Part>";
  }
  return xml + "</CompleteMultipartUpload>";
}

Error refusal_of(unsigned status, std::string_view xml) {
  std::string_view name = element(xml, "Code").value_or("");
  const auto is_plain = [](char c) { return is_alpha(c) || is_digit(c) || c == '.'; };
  if (name.size() > 64 || !std::ranges::all_of(name, is_plain)) name = {};
  const KnownError error = classify(status, name, element(xml, "Message").value_or(""));
  std::string message = std::string(error.meaning) + " (" + std::to_string(status);
  if (!name.empty()) message.append(" ").append(name);
  return {.code = error.code, .message = message + ")"};
}

}  // namespace vcp::client::s3
