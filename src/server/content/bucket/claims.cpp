// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <algorithm>

#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// A prefix normally has two. They pile up if the keys do not allow deleting.
constexpr std::size_t kMaxListedClaims = 100'000;

Result<> put_empty_object(Bucket& bucket, const std::string& key) {
  const auto nothing = [](std::uint64_t, std::span<char>) { return Result<std::size_t>(0); };
  return bucket.put(key, {.size = 0, .read = nothing});
}

}  // namespace

Result<Claims> Claims::read(const BucketContents& contents) {
  Claims found;
  const std::string mark = BucketClaim::mark_of(contents.mesh());
  const auto add = [&](const Bucket::Object& object) -> Result<> {
    if (found.own.size() + found.rivals.size() == kMaxListedClaims) {
      return fail(Code::conflict, contents.name() + " has too many objects in claims/");
    }
    if (const std::optional<BucketClaim> claim = BucketClaim::parse(object.key, contents.mesh())) {
      VCP_TRY_ASSIGN(const bool is_own, claim->is_known(contents.records()));
      (is_own ? found.own : found.rivals).push_back(*claim);
    } else if (object.key == mark) {
      found.has_mark = true;
    } else if (object.key.size() == mark.size()) {
      found.other_mesh = plain_text(object.key.substr(BucketClaim::kKeys.size()));
    }
    return {};
  };
  VCP_TRY(contents.bucket().list(BucketClaim::kKeys, add));
  return found;
}

Result<> Claims::check_mark(const BucketContents& contents) const {
  if (has_mark) return {};
  return fail(Code::conflict, contents.name() +
                                  " does not hold this mesh's content: it lacks the empty object " +
                                  BucketClaim::mark_of(contents.mesh()) +
                                  ". Check AWS_ENDPOINT_URL. If only that object was deleted, "
                                  "create it again");
}

Result<> Claims::admit(const BucketContents& contents, const BucketRecord& record) const {
  const bool is_first_use = record.url.empty();
  if (!is_first_use) VCP_TRY(check_mark(contents));
  if (!has_mark && !other_mesh.empty()) {
    return fail(Code::conflict, contents.name() + " belongs to another mesh, " + other_mesh +
                                    ". Give each mesh a prefix of its own");
  }
  if (rivals.empty() || record.has_rivals) return {};
  return fail(Code::conflict,
              contents.name() +
                  " is used by a newer copy of this mesh's store, so this one was restored or "
                  "copied, and could delete the other's content. " +
                  (is_first_use ? "Name another prefix. "
                                : "To keep both, run this one once with --move-out. ") +
                  advice(contents));
}

Result<> Claims::replace_with(const BucketContents& contents, const BucketClaim& claim) const {
  Bucket& bucket = contents.bucket();
  if (std::ranges::find(own, claim) == own.end()) {
    VCP_TRY(put_empty_object(bucket, claim.key(contents.mesh())));
  }
  for (const BucketClaim& older : own) {
    if (older != claim) VCP_TRY(bucket.remove(older.key(contents.mesh())));
  }
  return {};
}

std::string Claims::advice(const BucketContents& contents) const {
  return "If the other store is gone for good, delete the object " + contents.name() + "/" +
         rivals.front().key(contents.mesh());
}

Result<> put_mark(const BucketContents& contents) {
  return put_empty_object(contents.bucket(), BucketClaim::mark_of(contents.mesh()));
}

}  // namespace vcp::server
