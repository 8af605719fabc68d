// SPDX-License-Identifier: Apache-2.0
#include "shared_dir.hpp"

#include "vcp/base/logging.hpp"
#include "vcp/base/system/trusted_folder.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

Result<SharedDir> open_shared_folders(const fs::path& given) {
  VCP_TRY_ASSIGN(const fs::path root, open_trusted_folder(given));
  SharedDir shared;
  VCP_TRY_ASSIGN(shared.downloads, open_trusted_folder(root / "downloads"));
  VCP_TRY_ASSIGN(shared.compiled, open_trusted_folder(root / "compiled"));
  return shared;
}

}  // namespace

Result<SharedDir> open_shared_dir(const fs::path& given) {
  Result<SharedDir> shared = open_shared_folders(given);
  if (shared) return shared;
  const Error& error = shared.error();
  if (error.code != Code::forbidden) return fail(error.code, "--shared-dir: " + error.message);
  spdlog::warn(
      "--shared-dir: {}, so they could make this node run their machine code; using a private "
      "cache instead",
      error.message);
  return SharedDir();
}

}  // namespace vcp::node
