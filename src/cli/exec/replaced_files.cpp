// SPDX-License-Identifier: Apache-2.0
#include "replaced_files.hpp"

#include <unistd.h>

#include <array>
#include <ctime>

#include "base/files/cache_directory.hpp"
#include "base/output/warning.hpp"
#include "snapshot.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/session.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::chrono::days kRecoveryPeriod{7};
constexpr std::uint64_t kSavedBytesWithoutWarning = std::uint64_t{1} << 30;
/// Measuring all saved files is slow. So only a day's first call does it, and those that save more
/// than this.
constexpr std::uint64_t kNotableSavedBytes = std::uint64_t{16} << 20;

std::string date_of(std::chrono::system_clock::time_point moment) {
  const std::time_t time = std::chrono::system_clock::to_time_t(moment);
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%F", ::gmtime_r(&time, &parts))};
}

std::uint64_t bytes_below(const std::filesystem::path& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    if (const auto stamp = FileStamp::of(at->path()); stamp && stamp->is_file())
      bytes += stamp->size;
  }
  return bytes;
}

void warn_of_saved_size(const std::filesystem::path& folder) {
  const std::uint64_t bytes = bytes_below(folder);
  if (bytes <= kSavedBytesWithoutWarning) return;
  print_warning("the files that vcp exec has replaced or deleted take " +
                std::to_string(bytes >> 20) + " MiB in " + folder.string() +
                "; each is kept for a week, but you may delete them sooner");
}

Result<> save_old_file(const std::string& path, const std::string& copy) {
  VCP_TRY(make_directory(parent_of(copy)));
  std::error_code error;
  if (::link(path.c_str(), copy.c_str()) != 0) std::filesystem::copy_file(path, copy, error);
  if (error) return fail(Code::io, "cannot save the old file as " + copy + ": " + error.message());
  return {};
}

}  // namespace

Result<std::filesystem::path> recovery_folder() {
  VCP_TRY_ASSIGN(const auto state, state_directory());
  VCP_TRY(make_directory(state / "replaced"));
  return state / "replaced";
}

Result<> save_old_files(std::set<std::string> paths, const std::string& task_id) {
  std::erase_if(paths, [](const std::string& path) {
    return !FileStamp::of(path).value_or(FileStamp()).is_file();
  });
  if (paths.empty()) return {};

  VCP_TRY_ASSIGN(const auto folder, recovery_folder());
  VCP_TRY_ASSIGN(const auto dates, names_in(folder));
  const auto now = std::chrono::system_clock::now();
  for (const std::string& date : dates) {
    if (date < date_of(now - kRecoveryPeriod)) (void)remove_path(folder / date);
  }
  const std::filesystem::path today = folder / date_of(now);
  const bool is_first_today = !FileStamp::of(today);
  VCP_TRY(make_directory(today));
  std::string own = today / (client::percent_encode(task_id) + "-XXXXXX");
  if (::mkdtemp(own.data()) == nullptr)
    return fail(Code::io, own + ": " + std::generic_category().message(errno));
  for (const std::string& path : paths) VCP_TRY(save_old_file(path, own + path));
  if (is_first_today || bytes_below(own) > kNotableSavedBytes) warn_of_saved_size(folder);
  return {};
}

}  // namespace vcp::cli::exec
