// SPDX-License-Identifier: Apache-2.0
#include "shared_dir.hpp"

#include "vcp/base/system/trusted_folder.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

Result<fs::path> open_shared_folder(const fs::path& path) {
  Result<fs::path> folder = open_trusted_folder(path);
  if (folder) return folder;
  const Error& error = folder.error();
  const char* const danger =
      error.code == Code::forbidden ? ", so they could make this node run their machine code" : "";
  return fail(error.code, "--shared-dir: " + error.message + danger);
}

}  // namespace

Result<SharedDir> open_shared_dir(const fs::path& given) {
  VCP_TRY_ASSIGN(const fs::path root, open_shared_folder(given));
  SharedDir shared;
  VCP_TRY_ASSIGN(shared.downloads, open_shared_folder(root / "downloads"));
  VCP_TRY_ASSIGN(shared.compiled, open_shared_folder(root / "compiled"));
  return shared;
}

}  // namespace vcp::node
