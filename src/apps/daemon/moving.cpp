// SPDX-License-Identifier: Apache-2.0
#include "moving.hpp"

#include <fcntl.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "vcp/base/file.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/store/committer.hpp"
#include "vcp/store/content.hpp"
#include "vcp/store/rocksdb.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;
using store::SharedStore;

/// The database, once no coordinator leads, and a copy of its records that is as the database says.
struct Opened {
  std::unique_ptr<SharedStore> shared;
  std::unique_ptr<SharedStore::Lead> lead;  // goes first
};

Result<Opened> open_database(const fs::path& data_dir, const std::string& database,
                             Random& random) {
  const fs::path replica = data_dir / "replica";
  if (const Result<> removed = remove_path(replica); !removed) {
    return std::unexpected(removed.error());
  }
  auto shared = SharedStore::open({.database = database,
                                   .directory = replica,
                                   .check_note = [](std::string_view) { return Result<>(); }},
                                  random);
  if (!shared) return std::unexpected(shared.error());
  spdlog::info("waiting until no coordinator leads");
  auto lead = (*shared)->stand_by("nowhere: the mesh is being moved", {});
  if (!lead) return std::unexpected(lead.error());
  return Opened{.shared = std::move(*shared), .lead = std::move(*lead)};
}

/// The contents that the records refer to.
Result<std::vector<Digest>> contents_of(const store::Backend& records) {
  std::vector<Digest> all;
  const Result<> listed = records.scan(store::Table::content, "", "", store::Order::ascending,
                                       [&all](std::string_view key, std::string_view) {
                                         Digest digest;
                                         if (key.size() != digest.bytes.size()) return true;
                                         std::ranges::copy(key, digest.bytes.begin());
                                         all.push_back(digest);
                                         return true;
                                       });
  if (!listed) return std::unexpected(listed.error());
  return all;
}

Result<> send_contents(const store::Backend& records, const store::ContentStore& files,
                       store::ContentOrigin& to) {
  const auto contents = contents_of(records);
  if (!contents) return std::unexpected(contents.error());
  for (const Digest& digest : *contents) {
    const Result<File> file = File::open(files.path(digest), O_RDONLY);
    if (!file) return std::unexpected(file.error());
    if (Result<> sent = to.put(digest, *file); !sent) return sent;
  }
  return {};
}

/// The digest of the copy, if it is that of the original.
Result<Digest> compare(const store::Backend& original, const store::Backend& copy) {
  const Result<Digest> wanted = store::digest_of(original);
  const Result<Digest> found = store::digest_of(copy);
  if (!wanted) return wanted;
  if (found && *found != *wanted) {
    return fail(Code::corrupt, "the copy has the digest " + found->to_string() +
                                   ", and the original " + wanted->to_string());
  }
  return found;
}

}  // namespace

Result<Digest> move_in(const fs::path& data_dir, const std::string& database) {
  SystemRandom random;
  if (!fs::exists(data_dir / "store" / "rocksdb")) {
    return fail(Code::not_found, "there is no mesh in " + data_dir.string());
  }
  const auto original = store::open_rocksdb(data_dir / "store");
  if (!original) return std::unexpected(original.error());
  const auto files = store::ContentStore::open(data_dir / "content", random);
  if (!files) return std::unexpected(files.error());
  {
    const Result<Opened> to = open_database(data_dir, database, random);
    if (!to) return std::unexpected(to.error());
    const Result<std::uint64_t> last = store::last_commit(to->lead->records());
    if (!last) return std::unexpected(last.error());
    if (*last > 0) return fail(Code::conflict, "there is a mesh in the database already");
    Result<> done = to->lead->set_whole(false);
    if (done) done = send_contents(**original, *files, to->lead->contents());
    if (done) done = store::copy_records(**original, to->lead->records());
    if (done) done = to->lead->set_whole(true);
    if (!done) return std::unexpected(done.error());
  }
  const Result<Opened> copy = open_database(data_dir, database, random);
  if (!copy) return std::unexpected(copy.error());
  Result<Digest> same = compare(**original, copy->lead->records());
  const Result<> settled =
      same ? rename_durably(data_dir / "store" / "rocksdb", data_dir / "store" / "rocksdb.moved")
           : copy->lead->set_whole(false);
  if (!settled) return std::unexpected(settled.error());
  return same;
}

Result<Digest> move_out(const fs::path& data_dir, const std::string& database) {
  SystemRandom random;
  const fs::path store = data_dir / "store";
  const fs::path unfinished = data_dir / "store.new";
  if (fs::exists(store / "rocksdb")) {
    return fail(Code::conflict, "there is a mesh in " + data_dir.string() + " already");
  }
  if (const Result<> removed = remove_path(unfinished); !removed) {
    return std::unexpected(removed.error());
  }
  const Result<Opened> from = open_database(data_dir, database, random);
  if (!from) return std::unexpected(from.error());
  const store::Backend& original = from->lead->records();
  const auto files =
      store::ContentStore::open(data_dir / "content", random, &from->lead->contents());
  if (!files) return std::unexpected(files.error());
  const auto contents = contents_of(original);
  if (!contents) return std::unexpected(contents.error());
  for (const Digest& digest : *contents) {
    const Result<std::uint64_t> fetched = files->size(digest);
    if (!fetched) return std::unexpected(fetched.error());
  }
  {
    const auto copy = store::open_rocksdb(unfinished);
    if (!copy) return std::unexpected(copy.error());
    if (const Result<> copied = store::copy_records(original, **copy); !copied) {
      return std::unexpected(copied.error());
    }
  }
  Result<Digest> same = [&]() -> Result<Digest> {
    const auto copy = store::open_rocksdb(unfinished);
    return copy ? compare(original, **copy) : std::unexpected(copy.error());
  }();
  if (!same) return same;
  // First the database: there must never be two meshes that go on.
  Result<> done = from->lead->set_whole(false);
  if (done && fs::exists(store)) done = rename_durably(store, data_dir / "store.moved");
  if (done) done = rename_durably(unfinished, store);
  if (!done) return std::unexpected(done.error());
  return same;
}

}  // namespace vcp::daemon
