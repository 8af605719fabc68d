// SPDX-License-Identifier: Apache-2.0
#include "object_store.hpp"

#include <algorithm>

#include "records/bucket.hpp"
#include "records/records.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {
namespace {

using server::ContentObject;

/// The last late request must arrive before the run looks for its end.
constexpr std::uint64_t kLatestRequestMs = 14'000;

std::unexpected<Error> bucket_is_silent() { return fail(Code::unavailable, "no answer in time"); }

}  // namespace

ObjectStore::ObjectStore(Schedule& schedule, Random& random, Promises& promises)
    : schedule_(schedule), random_(random), promises_(promises) {
  objects_.emplace(server::BucketClaim::mark_of(kMesh), "");
  plan_fault();
}

// --- Faults

void ObjectStore::plan_fault() {
  schedule_.after(Duration(random_.below(30'000)), [this] {
    if (is_calm_) return;
    plan_fault();
    const Time until = schedule_.steady() + Duration(random_.below(5'000));
    const std::uint64_t kind = random_.below(3);
    if (kind == 0) away_until_ = until;
    if (kind == 1) full_until_ = until;
    if (kind != 2 || std::exchange(has_rival_, true)) return;
    // A copy of the store claims the bucket, until the operator deletes its claim.
    const std::string key = server::BucketClaim{.term = 1, .generation = 1}.key(kMesh);
    objects_.emplace(key, "");
    schedule_.at(until, [this, key] {
      objects_.erase(key);
      has_rival_ = false;
    });
  });
}

Result<> ObjectStore::connect() {
  if (schedule_.steady() >= away_until_) return {};
  promises_.reach(Path::bucket_away);
  return bucket_is_silent();
}

Result<> ObjectStore::change(const std::function<void()>& effect, Path if_late) {
  if (is_calm_ || random_.below(12) != 0) {
    effect();
    return {};
  }
  promises_.reach(if_late);
  schedule_.after(Duration(random_.below(kLatestRequestMs)), effect);
  return bucket_is_silent();
}

// --- Requests

Result<> ObjectStore::put(std::string_view key, const ByteSource& bytes) {
  VCP_TRY(connect());
  if (schedule_.steady() < full_until_) {
    promises_.reach(Path::bucket_full);
    return fail(Code::no_space, "the bucket is full");
  }
  std::string whole(bytes.size, '\0');
  for (std::size_t done = 0; done < whole.size();) {
    VCP_TRY_ASSIGN(const std::size_t part, bytes.read(done, std::span(whole).subspan(done)));
    done += part;
  }
  return change([this, key = std::string(key), whole] { objects_[key] = whole; },
                Path::object_stored_late);
}

Result<> ObjectStore::get(std::string_view key, const Sink& sink) {
  VCP_TRY(connect());
  const auto found = objects_.find(key);
  if (found == objects_.end()) return fail(Code::not_found, "no such object");
  return sink(found->second);
}

Result<> ObjectStore::remove(std::string_view key) {
  VCP_TRY(connect());
  if (ContentObject::parse(key, kMesh)) {
    promises_.require(buried_.contains(std::string(key)),
                      "an object is deleted without a tombstone");
    promises_.require(!has_rival_, "an object is deleted although a copy of the store may need it");
    promises_.reach(Path::object_deleted);
  }
  return change([this, key = std::string(key)] { erase(key); }, Path::object_deleted_late);
}

void ObjectStore::erase(const std::string& key) {
  const bool is_needed =
      std::ranges::any_of(recorded_, [&key](const auto& entry) { return entry.second == key; });
  promises_.require(!is_needed, "a deletion hits content that the records refer to");
  objects_.erase(key);
}

Result<> ObjectStore::list(std::string_view start, const Visit& visit) {
  VCP_TRY(connect());
  for (const auto& [key, bytes] : objects_) {
    if (key.starts_with(start)) VCP_TRY(visit({.key = key, .size = bytes.size()}));
  }
  return {};
}

// --- Promises

void ObjectStore::stored(const store::Batch& batch, const Durable& durable) {
  const auto bury = [this](const server::Tombstone& tombstone) {
    buried_.insert(tombstone.object.key(kMesh));
    return true;
  };
  promises_.require(server::Tombstone::for_each(durable.records, bury).has_value(),
                    "the tombstones cannot be read");
  batch.for_each([&](const store::Batch::Write& write) {
    Digest digest;
    if (write.table != store::Table::content || write.key.size() != digest.bytes.size()) return;
    // The submitters' modules are only records, of size 0, and are never uploaded.
    const std::optional<std::string> record = durable.records.get(write.table, write.key).value();
    if (record && server::decode_content(*record).value().size == 0) return;
    std::ranges::copy(write.key, digest.bytes.begin());
    const std::optional<ContentObject> object =
        ContentObject::read(durable.records, digest).value();
    promises_.require(record.has_value() == object.has_value(),
                      "content and its object are not recorded together");
    recorded_.erase(digest);
    if (!object) return;
    recorded_.emplace(digest, object->key(kMesh));
    promises_.require(sha256(read(digest).value_or("")) == digest,
                      "content was acknowledged before it was in the bucket");
  });
  for (const auto& [digest, key] : recorded_) {
    promises_.require(!buried_.contains(key), "an object has both a record and a tombstone");
  }
}

Result<std::string> ObjectStore::read(const Digest& digest) const {
  const auto recorded = recorded_.find(digest);
  const auto holds_it = [&](const auto& entry) {
    if (recorded != recorded_.end()) return entry.first == recorded->second;
    // One batch may both name content and release it. Its tombstone must come later.
    return !buried_.contains(entry.first) && entry.first.contains(digest.hex());
  };
  const auto found = std::ranges::find_if(objects_, holds_it);
  if (found == objects_.end()) return fail(Code::not_found, "no such content");
  return found->second;
}

std::size_t ObjectStore::orphans() const {
  return static_cast<std::size_t>(std::ranges::count_if(objects_, [this](const auto& entry) {
    const std::optional<ContentObject> object = ContentObject::parse(entry.first, kMesh);
    if (!object || buried_.contains(entry.first)) return false;
    const auto key = recorded_.find(object->digest);
    return key == recorded_.end() || key->second != entry.first;
  }));
}

}  // namespace vcp::sim
