// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "data_directory.hpp"
#include "formats.hpp"
#include "records/bucket.hpp"
#include "stored_mesh.hpp"
#include "vcp/base/result.hpp"

/// The rules that decide whether a data directory and a store belong to the same mesh. Each fails
/// with `conflict` and a message that names the likely remedy. None of them touches the disk.
namespace vcp::daemon {

/// Checks that the directory, its content and its keys are not labelled with different meshes.
[[nodiscard]] Result<> check_parts(const DataDirectory& directory);

/// Checks the directory before its local store is opened or created.
[[nodiscard]] Result<> check_local_store(const DataDirectory& directory, bool accept_data_loss);

/// Checks the directory against a database before the database is opened.
[[nodiscard]] Result<> check_database(const DataDirectory& directory, const SharedNote& note,
                                      bool is_empty);

/// Checks that the directory has at least one of the keys that sign the database's log.
[[nodiscard]] Result<> check_keys(const DataDirectory& directory, const SharedNote& note);

/// Checks the directory, which last saw the mesh at `seen`, against the records themselves.
[[nodiscard]] Result<> check_records(const DataDirectory& directory, const StoredMesh& stored,
                                     const std::optional<Progress>& seen);

/// Checks that the setting `content` names the bucket of the records, if they have one.
[[nodiscard]] Result<> check_bucket_url(const DataDirectory& directory,
                                        const server::BucketRecord& bucket,
                                        const std::string& setting);

/// Also checks that all content is where the setting says. `must_move` is true if it names a bucket
/// for the first time, and the records refer to content.
[[nodiscard]] Result<> check_bucket(const DataDirectory& directory,
                                    const server::BucketRecord& bucket, const std::string& setting,
                                    bool must_move);

/// Returns the error for a database whose mesh was moved out, or only partly moved in.
[[nodiscard]] std::unexpected<Error> incomplete_mesh(const DataDirectory& directory);

/// Returns the error for a local store that is behind the replica in the same directory.
[[nodiscard]] std::unexpected<Error> stale_store(const DataDirectory& directory);

/// Returns the error for a content directory with none of the files that the records refer to.
[[nodiscard]] std::unexpected<Error> wrong_content(const DataDirectory& directory);

}  // namespace vcp::daemon
