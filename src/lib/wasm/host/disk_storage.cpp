// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <utility>

#include "files/storage.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

class DiskFile final : public BackingFile {
 public:
  explicit DiskFile(File file) : file_(std::move(file)) {}

  [[nodiscard]] Result<> read_at(std::uint64_t offset, std::span<char> out) const override {
    return file_.read_at(offset, out);
  }
  Result<> write_at(std::uint64_t offset, std::string_view bytes) override {
    return file_.write_at(offset, bytes);
  }
  bool punch_hole(std::uint64_t offset, std::uint64_t size) override {
    return file_.punch_hole(offset, size).has_value();
  }

 private:
  File file_;
};

Result<File> create_unnamed_file(const std::filesystem::path& directory) {
  if (auto file = File::open(directory, O_RDWR | O_TMPFILE)) return file;
  // Some file systems, such as NFS, need a name at first. A kill can then leave an empty file.
  static std::atomic<std::uint64_t> created = 0;
  const std::filesystem::path path =
      directory / fmt::format(".written-{}-{}-{}", ::getpid(), ++created,
                              std::chrono::steady_clock::now().time_since_epoch().count());
  VCP_TRY_ASSIGN(auto file, File::open(path, O_RDWR | O_CREAT | O_EXCL));
  ::unlink(path.c_str());
  return file;
}

}  // namespace

Result<std::shared_ptr<Storage>> Storage::create(const std::filesystem::path& directory) {
  VCP_TRY_ASSIGN(auto file, create_unnamed_file(directory));
  return std::shared_ptr<Storage>(new Storage(std::make_unique<DiskFile>(std::move(file))));
}

}  // namespace vcp::wasm
