// SPDX-License-Identifier: Apache-2.0
#include "node_programs.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <optional>
#include <sstream>
#include <system_error>

#include "embedded_scripts.hpp"
#include "truncation.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/trusted_installation.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/installed_code.hpp"

namespace vcp::rest {

namespace {

#if defined(__x86_64__)
constexpr std::string_view kOwnArchitecture = "amd64";
#elif defined(__aarch64__)
constexpr std::string_view kOwnArchitecture = "arm64";
#else
constexpr std::string_view kOwnArchitecture;
#endif

constexpr std::size_t kOfferedPartBytes = 1 << 20;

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
    VCP_TRY_ASSIGN(const std::string part, file.read_at(size, kOfferedPartBytes));
    if (part.empty()) break;
    hash.update(part);
    size += part.size();
  }
  return NodeProgram{.architecture = architecture,
                     .sha256 = hash.finish(),
                     .size = size,
                     .file = std::make_shared<const File>(std::move(file))};
}

/// Returns whether the file is complete, and otherwise tells the operator.
bool may_offer(const std::filesystem::path& path, const NodeProgram& program) {
  if (!is_truncated(*program.file, program.size)) return true;
  spdlog::warn("not offering {}: it is truncated; copy or download it again", path.string());
  return false;
}

/// Writes a tar archive of the files in `folder` whose names are the words of `list`. It has no
/// dates, because an invitation pins its hash and must stay valid after a restart.
Result<> write_code_archive(gzFile archive, const std::filesystem::path& folder,
                            const std::string& list) {
  // zlib remembers an error, so the final flush reports it.
  const auto write = [&](std::string_view bytes) {
    gzfwrite(bytes.data(), 1, bytes.size(), archive);
  };
  const std::string top = std::string(wasm::kCodeFolderName) + '/';
  write(tar::header(top, 0, Time{}, 0755));
  std::istringstream names(list);
  for (std::string name; names >> name;) {
    if (name.contains('/')) return fail(Code::invalid, name + " is not the name of a file");
    VCP_TRY_ASSIGN(const File file, File::open(folder / name, O_RDONLY));
    VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
    write(tar::header(top + name, size, Time{}, 0644));
    for (std::uint64_t done = 0; done < size; done += kOfferedPartBytes) {
      std::string part(std::min<std::uint64_t>(size - done, kOfferedPartBytes), '\0');
      VCP_TRY(file.read_at(done, part));
      write(part);
    }
    write(std::string(tar::padding(size), '\0'));
  }
  write(std::string(tar::kEndBytes, '\0'));
  if (gzflush(archive, Z_FINISH) != Z_OK) return fail(Code::io, gzerror(archive, nullptr));
  return {};
}

Result<NodeProgram> pack_code(const std::filesystem::path& prefix,
                              const std::filesystem::path& list, std::string_view architecture) {
  VCP_TRY_ASSIGN(const auto lists, find_installed_folder(list.parent_path()));
  VCP_TRY_ASSIGN(const auto folder, find_installed_folder(prefix / "lib/vcp/machine-code"));
  VCP_TRY_ASSIGN(const std::string names, first_line(lists / list.filename()));
  const int memory = ::memfd_create("vcp-machine-code", MFD_CLOEXEC);
  // The first invitation waits for this, so it uses the fastest level.
  const std::unique_ptr<gzFile_s, decltype(&gzclose)> archive(gzdopen(memory, "w1"), gzclose);
  if (!archive) {
    if (memory >= 0) ::close(memory);
    return fail(Code::io, "cannot create a file in memory");
  }
  VCP_TRY(write_code_archive(archive.get(), folder, names));
  return open_program(fmt::format("/proc/self/fd/{}", memory), architecture);
}

/// The wheel has no room for an archive beside its installed code, and lists the files to pack
/// instead. Others in their folder may be private. The archive is kept until the program changes.
std::optional<NodeProgram> listed_code(const std::filesystem::path& folder,
                                       const NodeProgram& program, const NodePrograms::Ptr& last) {
  const std::filesystem::path prefix = folder.parent_path();
  const auto list = prefix / fmt::format("lib/vcpd/vcp-machine-code-{}.list", program.architecture);
  std::error_code ignored;
  if (folder.filename() != "bin" || !std::filesystem::is_regular_file(list, ignored)) {
    return std::nullopt;
  }
  if (last && std::ranges::count(last->programs, program.sha256, &NodeProgram::sha256) != 0) {
    for (const NodeProgram& code : last->machine_code) {
      if (code.architecture == program.architecture) return code;
    }
  }
  Result<NodeProgram> code = pack_code(prefix, list, program.architecture);
  if (code) return std::move(*code);
  spdlog::warn("not offering the code in {}: {}", list.string(), code.error().message);
  return std::nullopt;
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
    if (!may_offer(*path, program)) continue;
    installer->programs.push_back(std::move(program));
    if (const auto archive = find_code_archive(folder, architecture)) {
      VCP_TRY_ASSIGN(NodeProgram code, open_program(*archive, architecture));
      if (may_offer(*archive, code)) installer->machine_code.push_back(std::move(code));
    } else if (auto code = listed_code(folder, installer->programs.back(), last_read())) {
      installer->machine_code.push_back(std::move(*code));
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
