// SPDX-License-Identifier: Apache-2.0
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <utility>

#include "answers.hpp"
#include "caller.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/s3.hpp"

namespace vcp::client::s3 {

namespace {

constexpr std::uint64_t kMaxParts = 10'000;
constexpr std::uint64_t kMaxAnswerBytes = 16 << 20;
constexpr int kMaxPages = 1'000'000;
constexpr std::string_view kOctets = "application/octet-stream";

/// A server may take this long to join the parts of an upload, or to sync a large one.
constexpr std::chrono::seconds kTimeToStore{30};

/// Returns `size` bytes of `whole`, from `start` on.
ByteSource window(const ByteSource& whole, std::uint64_t start, std::uint64_t size) {
  return {.size = size, .read = [&whole, start, size](std::uint64_t offset, std::span<char> out) {
            const auto length = std::min<std::uint64_t>(out.size(), size - offset);
            return whole.read(start + offset, out.first(length));
          }};
}

/// Gives an upload the hashes of its body. Buckets with Object Lock require the MD5, which is left
/// out only where OpenSSL is configured to refuse it.
Result<> add_hashes(Call& call, const ByteSource& bytes) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> md5(EVP_MD_CTX_new(),
                                                                    &EVP_MD_CTX_free);
  bool has_md5 = md5 && EVP_DigestInit_ex(md5.get(), EVP_md5(), nullptr) == 1;
  Sha256 hash;
  std::string buffer(std::min<std::uint64_t>(bytes.size, 256 << 10), '\0');
  for (std::uint64_t offset = 0; offset < bytes.size;) {
    VCP_TRY_ASSIGN(const std::size_t count, bytes.read(offset, buffer));
    if (count == 0) return fail(Code::io, "the data shrank while it was being sent");
    hash.update({buffer.data(), count});
    has_md5 = has_md5 && EVP_DigestUpdate(md5.get(), buffer.data(), count) == 1;
    offset += count;
  }
  call.body_hash = hash.finish();
  std::array<unsigned char, 16> sum{};
  if (has_md5 && EVP_DigestFinal_ex(md5.get(), sum.data(), nullptr) == 1) {
    call.headers["content-md5"] = to_base64(std::string(sum.begin(), sum.end()));
  }
  return {};
}

class S3Bucket final : public Bucket {
 public:
  S3Bucket(const Location& location, Settings settings, const Clock& clock, const Options& options)
      : name_(location.to_string()),
        prefix_(location.prefix.empty() ? "" : location.prefix + '/'),
        part_bytes_(options.part_bytes),
        caller_(std::move(settings), clock, options) {}

  [[nodiscard]] Result<> check() { return caller_.check(); }
  [[nodiscard]] std::string name() const override { return name_; }
  [[nodiscard]] std::string origin() const override { return caller_.origin(); }
  void close() override { caller_.close(); }

  Result<std::string> signed_url(std::string_view key, std::chrono::seconds lifetime) override {
    return caller_.signed_url(whole_key(key), lifetime);
  }

  Result<> put(std::string_view key, const ByteSource& bytes) override {
    if (bytes.size <= part_bytes_) {
      VCP_TRY(put_part(whole_key(key), {}, window(bytes, 0, bytes.size)));
      return {};
    }
    Call begin{.request = {.verb = Verb::post, .content_type = kOctets},
               .key = whole_key(key),
               .query = {{"uploads", ""}}};
    VCP_TRY_ASSIGN(const std::string id, ask("write to", std::move(begin), parse_upload_id));
    Result<> stored = put_parts(whole_key(key), id, bytes);
    // A server that is away would only prolong the wait. discard_unfinished() cleans up then.
    if (!stored && stored.error().code != Code::unavailable) {
      static_cast<void>(caller_.send(discarding(whole_key(key), id)));
    }
    return stored;
  }

  Result<> get(std::string_view key, const Sink& sink) override {
    Response head;
    Call call{
        .request = {.max_body_bytes = std::numeric_limits<std::uint64_t>::max(), .head = &head},
        .key = whole_key(key)};
    std::uint64_t received = 0;
    Result<> taken;
    const Sink counting = [&](std::string_view part) {
      // The rest must come from the same version of the object.
      if (received == 0 && !head.etag.empty()) call.headers["if-match"] = head.etag;
      received += part.size();
      return taken = sink(part);
    };
    const Result<> read = caller_.retry([&](bool& advanced) -> Result<> {
      call.request.offset = received;
      const Result<Response> response = caller_.send(call, &counting);
      advanced = received - call.request.offset >= kUsefulBytes;
      if (taken) VCP_TRY(response);
      return {};
    });
    VCP_TRY(taken);
    return named("read " + std::string(key) + " from", read);
  }

  Result<> remove(std::string_view key) override {
    return delete_one({.request = {.verb = Verb::del}, .key = whole_key(key)});
  }

  Result<> list(std::string_view start, const Visit& visit) override {
    const Fields query{{"list-type", "2"}, {"prefix", whole_key(start)}};
    return for_each_listed(query, parse_objects, [&](Object& object) {
      object.key.erase(0, prefix_.size());
      return visit(object);
    });
  }

  Result<> discard_unfinished(Time begun_before) override {
    const Fields query{{"uploads", ""}, {"prefix", prefix_}};
    return for_each_listed(query, parse_unfinished, [&](const Unfinished& upload) -> Result<> {
      if (!upload.begun || *upload.begun >= begun_before) return {};
      return delete_one(discarding(upload.key, upload.upload_id));
    });
  }

 private:
  [[nodiscard]] std::string whole_key(std::string_view key) const {
    return prefix_ + std::string(key);
  }

  [[nodiscard]] Result<> named(const std::string& action, Result<> result) const {
    if (!result) result.error().message.insert(0, "cannot " + action + " " + name_ + ": ");
    return result;
  }

  /// Sends a request, with retries, until `check` accepts the response.
  Result<> send(const std::string& action, Call call,
                const std::function<Result<>(const Response&)>& check) {
    call.request.max_body_bytes = kMaxAnswerBytes;
    const auto attempt = [&](bool& /*advanced*/) -> Result<> {
      VCP_TRY_ASSIGN(const Response response, caller_.send(call));
      return check(response);
    };
    return named(action, caller_.retry(attempt));
  }

  /// Sends a request, and parses the body of the response.
  template <class T>
  Result<T> ask(const std::string& action, Call call, Result<T> (&parse)(std::string_view)) {
    T value;
    const auto check = [&](const Response& response) -> Result<> {
      VCP_TRY_ASSIGN(value, parse(response.body));
      return {};
    };
    VCP_TRY(send(action, std::move(call), check));
    return value;
  }

  /// Uploads a whole object or a part of one, and returns its ETag. The signature covers the hash
  /// of the bytes, so that the server can refuse damaged ones.
  Result<std::string> put_part(const std::string& key, Fields query, const ByteSource& bytes) {
    Call call{.request = {.verb = Verb::put, .rest = &bytes, .content_type = kOctets},
              .key = key,
              .query = std::move(query),
              .extra_time = std::min(std::chrono::seconds(bytes.size >> 20), kTimeToStore)};
    VCP_TRY(add_hashes(call, bytes));
    std::string etag;
    const auto check = [&etag](const Response& response) -> Result<> {
      etag = response.etag;
      if (!etag.empty()) return {};
      // Some web servers say 200 to everything, and store nothing.
      return fail(Code::unavailable, "the response has no ETag, so it is not from an S3 server");
    };
    VCP_TRY(send("write to", std::move(call), check));
    return etag;
  }

  Result<> put_parts(const std::string& key, const std::string& id, const ByteSource& bytes) {
    const std::uint64_t size = std::max(part_bytes_, bytes.size / kMaxParts + 1);
    std::vector<std::string> etags;
    for (std::uint64_t start = 0; start < bytes.size; start += size) {
      Fields query{{"partNumber", std::to_string(etags.size() + 1)}, {"uploadId", id}};
      const ByteSource part = window(bytes, start, std::min(size, bytes.size - start));
      VCP_TRY_ASSIGN(std::string etag, put_part(key, std::move(query), part));
      etags.push_back(std::move(etag));
    }
    const std::string body = completion_body(etags);
    Call end{.request = {.verb = Verb::post, .body = body, .content_type = "application/xml"},
             .key = key,
             .query = {{"uploadId", id}},
             .body_hash = sha256(body),
             .extra_time = kTimeToStore};
    return send("write to", std::move(end),
                [](const Response& response) { return parse_completion(response.body); });
  }

  static Call discarding(const std::string& key, const std::string& upload_id) {
    return {.request = {.verb = Verb::del}, .key = key, .query = {{"uploadId", upload_id}}};
  }

  Result<> delete_one(Call call) {
    Result<> deleted =
        send("delete from", std::move(call), [](const Response&) { return Result<>(); });
    if (!deleted && deleted.error().code == Code::not_found) return {};
    return deleted;
  }

  template <class Item, class Each>
  Result<> for_each_listed(const Fields& query, Result<Page<Item>> (&parse)(std::string_view),
                           const Each& each) {
    Fields position;
    for (int pages = 0; pages < kMaxPages; ++pages) {
      Call call{.query = query};
      call.query.insert(position.begin(), position.end());
      VCP_TRY_ASSIGN(Page<Item> page, ask("list", std::move(call), parse));
      if (!position.empty() && page.next == position) break;
      for (Item& item : page.items) {
        // Callers delete what is listed, so it must be theirs even if the server ignores prefixes.
        if (item.key.starts_with(query.at("prefix"))) VCP_TRY(each(item));
      }
      if (page.next.empty()) return {};
      position = std::move(page.next);
    }
    return named("list", fail(Code::unavailable, "the server's list does not end"));
  }

  const std::string name_;
  const std::string prefix_;  // empty, or with a final slash
  const std::uint64_t part_bytes_;
  Caller caller_;
};

}  // namespace

Result<std::unique_ptr<Bucket>> open(const Location& location, const Environment& environment,
                                     const Clock& clock, const Options& options) {
  VCP_TRY_ASSIGN(Settings settings, read_settings(location.bucket, environment));
  auto bucket = std::make_unique<S3Bucket>(location, std::move(settings), clock, options);
  VCP_TRY(bucket->check());
  return bucket;
}

}  // namespace vcp::client::s3
