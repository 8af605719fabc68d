// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "daemon/identity/formats.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// The parts of a mesh that a data directory holds, and the mesh that each of them names.
struct DataDirectory {
  std::filesystem::path path;
  Label label = {};
  MeshId store_mesh = {};
  MeshId content_mesh = {};
  KeyFile key_file = {};  ///< without keys if there is no such file
  bool has_store = false;
  bool has_moved_store = false;       ///< the original that --move-in leaves behind
  bool has_unfinished_store = false;  ///< the copy that --move-out is making
  bool has_replica = false;
  bool has_content = false;  ///< true as soon as a coordinator has served from this directory
  bool has_progress = false;

  /// Changes nothing. A directory that does not exist has no parts.
  [[nodiscard]] static Result<DataDirectory> read(const std::filesystem::path& path);

  [[nodiscard]] std::filesystem::path store() const { return path / "store"; }
  [[nodiscard]] std::filesystem::path new_store() const { return path / "store.new"; }
  [[nodiscard]] std::filesystem::path content() const { return path / "content"; }
  [[nodiscard]] std::filesystem::path replica() const { return path / "replica"; }
  [[nodiscard]] std::filesystem::path keys() const { return path / "log.key"; }
  [[nodiscard]] std::filesystem::path progress() const { return path / "checkpoint"; }

  /// The mesh that the directory, its content or its keys name.
  [[nodiscard]] const MeshId& mesh() const;

  /// Whether the records are in a database. For release 0.2.0, the files that are here show it.
  [[nodiscard]] bool uses_database() const;

  /// Whether --move-in has handed the mesh to the database, but not yet retired the store.
  [[nodiscard]] bool is_moving_in() const;

  /// Whether --move-out has made its copy, but not yet put that in place.
  [[nodiscard]] bool is_moving_out() const;

  /// Whether anything here shows that a mesh exists, which must not be begun a second time.
  [[nodiscard]] bool belongs_to_a_mesh() const;

  /// Writes the directory's own label, if it has changed.
  [[nodiscard]] Result<> set_label(const Label& next);

  /// Makes every part name the mesh.
  [[nodiscard]] Result<> label_all(const MeshId& id, Place place);

  /// Reads the key file again, which the operator may have replaced.
  [[nodiscard]] Result<> read_keys();

  /// Adds a key with the name of the others. The first gets `name`, or a random one if it is empty.
  [[nodiscard]] Result<> add_key(const std::string& name, Random& random);
};

/// Reads a short file. Returns nothing if it does not exist.
[[nodiscard]] Result<std::optional<std::string>> read_short_file(const std::filesystem::path& file);

}  // namespace vcp::daemon
