// SPDX-License-Identifier: Apache-2.0
#include "code_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "vcp/base/random.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/trusted_installation.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

namespace fs = std::filesystem;

/// The compiler's output is smaller than this for the largest module.
constexpr std::uint64_t kMaxCodeFileBytes = std::uint64_t{2} << 30;

/// Covers the module's digest too, so that a file with the wrong name is never run.
Digest code_checksum(const Digest& module, std::string_view content) {
  Sha256 hash;
  hash.update(module.view());
  hash.update(content);
  return hash.finish();
}

std::unexpected<Error> code_file_error(const fs::path& path) {
  const std::string reason = std::generic_category().message(errno);
  return fail(Code::io, path.string() + ": " + reason);
}

Result<> make_public_folder(const fs::path& folder) {
  fs::path reached;
  for (const fs::path& step : folder) {
    reached /= step;
    const bool is_created = ::mkdir(reached.c_str(), S_IRWXU) == 0;
    const bool is_ready = is_created ? ::chmod(reached.c_str(), 0755) == 0 : errno == EEXIST;
    if (!is_ready) return code_file_error(reached);
  }
  return {};
}

}  // namespace

fs::path code_file_path(const fs::path& folder, const Digest& module) {
  return folder / module.hex().append(kCodeFileExtension);
}

std::string encode_code_file(const Digest& module, std::string_view engine,
                             std::string_view artifact) {
  const std::string content = fmt::format("{}\n{}", engine, artifact);
  return std::string(code_checksum(module, content).view()) + content;
}

Result<Artifact> decode_code_file(std::string_view bytes, const Digest& module,
                                  std::string_view engine) {
  const std::string_view checksum = bytes.substr(0, sizeof(Digest::bytes));
  const std::string_view content = bytes.substr(checksum.size());
  const std::size_t name_end = content.find('\n');
  if (name_end == std::string_view::npos || checksum != code_checksum(module, content).view()) {
    return fail(Code::corrupt, "it is damaged, or belongs to another module");
  }
  if (const std::string_view name = content.substr(0, name_end); name != engine) {
    return fail(Code::invalid,
                fmt::format("it was made for the engine {}, not for {}; compile it again with this "
                            "release, and under `ulimit -v` only if this program has that limit",
                            name, engine));
  }
  return read_artifact(content.substr(name_end + 1));
}

Result<std::string> read_code_file(const fs::path& path) {
  VCP_TRY_ASSIGN(const fs::path folder, find_installed_folder(path.parent_path()));
  const fs::path resolved = folder / path.filename();
  struct stat parent{};
  struct stat status{};
  if (::stat(folder.c_str(), &parent) != 0 || ::lstat(resolved.c_str(), &status) != 0) {
    return code_file_error(resolved);
  }
  // A link could lead out of the trusted folder.
  if (!S_ISREG(status.st_mode)) return fail(Code::forbidden, "it is not a regular file");
  const uid_t owner = status.st_uid;
  if (owner != parent.st_uid && owner != ::geteuid() && owner != 0) {
    return fail(Code::forbidden, "it belongs to another user");
  }
  if (is_more_writable_than_program(resolved, status)) {
    return fail(Code::forbidden, "it can be written by other users (chmod go-w prevents that)");
  }
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (size > kMaxCodeFileBytes) return fail(Code::too_large, "it is too large to be machine code");
  VCP_TRY_ASSIGN(const File file, File::open(resolved, O_RDONLY));
  return file.read_at(0, size);
}

Result<> write_code_file(const fs::path& path, std::string_view bytes) {
  VCP_TRY(make_public_folder(path.parent_path()));
  // The name is unique, because several batch jobs may compile into one folder at once.
  const fs::path unfinished = fmt::format("{}.{}", path.string(), SystemRandom().next());
  VCP_TRY_ASSIGN(File file, File::open(unfinished, O_WRONLY | O_CREAT | O_EXCL));
  Result<> done = file.write(bytes);
  if (done && ::chmod(unfinished.c_str(), 0644) != 0) done = code_file_error(unfinished);
  if (done) done = file.sync();
  if (done) done = rename_durably(unfinished, path);
  if (!done) ::unlink(unfinished.c_str());
  return done;
}

}  // namespace vcp::wasm
