// SPDX-License-Identifier: Apache-2.0
#include "mesh_bucket.hpp"

#include <cstdlib>

#include "content/bucket/claims.hpp"
#include "system/routes/gauge_text.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

using server::BucketRecord;
using server::Claims;

/// A bucket that hangs must not hold up a takeover or a stop for long.
constexpr client::s3::Options kImpatient{.attempts = 1, .timeout = std::chrono::seconds(3)};

Result<std::unique_ptr<Bucket>> open_s3(const std::string& url,
                                        const client::s3::Options& options) {
  static const SystemClock kClock;
  VCP_TRY_ASSIGN(const auto location, client::s3::parse_location(url));
  return client::s3::open(location, std::getenv, kClock, options);
}

std::unexpected<Error> about_content(const Error& error) {
  return fail(error.code, "content: " + error.message);
}

}  // namespace

Result<std::unique_ptr<MeshBucket>> MeshBucket::open(const std::string& url,
                                                     store::Backend& records,
                                                     const std::string& mesh,
                                                     const client::s3::Options& options) {
  Result<std::unique_ptr<Bucket>> bucket = open_s3(url, options);
  if (!bucket) return about_content(bucket.error());
  return std::unique_ptr<MeshBucket>(new MeshBucket(std::move(*bucket), records, mesh));
}

Result<> MeshBucket::check(const std::string& url) {
  const Result<std::unique_ptr<Bucket>> bucket = open_s3(url, {});
  return bucket ? Result<>() : about_content(bucket.error());
}

Result<> MeshBucket::enter(bool is_moving) {
  VCP_TRY_ASSIGN(const BucketRecord record, BucketRecord::read(records_));
  VCP_TRY_ASSIGN(const Claims claims, Claims::read(contents_));
  VCP_TRY(claims.admit(contents_, record));
  contents_.note_check({});
  if (!record.url.empty()) return {};
  VCP_TRY(server::put_mark(contents_));
  store::Batch batch;
  BucketRecord{.url = contents_.name(), .is_moving = is_moving}.put(batch);
  return records_.commit(batch);
}

Result<> MeshBucket::claim() {
  VCP_TRY_ASSIGN(BucketRecord record, BucketRecord::read(records_));
  VCP_TRY_ASSIGN(const Claims claims, Claims::read(contents_));
  VCP_TRY(claims.check_mark(contents_));
  const server::BucketClaim next{.term = random_.next(), .generation = 1};
  store::Batch batch;
  next.put(batch);
  record.has_rivals = !claims.rivals.empty();
  record.put(batch);
  VCP_TRY(records_.commit(batch));
  return claims.replace_with(contents_, next);
}

Result<std::unique_ptr<MeshBucket>> MeshBucket::begin_term(const std::string& url,
                                                           store::Backend& records,
                                                           const std::string& mesh) {
  VCP_TRY_ASSIGN(const BucketRecord record, BucketRecord::read(records));
  const bool is_first_use = record.url.empty();
  VCP_TRY_ASSIGN(
      const auto first_look,
      MeshBucket::open(url, records, mesh, is_first_use ? client::s3::Options() : kImpatient));
  const Result<> entered = first_look->enter(false);
  if (!entered && (is_first_use || entered.error().code != Code::unavailable)) {
    return about_content(entered.error());
  }
  VCP_TRY_ASSIGN(auto bucket, MeshBucket::open(url, records, mesh));
  bucket->contents().note_check(entered);
  return bucket;
}

void MeshBucket::leave() {
  const auto bucket = open(contents_.name(), records_, contents_.mesh(), kImpatient);
  const Result<> claimed = bucket ? (*bucket)->claim() : std::unexpected(bucket.error());
  if (!claimed) spdlog::warn("cannot renew the claim on the bucket: {}", claimed.error().message);
}

std::string MeshBucket::metrics() const {
  const bool has_rivals = BucketRecord::read(records_).value_or(BucketRecord()).has_rivals;
  return rest::gauge_text("vcp_bucket_up", "Whether the bucket for content can be used.",
                          contents_.works() ? 1 : 0) +
         rest::gauge_text("vcp_bucket_contested",
                          "Whether a copy of the store uses the bucket too.", has_rivals ? 1 : 0);
}

}  // namespace vcp::daemon
