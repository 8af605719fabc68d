// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/installed_code.hpp"

#include <system_error>

#include "code_file.hpp"
#include "configuration.hpp"
#include "portable_compiler.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

std::vector<std::filesystem::path> installed_code_folders(const std::filesystem::path& configured) {
  std::vector<std::filesystem::path> folders;
  std::error_code error;
  // A relative path would make the working directory decide which code runs.
  if (configured.is_absolute() && std::filesystem::is_directory(configured, error)) {
    folders.push_back(configured);
  } else if (!configured.empty()) {
    spdlog::warn("not using the machine code in {}: that is not the absolute path of a folder",
                 configured.string());
  }
  const auto home = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (error) return folders;
  folders.push_back(home / kCodeFolderName);
  if (home.filename() != "bin") return folders;
  // Each of these Debian packages can be installed alone, so each has its own folder.
  for (const char* package : {"vcp", "vcp-node"}) {
    folders.push_back(home.parent_path() / "lib" / package / "machine-code");
  }
  return folders;
}

Result<std::filesystem::path> install_code(const CompilerProgram& compiler, std::string_view binary,
                                           const std::filesystem::path& folder) {
  // The imports are checked when the code is loaded, because they depend on the module's use.
  VCP_TRY(decode(binary, {.module_bytes = binary.size()}));
  VCP_TRY_ASSIGN(const std::string artifact, compile_portable(compiler, binary));
  const Digest module = sha256(binary);
  const std::string engine = engine_name(memory_layout(), InstructionSet::portable);
  std::filesystem::path path = code_file_path(folder, module);
  VCP_TRY(write_code_file(path, encode_code_file(module, engine, artifact)));
  return path;
}

Result<> copy_installed_code(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  if (!std::filesystem::exists(from, error)) return {};
  for (std::filesystem::directory_iterator next(from, error), end; !error && next != end;
       next.increment(error)) {
    const std::filesystem::path& path = next->path();
    if (path.extension() != kCodeFileExtension) continue;
    const auto bytes = read_code_file(path);
    if (!bytes) return fail(bytes.error().code, path.string() + ": " + bytes.error().message);
    VCP_TRY(write_code_file(to / path.filename(), *bytes));
  }
  if (error) return fail(Code::io, from.string() + ": " + error.message());
  return {};
}

}  // namespace vcp::wasm
