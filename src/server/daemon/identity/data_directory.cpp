// SPDX-License-Identifier: Apache-2.0
#include "data_directory.hpp"

#include <fcntl.h>

#include <system_error>
#include <utility>

#include "log_keys.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kLabelFile = "mesh";

Result<Label> read_label(const fs::path& directory) {
  const fs::path file = directory / kLabelFile;
  VCP_TRY_ASSIGN(const auto text, read_short_file(file));
  Result<Label> label = parse_label(text.value_or(""));
  if (label) return label;
  return fail(Code::corrupt,
              file.string() + ": " + label.error().message +
                  ". If the parts of this directory belong together, remove the file");
}

/// Labels a part of the data directory, unless `current` shows that it already has this label.
Result<> label_part(const fs::path& directory, const MeshId& mesh, MeshId& current) {
  if (current == mesh) return {};
  Result<> done = make_directory(directory);
  if (done) done = replace_file(directory / kLabelFile, to_text(Label{.mesh = mesh}));
  if (done) current = mesh;
  return done;
}

}  // namespace

Result<std::optional<std::string>> read_short_file(const fs::path& file) {
  constexpr std::size_t kMaxBytes = std::size_t{64} << 10;
  const Result<File> opened = File::open(file, O_RDONLY);
  if (!opened && opened.error().code == Code::not_found) return std::nullopt;
  VCP_TRY(opened);
  VCP_TRY_ASSIGN(std::string text, opened->read_at(0, kMaxBytes + 1));
  if (text.size() > kMaxBytes) return fail(Code::too_large, file.string() + " is too large");
  return text;
}

Result<> append_line(const fs::path& path, const std::string& line) {
  VCP_TRY_ASSIGN(const auto text, read_short_file(path));
  VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_APPEND | O_NOFOLLOW));
  const Result<> written = file.write(text.value_or("").ends_with('\n') ? line : '\n' + line);
  return written ? file.sync() : written;
}

Result<DataDirectory> DataDirectory::read(const fs::path& path) {
  DataDirectory found{.path = path};
  const Result<Label> own = read_label(path);
  const Result<Label> of_store = read_label(found.store());
  const Result<Label> of_content = read_label(found.content());
  for (const Result<Label>* read : {&own, &of_store, &of_content}) {
    if (!*read) return std::unexpected(read->error());
  }
  found.label = *own;
  found.store_mesh = of_store->mesh;
  found.content_mesh = of_content->mesh;
  VCP_TRY(found.read_keys());

  // Errors can be ignored: reading the labels has shown that these directories are accessible.
  std::error_code ignored;
  found.has_store = fs::exists(found.store() / "rocksdb", ignored);
  found.has_moved_store = fs::exists(found.store() / "rocksdb.moved", ignored);
  found.has_unfinished_store = fs::exists(found.new_store(), ignored);
  found.has_replica = fs::exists(found.replica(), ignored);
  found.has_content = fs::exists(found.content() / "unfinished", ignored);
  found.has_progress = fs::exists(found.progress(), ignored);
  return found;
}

const MeshId& DataDirectory::mesh() const {
  if (!label.mesh.empty()) return label.mesh;
  return content_mesh.empty() ? key_file.mesh : content_mesh;
}

bool DataDirectory::uses_database() const {
  if (label.place == StoreLocation::database) return true;
  return !has_store && (has_moved_store || (has_replica && !label.place));
}

bool DataDirectory::is_moving_in() const {
  return label.place == StoreLocation::database && has_store && !store_mesh.empty() &&
         store_mesh == mesh();
}

bool DataDirectory::is_moving_out() const {
  return label.place == StoreLocation::directory && !has_store && has_unfinished_store;
}

bool DataDirectory::belongs_to_a_mesh() const {
  // If the label has no mesh id yet, the replica is left over from an interrupted first start.
  return !mesh().empty() || has_content || has_progress || has_moved_store ||
         (has_replica && !label.place);
}

Result<> DataDirectory::set_label(const Label& next) {
  if (label == next) return {};
  Result<> written = replace_file(path / kLabelFile, to_text(next));
  if (written) label = next;
  return written;
}

Result<> DataDirectory::label_all(const MeshId& id, StoreLocation place) {
  Result<> done = set_label({.mesh = id, .place = place});
  if (done && place == StoreLocation::directory) done = label_part(store(), id, store_mesh);
  if (done) done = label_part(content(), id, content_mesh);
  if (!done || key_file.keys.empty() || key_file.mesh == id) return done;
  // The key file may be a read-only secret, or a link to one. The comment is optional.
  if (const Result<> added = append_line(keys(), key_file_comment(id)); !added) {
    spdlog::info("cannot add the mesh id to the key file: {}", added.error().message);
  }
  key_file.mesh = id;
  return {};
}

Result<> DataDirectory::read_keys() {
  VCP_TRY_ASSIGN(const auto text, read_short_file(keys()));
  Result<KeyFile> file = text ? parse_key_file(*text) : KeyFile();
  if (!file) return fail(Code::malformed, keys().string() + ": " + file.error().message);
  key_file = std::move(*file);
  return {};
}

Result<> DataDirectory::add_key(const std::string& name, Random& random) {
  std::string key_name = name.empty() ? random_log_name(random) : name;
  if (!key_file.keys.empty()) key_name = key_file.keys.front().verifier().name;
  VCP_TRY_ASSIGN(const auto key, log::SignerKey::generate(std::move(key_name), random));
  VCP_TRY_ASSIGN(const auto before, read_short_file(keys()));
  std::string text = before.value_or("");
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  const Result<> written = replace_file(keys(), text + key.to_string() + '\n');
  return written ? read_keys() : written;
}

}  // namespace vcp::daemon
