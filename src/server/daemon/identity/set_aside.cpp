// SPDX-License-Identifier: Apache-2.0
#include "set_aside.hpp"

#include <algorithm>
#include <string>
#include <system_error>

#include "stored_mesh.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/content.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kSetAside = "set-aside";

/// Falls back to a copy on file systems that have no hard links.
Result<> link_file(const std::filesystem::path& from, const std::filesystem::path& to) {
  VCP_TRY(make_directory(to.parent_path()));
  std::error_code error;
  std::filesystem::create_hard_link(from, to, error);
  if (error) std::filesystem::copy_file(from, to, error);
  if (error) return fail(Code::io, "cannot keep " + from.string() + ": " + error.message());
  return {};
}

/// Returns false if a hard link would cross a mount point. There may be no room for copies instead.
bool can_link(const std::filesystem::path& file, const std::filesystem::path& directory) {
  const std::filesystem::path probe = directory / "probe";
  std::error_code error;
  std::filesystem::create_hard_link(file, probe, error);
  const bool crosses_mounts = error == std::errc::cross_device_link;
  std::filesystem::remove(probe, error);
  return !crosses_mounts;
}

}  // namespace

Result<std::filesystem::path> make_set_aside(const DataDirectory& directory) {
  std::string name = to_rfc3339(SystemClock().now());
  std::erase(name, ':');  // tar and scp treat the text before a colon as a host name.
  std::filesystem::path target = directory.path / kSetAside / name;
  VCP_TRY(make_directory(target));
  return target;
}

Result<> set_content_aside(const DataDirectory& directory, const std::filesystem::path& target) {
  const std::filesystem::path content = directory.content();
  std::filesystem::path links;
  Result<> linked;
  const auto keep = [&](const Digest& /*digest*/, const std::filesystem::path& file) {
    if (links.empty()) {
      links = can_link(file, target) ? target / "content" : content / kSetAside / target.filename();
    }
    if (linked) linked = link_file(file, links / file.lexically_relative(content));
  };
  VCP_TRY(store::for_each_content_file(content, keep));
  if (linked && !links.empty()) {
    spdlog::warn("all content is also kept in {}; delete it when it is no longer needed",
                 links.string());
  }
  return linked;
}

std::filesystem::path place_for_replica(const DataDirectory& directory,
                                        const std::filesystem::path& target) {
  if (can_link(directory.replica() / "records" / "acknowledged", target)) return target / "store";
  return directory.replica() / (std::string(kSetAside) + "-" + target.filename().string());
}

Result<ContentMatch> match_content(const DataDirectory& directory, const store::Backend& records) {
  ContentMatch match;
  const auto look_up = [&](const Digest& digest, const std::filesystem::path& /*file*/) {
    match.has_files = true;
    if (match.has_common) return;
    const auto references = records.get(store::Table::content, digest.view());
    match.has_common = references && references->has_value();
  };
  VCP_TRY(store::for_each_content_file(directory.content(), look_up));
  VCP_TRY_ASSIGN(match.has_references, refers_to_content(records));
  return match;
}

}  // namespace vcp::daemon
