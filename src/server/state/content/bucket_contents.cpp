// SPDX-License-Identifier: Apache-2.0
#include "bucket_contents.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Words a failure for clients. A refusal by the bucket must not look like a refusal of their
/// token.
std::unexpected<Error> bucket_problem(const std::string& cause, Code code = Code::unavailable) {
  return fail(code, "the bucket for content cannot be used: " + cause);
}

/// Reads no more than the first part of the object.
bool is_readable(Bucket& bucket, const std::string& key) {
  bool has_begun = false;
  const Result<> read = bucket.get(key, [&has_begun](std::string_view) -> Result<> {
    has_begun = true;
    return fail(Code::invalid, "the rest is not needed");
  });
  return read || has_begun;
}

/// Returns whether a failed read of `key` says nothing about the rest of the bucket. An object can
/// have rights or an encryption key of its own, so a refusal is compared with reads of other
/// content. Otherwise, a mistaken policy would lead to backups without any content.
bool concerns_one_object(const Error& error, const std::string& key, Bucket& bucket,
                         const std::string& mesh) {
  if (error.code != Code::forbidden) return error.code == Code::corrupt;
  constexpr std::size_t kSamples = 20;
  std::vector<std::string> others;
  const Result<> listed =
      bucket.list(ContentObject::keys_of(mesh), [&](const Bucket::Object& object) -> Result<> {
        if (others.size() == kSamples) return fail(Code::invalid, "the rest is not needed");
        if (object.key != key) others.push_back(object.key);
        return {};
      });
  if (listed && others.empty()) others.push_back(BucketClaim::mark_of(mesh));
  return std::ranges::any_of(others,
                             [&](const std::string& other) { return is_readable(bucket, other); });
}

}  // namespace

BucketContents::BucketContents(Bucket& bucket, const store::Backend& records, std::string mesh,
                               Random& random)
    : bucket_(bucket),
      records_(records),
      mesh_(std::move(mesh)),
      random_(random),
      outage_(bucket_problem(bucket.name() + " has not answered yet").error()) {}

// --- Transfers

Result<> BucketContents::put(const Digest& digest, const File& file) {
  VCP_TRY(works());
  VCP_TRY_ASSIGN(const ContentObject object, begin_upload(digest));
  return end_upload(object, upload(object, file));
}

Result<ContentObject> BucketContents::begin_upload(const Digest& digest) {
  const MutexLock lock(mutex_);
  VCP_TRY_ASSIGN(const auto known, look_up(digest));
  if (known) return *known;
  const ContentObject object{.digest = digest, .id = random_.next()};
  uploading_.insert(object.id);
  return object;
}

/// A failed upload may still arrive. The keeper finds its object when it lists the bucket.
Result<> BucketContents::end_upload(const ContentObject& object, const Result<>& sent) {
  const MutexLock lock(mutex_);
  const bool is_new = uploading_.erase(object.id) > 0;
  if (!is_new || !sent) return sent;
  VCP_TRY_ASSIGN(const auto faster, look_up(object.digest));
  if (faster) {
    unused_.push_back(object);
  } else {
    held_.emplace(object.digest, Held{.id = object.id});
  }
  return {};
}

Result<> BucketContents::upload(const ContentObject& object, const File& file) {
  VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
  const auto read = [&](std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
    out = out.first(std::min<std::uint64_t>(out.size(), size - offset));
    VCP_TRY(file.read_at(offset, out));
    return out.size();
  };
  Result<> sent = bucket_.put(object.key(mesh_), {.size = size, .read = read});
  if (sent) {
    if (refuses_uploads_.exchange(false)) spdlog::info("{} accepts uploads again", name());
    return {};
  }
  const Error& error = sent.error();
  if (error.code == Code::unavailable) {
    note_check(sent);
  } else if (!refuses_uploads_.exchange(true)) {
    spdlog::warn("content cannot be stored, so uploads are refused: {}", error.message);
  }
  return bucket_problem(error.message,
                        error.code == Code::no_space ? Code::no_space : Code::unavailable);
}

Result<> BucketContents::get(const Digest& digest, const Sink& sink) {
  VCP_TRY_ASSIGN(const auto object, find(digest));
  if (!object) return fail(Code::not_found, "there is no content " + digest.to_string());
  VCP_TRY(works());
  Result<> taken;
  Result<> got =
      bucket_.get(object->key(mesh_), [&](std::string_view part) { return taken = sink(part); });
  if (got || !taken) return got;
  if (got.error().code == Code::not_found) {
    spdlog::error("{} has lost the object {}", name(), object->key(mesh_));
    return got;
  }
  if (concerns_one_object(got.error(), object->key(mesh_), bucket_, mesh_)) {
    return fail(Code::corrupt, got.error().message);
  }
  note_check(got);
  return bucket_problem(got.error().message);
}

Result<std::optional<std::string>> BucketContents::signed_url(const Digest& digest,
                                                              std::chrono::seconds lifetime) const {
  VCP_TRY_ASSIGN(const auto object, find(digest));
  if (!object || !works()) return std::nullopt;
  Result<std::string> url = bucket_.signed_url(object->key(mesh_), lifetime);
  if (!url) return bucket_problem(url.error().message);
  return std::move(*url);
}

// --- Objects

Result<std::optional<ContentObject>> BucketContents::find(const Digest& digest) const {
  const MutexLock lock(mutex_);
  return look_up(digest);
}

Result<std::optional<ContentObject>> BucketContents::look_up(const Digest& digest) const {
  const auto held = held_.find(digest);
  if (held == held_.end()) return ContentObject::read(records_, digest);
  return ContentObject{.digest = digest, .id = held->second.id};
}

Result<> BucketContents::for_each(const std::function<void(const Digest&)>& visit) {
  std::unordered_set<Digest> held;
  {
    const MutexLock lock(mutex_);
    for (const auto& entry : held_) held.insert(entry.first);
  }
  for (const Digest& digest : held) visit(digest);
  return ContentObject::for_each(records_, [&](const Digest& digest) {
    if (!held.contains(digest)) visit(digest);
  });
}

Result<> BucketContents::remove(const Digest& digest) {
  const MutexLock lock(mutex_);
  if (const auto held = held_.extract(digest)) {
    unused_.push_back({.digest = digest, .id = held.mapped().id});
  }
  return {};
}

void BucketContents::record(store::Batch& batch, std::uint64_t commit, const Digest& digest) {
  const MutexLock lock(mutex_);
  const auto held = held_.find(digest);
  if (held == held_.end() || held->second.recorded_by) return;
  ContentObject{.digest = digest, .id = held->second.id}.put(batch);
  held->second.recorded_by = commit;
  has_news_ = true;
}

void BucketContents::erase_record(store::Batch& batch, const Digest& digest) {
  const MutexLock lock(mutex_);
  const std::optional<ContentObject> object = look_up(digest).value_or(std::nullopt);
  if (!object) return;  // A record that cannot be read stays, and so does its object.
  held_.insert_or_assign(digest, Held{.id = object->id});
  object->erase(batch);
}

void BucketContents::forget(std::uint64_t commit) {
  const MutexLock lock(mutex_);
  std::erase_if(held_, [commit](const auto& entry) {
    return entry.second.recorded_by && *entry.second.recorded_by <= commit;
  });
}

bool BucketContents::take_news() {
  const MutexLock lock(mutex_);
  return std::exchange(has_news_, false);
}

std::vector<ContentObject> BucketContents::take_unused() {
  const MutexLock lock(mutex_);
  return std::exchange(unused_, {});
}

Result<> BucketContents::note_if_unused(const ContentObject& object) {
  const MutexLock lock(mutex_);
  VCP_TRY_ASSIGN(const auto used, look_up(object.digest));
  if (used != object && !uploading_.contains(object.id)) unused_.push_back(object);
  return {};
}

// --- Outages

void BucketContents::note_check(const Result<>& outcome) {
  const MutexLock lock(outage_mutex_);
  if (outcome) {
    outage_.reset();
    if (std::exchange(logged_cause_, std::nullopt)) spdlog::info("{} works again", name());
    return;
  }
  outage_ = bucket_problem(outcome.error().message).error();
  if (std::exchange(logged_cause_, outcome.error().code) != outcome.error().code) {
    spdlog::warn("{}", outage_->message);
  }
}

Result<> BucketContents::works() const {
  const MutexLock lock(outage_mutex_);
  if (outage_) return std::unexpected(*outage_);
  return {};
}

}  // namespace vcp::server
