// SPDX-License-Identifier: Apache-2.0
#include "node_programs.hpp"

#include <fcntl.h>

#include <optional>
#include <system_error>

#include "embedded_scripts.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/trusted_installation.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

#if defined(__x86_64__)
constexpr std::string_view kOwnArchitecture = "amd64";
#elif defined(__aarch64__)
constexpr std::string_view kOwnArchitecture = "arm64";
#else
constexpr std::string_view kOwnArchitecture;
#endif

constexpr std::size_t kHashedAtOnce = 1 << 20;

std::optional<std::filesystem::path> find_program(const std::filesystem::path& folder,
                                                  std::string_view architecture) {
  std::vector<std::string> names{"vcp-node-linux-" + std::string(architecture)};
  if (architecture == kOwnArchitecture) names.emplace_back("vcp-node");
  for (const std::string& name : names) {
    std::error_code ignored;
    if (std::filesystem::is_regular_file(folder / name, ignored)) return folder / name;
  }
  return std::nullopt;
}

std::optional<std::filesystem::path> find_code_archive(const std::filesystem::path& folder,
                                                       std::string_view architecture) {
  const std::string name = "vcp-machine-code-" + std::string(architecture) + ".tar.gz";
  std::vector places{folder};
  if (folder.filename() == "bin") places.push_back(folder.parent_path() / "lib/vcpd");
  for (const std::filesystem::path& place : places) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(place / name, ignored)) continue;
    const auto trusted = find_installed_folder(place);
    if (trusted) return *trusted / name;
    spdlog::warn("not offering {}: {}", name, trusted.error().message);
  }
  return std::nullopt;
}

Result<NodeProgram> open_program(const std::filesystem::path& path, std::string_view architecture) {
  VCP_TRY_ASSIGN(File file, File::open(path, O_RDONLY));
  Sha256 hash;
  std::uint64_t size = 0;
  while (true) {
    VCP_TRY_ASSIGN(const std::string part, file.read_at(size, kHashedAtOnce));
    if (part.empty()) break;
    hash.update(part);
    size += part.size();
  }
  return NodeProgram{.architecture = architecture,
                     .sha256 = hash.finish(),
                     .size = size,
                     .file = std::make_shared<const File>(std::move(file))};
}

/// Completes the script's assignments to the variables whose names start with `prefix`.
void fill_in_hashes(std::string& script, std::string_view prefix,
                    const std::vector<NodeProgram>& programs) {
  for (const NodeProgram& program : programs) {
    const std::string assignment = fmt::format("\n{}_{}=", prefix, program.architecture);
    const std::size_t at = script.find(assignment);
    VCP_CHECK(at != std::string::npos);
    script.insert(at + assignment.size(), program.sha256.hex());
  }
}

}  // namespace

Result<NodePrograms::Ptr> NodePrograms::read_folder() {
  std::error_code ignored;
  const std::filesystem::path folder =
      folder_.empty() ? std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path()
                      : folder_;
  auto installer = std::make_shared<Installer>();
  for (const std::string_view architecture : kArchitectures) {
    // Without /proc, the folder is unknown, and an empty path would be the working directory.
    const auto path = folder.empty() ? std::nullopt : find_program(folder, architecture);
    if (!path) continue;
    VCP_TRY_ASSIGN(NodeProgram program, open_program(*path, architecture));
    installer->programs.push_back(std::move(program));
    if (const auto archive = find_code_archive(folder, architecture)) {
      VCP_TRY_ASSIGN(NodeProgram code, open_program(*archive, architecture));
      installer->machine_code.push_back(std::move(code));
    }
  }
  installer->script = embedded_scripts().front().content;
  fill_in_hashes(installer->script, "sha256", installer->programs);
  fill_in_hashes(installer->script, "code_sha256", installer->machine_code);
  const MutexLock lock(mutex_);
  last_read_ = std::move(installer);
  return last_read_;
}

NodePrograms::Ptr NodePrograms::last_read() const {
  const MutexLock lock(mutex_);
  return last_read_;
}

}  // namespace vcp::rest
