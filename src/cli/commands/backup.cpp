// SPDX-License-Identifier: Apache-2.0
#include <iostream>
#include <limits>

#include "base/files/output_file.hpp"
#include "command.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// The timeout is long because the server reads its whole copy before it sends the first byte.
constexpr std::chrono::hours kBackupTimeout{2};

/// Streams an archive to a file, holding back the last bytes because they may be the seal.
class SealedFile {
 public:
  explicit SealedFile(const std::string& path) : file_(path, 0600) {}

  Result<> write(std::string_view part) {
    held_back_ += part;
    if (held_back_.size() <= tar::kSealBytes) return {};
    const std::size_t writable = held_back_.size() - tar::kSealBytes;
    const std::string_view before = std::string_view(held_back_).substr(0, writable);
    hash_.update(before);
    VCP_TRY(file_.write(before));
    held_back_.erase(0, writable);
    return {};
  }

  /// Verifies the seal and returns the server's remark from it. Fails if the archive is incomplete.
  Result<std::string> finish() {
    auto remark = tar::open_seal(held_back_, hash_.finish());
    if (!remark) return fail(Code::io, "the backup is incomplete: the server's log says why");
    Result<> written = file_.write(held_back_);
    if (written) written = file_.finish();
    VCP_TRY(written);
    return std::move(*remark);
  }

 private:
  OutputFile file_;
  Sha256 hash_;
  std::string held_back_;
};

Result<Exit> back_up(Session& session, const std::string& path) {
  SealedFile file(path);
  const auto sink = [&file](std::string_view part) { return file.write(part); };
  VCP_TRY(
      session.download("/backup", sink, kBackupTimeout, std::numeric_limits<std::uint64_t>::max()));
  VCP_TRY_ASSIGN(const std::string remark, file.finish());
  if (!remark.empty()) std::cerr << "vcp: " << remark << '\n';
  return Exit::success;
}

}  // namespace

void add_backup(const Group& root) {
  const auto path = std::make_shared<std::string>();
  root.add({"backup", "Back up the server while it runs", kPlain, "mesh.tar"}, path, back_up)
      ->add_option("FILE", *path, "the tar archive to write, or - for standard output")
      ->required();
}

}  // namespace vcp::cli
