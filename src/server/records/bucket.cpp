// SPDX-License-Identifier: Apache-2.0
#include "bucket.hpp"

#include <algorithm>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

// These are all in Table::meta.
constexpr std::string_view kBucketKey = "bucket";
constexpr std::string_view kObjectKeys = "bucket_object/";
constexpr std::string_view kTombstoneKeys = "bucket_tombstone/";
constexpr std::string_view kTermKeys = "bucket_term/";

constexpr char kMovingBit = 1;
constexpr char kRivalsBit = 2;
constexpr std::size_t kNumberBytes = sizeof(std::uint64_t);

std::unexpected<Error> damaged_bucket_record() {
  return fail(Code::corrupt, "a record of the content's bucket is damaged");
}

std::string with_number(std::string_view start, std::uint64_t number) {
  std::string bytes(start);
  append_u64(bytes, number);
  return bytes;
}

Result<std::optional<std::uint64_t>> stored_number(const store::Backend& records,
                                                   std::string_view key) {
  VCP_TRY_ASSIGN(const auto bytes, records.get(Table::meta, key));
  if (!bytes) return std::nullopt;
  if (bytes->size() != kNumberBytes) return damaged_bucket_record();
  return read_u64(*bytes);
}

/// Calls `visit` with the rest of each key that starts with `start`, which ends with a slash.
Result<> scan_below(const store::Backend& records, std::string_view start,
                    const std::function<bool(std::string_view rest)>& visit) {
  std::string end(start);
  ++end.back();
  return records.scan(
      Table::meta, start, end, store::Order::ascending,
      [&](std::string_view key, std::string_view) { return visit(key.substr(start.size())); });
}

Result<> erase_below(store::Batch& batch, const store::Backend& records, std::string_view start) {
  return scan_below(records, start, [&](std::string_view rest) {
    batch.erase(Table::meta, std::string(start).append(rest));
    return true;
  });
}

/// Splits off the number after the last hyphen. Callers check the key by writing it again.
std::uint64_t take_last_number(std::string_view& key) {
  const std::size_t hyphen = key.rfind('-');
  if (hyphen == std::string_view::npos) return 0;
  const std::uint64_t number = leading_number(key.substr(hyphen + 1)).value_or(0);
  key = key.substr(0, hyphen);
  return number;
}

std::string object_record_key(const Digest& digest) {
  return std::string(kObjectKeys).append(digest.view());
}

std::string tombstone_record_key(const Tombstone& tombstone) {
  const auto at = static_cast<std::uint64_t>(tombstone.at.time_since_epoch().count());
  return with_number(with_number(kTombstoneKeys, at), tombstone.object.id)
      .append(tombstone.object.digest.view());
}

}  // namespace

// --- BucketRecord

Result<BucketRecord> BucketRecord::read(const store::Backend& records) {
  VCP_TRY_ASSIGN(const auto bytes, records.get(Table::meta, kBucketKey));
  if (!bytes) return BucketRecord{};
  if (bytes->empty()) return damaged_bucket_record();
  return BucketRecord{.url = bytes->substr(1),
                      .is_moving = (bytes->front() & kMovingBit) != 0,
                      .has_rivals = (bytes->front() & kRivalsBit) != 0};
}

void BucketRecord::put(store::Batch& batch) const {
  const auto bits = static_cast<char>((is_moving ? kMovingBit : 0) | (has_rivals ? kRivalsBit : 0));
  batch.put(Table::meta, kBucketKey, std::string(1, bits).append(url));
}

// --- ContentObject

std::string ContentObject::keys_of(std::string_view mesh) {
  return std::string("content/").append(mesh).append("/");
}

std::string ContentObject::key(std::string_view mesh) const {
  return keys_of(mesh).append(digest.hex()).append("-").append(std::to_string(id));
}

std::optional<ContentObject> ContentObject::parse(std::string_view key, std::string_view mesh) {
  std::string_view rest = key.substr(std::min(key.size(), keys_of(mesh).size()));
  const std::uint64_t number = take_last_number(rest);
  const std::optional<Digest> named = Digest::parse(std::string("sha256:").append(rest));
  if (!named) return std::nullopt;
  const ContentObject object{.digest = *named, .id = number};
  return object.key(mesh) == key ? std::optional(object) : std::nullopt;
}

Result<std::optional<ContentObject>> ContentObject::read(const store::Backend& records,
                                                         const Digest& digest) {
  VCP_TRY_ASSIGN(const auto id, stored_number(records, object_record_key(digest)));
  if (!id) return std::nullopt;
  return ContentObject{.digest = digest, .id = *id};
}

Result<> ContentObject::for_each(const store::Backend& records,
                                 const std::function<void(const Digest&)>& visit) {
  return scan_below(records, kObjectKeys, [&visit](std::string_view rest) {
    Digest found;
    if (rest.size() != found.bytes.size()) return true;
    std::ranges::copy(rest, found.bytes.begin());
    visit(found);
    return true;
  });
}

void ContentObject::put(store::Batch& batch) const {
  batch.put(Table::meta, object_record_key(digest), with_number("", id));
}

void ContentObject::erase(store::Batch& batch) const {
  batch.erase(Table::meta, object_record_key(digest));
}

// --- Tombstone

Result<> Tombstone::for_each(const store::Backend& records,
                             const std::function<bool(const Tombstone&)>& visit) {
  return scan_below(records, kTombstoneKeys, [&visit](std::string_view rest) {
    Tombstone found;
    if (rest.size() != 2 * kNumberBytes + found.object.digest.bytes.size()) return true;
    found.at = Time(Duration(static_cast<Duration::rep>(read_u64(rest))));
    found.object.id = read_u64(rest.substr(kNumberBytes));
    std::ranges::copy(rest.substr(2 * kNumberBytes), found.object.digest.bytes.begin());
    return visit(found);
  });
}

void Tombstone::put(store::Batch& batch) const {
  batch.put(Table::meta, tombstone_record_key(*this), std::string_view());
}

void Tombstone::erase(store::Batch& batch) const {
  batch.erase(Table::meta, tombstone_record_key(*this));
}

// --- BucketClaim

std::string BucketClaim::mark_of(std::string_view mesh) { return std::string(kKeys).append(mesh); }

std::string BucketClaim::key(std::string_view mesh) const {
  return mark_of(mesh) + "-" + std::to_string(term) + "-" + std::to_string(generation);
}

std::optional<BucketClaim> BucketClaim::parse(std::string_view key, std::string_view mesh) {
  std::string_view rest = key;
  BucketClaim claim;
  claim.generation = take_last_number(rest);
  claim.term = take_last_number(rest);
  return claim.key(mesh) == key ? std::optional(claim) : std::nullopt;
}

Result<bool> BucketClaim::is_known(const store::Backend& records) const {
  VCP_TRY_ASSIGN(const auto last, stored_number(records, with_number(kTermKeys, term)));
  return last.has_value() && *last >= generation;
}

void BucketClaim::put(store::Batch& batch) const {
  batch.put(Table::meta, with_number(kTermKeys, term), with_number("", generation));
}

// --- Leaving the bucket

Result<> forget_bucket(store::Batch& batch, const store::Backend& records) {
  batch.erase(Table::meta, kBucketKey);
  VCP_TRY(erase_below(batch, records, kObjectKeys));
  return erase_below(batch, records, kTombstoneKeys);
}

Result<> forget_claims(store::Batch& batch, const store::Backend& records) {
  return erase_below(batch, records, kTermKeys);
}

}  // namespace vcp::server
