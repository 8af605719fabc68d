// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "formats.hpp"
#include "state/receipts/stored_log.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/tree.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::daemon {

/// The identity and history of a mesh, as read from its records.
struct StoredMesh {
  MeshId mesh;
  std::string log_name;  ///< empty in a backup, and in release 0.2.0 before the first receipt
  std::vector<server::EndedLog> ended_logs;
  log::Tree tree;
  std::uint64_t commit = 0;
  std::optional<Digest> authority = {};  ///< the fingerprint of its certificate authority

  /// Reads them from `records`. Nothing may be committed during the call.
  [[nodiscard]] static Result<StoredMesh> read(const store::Backend& records);

  static void put_mesh(store::Batch& batch, const MeshId& mesh);
  static void put_authority(store::Batch& batch, const Digest& fingerprint);

  [[nodiscard]] bool has_ended(std::string_view name) const;

  /// Returns the state to record for these records, replacing `before`. `name` is their log's name.
  [[nodiscard]] Progress progress(const std::string& name,
                                  const std::optional<Progress>& before) const;
};

/// Returns an id for records that have none. It is derived from their first receipt, if there is
/// one, so that every copy of a mesh from before the upgrade gets the same id.
[[nodiscard]] Result<MeshId> make_mesh_id(const store::Backend& records, const StoredMesh& stored,
                                          Random& random);

[[nodiscard]] Result<bool> refers_to_content(const store::Backend& records);

/// Returns the digests of all content that the records refer to.
[[nodiscard]] Result<std::vector<Digest>> contents_of(const store::Backend& records);

/// A discrepancy between the records and the state that a coordinator saw earlier.
struct Loss {
  std::string description;

  /// True if the records have different receipts at the same positions, not just fewer receipts.
  bool is_fork = false;
};

/// Compares the records, whose log is `log_name`, with the newest state that this coordinator has
/// seen. Returns nothing if they continue that state, or if they have since begun a new log.
[[nodiscard]] Result<std::optional<Loss>> find_loss(const store::Backend& records,
                                                    const StoredMesh& stored,
                                                    const std::string& log_name,
                                                    const Progress& seen);

}  // namespace vcp::daemon
