// SPDX-License-Identifier: Apache-2.0
#include "authority_file.hpp"

#include <fmt/format.h>

#include <utility>

#include "daemon/identity/data_directory.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;

fs::path authority_path(const fs::path& data_dir) { return data_dir / "authority.key"; }

/// Returns no keys if the file does not exist.
Result<AuthorityKeys> read_authority_keys(const fs::path& data_dir) {
  const fs::path path = authority_path(data_dir);
  VCP_TRY_ASSIGN(const auto text, read_short_file(path));
  Result<AuthorityKeys> file = text ? parse_authority_keys(*text) : AuthorityKeys();
  if (file) return file;
  return fail(Code::malformed, fmt::format("{}: {}. Put a good copy there, or move it away",
                                           path.string(), file.error().message));
}

Result<> add_authority_key(const fs::path& data_dir, AuthorityKeys& file) {
  VCP_TRY_ASSIGN(TlsKey key, TlsKey::generate());
  file.keys.push_back(std::move(key));
  return replace_file(authority_path(data_dir), to_text(file));
}

std::unexpected<Error> wrong_authority(const fs::path& data_dir, const AuthorityKeys& file,
                                       const Digest& recorded) {
  const bool is_missing = file.keys.empty();
  return fail(
      Code::conflict,
      fmt::format(
          "the mesh's certificate authority is {0}, but {1} {2}. Copy authority.key from another "
          "coordinator of this mesh, or from where you keep it; backups do not contain it. If it "
          "is lost, {3}run `vcpd --data-dir {4} --replace-authority {0}`, and give the new "
          "fingerprint to every node and client",
          recorded.to_string(), authority_path(data_dir).string(),
          is_missing ? "is missing" : "holds the key of " + file.current().fingerprint.to_string(),
          is_missing ? "" : "move that file away, ", data_dir.string()));
}

}  // namespace

Result<AuthorityKeys> open_authority(const fs::path& data_dir,
                                     const std::optional<Digest>& recorded, const MeshId& mesh) {
  const fs::path path = authority_path(data_dir);
  VCP_TRY_ASSIGN(AuthorityKeys file, read_authority_keys(data_dir));
  if (!mesh.empty() && !file.mesh.empty() && file.mesh != mesh) {
    return fail(Code::conflict,
                fmt::format("{} belongs to the mesh {}, but this is the mesh {}. Put this mesh's "
                            "authority.key there, or move the file away if it has none",
                            path.string(), file.mesh, mesh));
  }
  if (recorded && (file.keys.empty() || !file.continues(*recorded))) {
    return wrong_authority(data_dir, file, *recorded);
  }
  if (file.keys.empty()) {
    VCP_TRY(add_authority_key(data_dir, file));
    spdlog::info("made a certificate authority; keep a copy of {}, which backups do not contain",
                 path.string());
  }
  // The file may be a read-only secret, or a link to one. The label is optional.
  if (file.mesh.empty() && !mesh.empty() && append_line(path, key_file_comment(mesh))) {
    file.mesh = mesh;
  }
  return file;
}

Result<Digest> replace_authority(const fs::path& data_dir, const Digest& old) {
  VCP_TRY_ASSIGN(AuthorityKeys file, read_authority_keys(data_dir));
  if (file.keys.empty()) {
    VCP_TRY_ASSIGN(const DataDirectory directory, DataDirectory::read(data_dir));
    if (!directory.has_store && !directory.belongs_to_a_mesh()) {
      return fail(Code::not_found, "there is no mesh in " + data_dir.string());
    }
  } else if (file.current().fingerprint != old) {
    return fail(Code::conflict,
                fmt::format("the authority in {} is {}, not {}", authority_path(data_dir).string(),
                            file.current().fingerprint.to_string(), old.to_string()));
  } else if (file.keys.size() == AuthorityKeys::kMaxKeys) {
    return fail(Code::conflict, "the last rotation is not finished: first run --retire-authority " +
                                    file.keys.front().fingerprint.to_string());
  }
  file.replaced.push_back(old);
  VCP_TRY(add_authority_key(data_dir, file));
  return file.current().fingerprint;
}

Result<Digest> retire_authority(const fs::path& data_dir, const Digest& old) {
  const fs::path path = authority_path(data_dir);
  VCP_TRY_ASSIGN(AuthorityKeys file, read_authority_keys(data_dir));
  if (!file.keys.empty() && file.current().fingerprint == old) {
    return fail(Code::conflict, old.to_string() +
                                    " is the current authority; only one that --replace-authority "
                                    "has replaced can be retired");
  }
  if (file.keys.empty() || file.keys.front().fingerprint != old) {
    return fail(Code::not_found, path.string() + " does not hold the key of " + old.to_string());
  }
  file.keys.erase(file.keys.begin());
  VCP_TRY(replace_file(path, to_text(file)));
  return file.current().fingerprint;
}

}  // namespace vcp::daemon
