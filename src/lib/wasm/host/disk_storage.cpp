// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "files/storage.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/unnamed_file.hpp"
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

}  // namespace

Result<std::shared_ptr<Storage>> Storage::create(const std::filesystem::path& directory) {
  VCP_TRY_ASSIGN(auto file, create_unnamed_file(directory));
  return std::shared_ptr<Storage>(new Storage(std::make_unique<DiskFile>(std::move(file))));
}

}  // namespace vcp::wasm
