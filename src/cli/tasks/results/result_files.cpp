// SPDX-License-Identifier: Apache-2.0
#include "result_files.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "base/output/warning.hpp"
#include "partial_output.hpp"
#include "tasks/advice.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// The timeout allows for the server reading each chunk before sending it.
constexpr std::chrono::minutes kDownloadTimeout{5};

struct ArchivedFile {
  std::string path;
  std::uint64_t size = 0;
  std::optional<Digest> sha256 = {};  ///< The files in a state have none.
};

Result<std::vector<ArchivedFile>> listed_in(const TaskResultInfo& result) {
  std::vector<ArchivedFile> files;
  for (const TaskFile& file : result.files) {
    const auto hash = Digest::parse(file.sha256);
    if (!file.size || !hash) return fail(Code::malformed, "the server's list of files is damaged");
    files.push_back({.path = file.path, .size = *file.size, .sha256 = hash});
  }
  return files;
}

/// Extracts a tar archive as it is received. `files` lists the expected files in archive order.
class TarExtractor {
 public:
  TarExtractor(std::vector<ArchivedFile> files, ResultFolder& folder, std::string prefix)
      : files_(std::move(files)), folder_(folder), prefix_(std::move(prefix)) {}

  Result<> take(std::string_view part) {
    while (!part.empty() && !done()) {
      VCP_TRY(in_file_ ? take_content(part) : take_header(part));
    }
    return {};
  }

  [[nodiscard]] bool done() const { return next_ == files_.size(); }

 private:
  /// Consumes the previous file's padding and the next file's header.
  Result<> take_header(std::string_view& part) {
    const std::uint64_t skipped = std::min<std::uint64_t>(to_skip_, part.size());
    part.remove_prefix(skipped);
    to_skip_ -= skipped;
    const std::string_view more = part.substr(0, tar::kBlockBytes - header_.size());
    part.remove_prefix(more.size());
    header_ += more;
    if (header_.size() < tar::kBlockBytes) return {};
    const auto entry = tar::read_header(std::exchange(header_, {}));
    if (!entry || (entry->is_file && entry->size != files_[next_].size)) {
      return fail(Code::malformed, "the server's archive does not match its list of files");
    }
    if (entry->is_file) return begin_file();
    to_skip_ = entry->size + tar::padding(entry->size);
    return {};
  }

  Result<> begin_file() {
    const ArchivedFile& file = files_[next_];
    VCP_TRY(folder_.begin_file(prefix_ + file.path));
    in_file_ = true;
    return file.size == 0 ? end_file() : Result<>();
  }

  Result<> take_content(std::string_view& part) {
    const ArchivedFile& file = files_[next_];
    const std::string_view bytes = part.substr(0, file.size - written_);
    part.remove_prefix(bytes.size());
    written_ += bytes.size();
    const Result<> written = folder_.write(bytes);
    return written && written_ == file.size ? end_file() : written;
  }

  Result<> end_file() {
    const ArchivedFile& file = files_[next_++];
    to_skip_ = tar::padding(std::exchange(written_, 0));
    in_file_ = false;
    return folder_.end_file(file.sha256);
  }

  std::vector<ArchivedFile> files_;
  ResultFolder& folder_;
  std::string prefix_;
  std::size_t next_ = 0;       // index of the current file
  std::uint64_t to_skip_ = 0;  // bytes to skip before the next header
  std::string header_;         // the part of the header received so far
  std::uint64_t written_ = 0;  // bytes of the current file written so far
  bool in_file_ = false;       // whether file content is being received
};

Result<> extract_archive(Session& session, const std::string& target,
                         std::vector<ArchivedFile> files, ResultFolder& folder,
                         const std::string& prefix) {
  if (files.empty()) return {};
  TarExtractor extractor(std::move(files), folder, prefix);
  VCP_TRY(session.download(
      target, [&extractor](std::string_view part) { return extractor.take(part); },
      kDownloadTimeout, std::numeric_limits<std::uint64_t>::max()));
  return extractor.done() ? Result<>()
                          : fail(Code::io, "the download ended before all files were received");
}

Result<> copy_output(const wasm::OutputFiles& files, std::size_t index, ResultFolder& folder) {
  constexpr std::uint64_t kCopiedBytes = std::uint64_t{1} << 20;
  VCP_TRY(folder.begin_file(files.path(index)));
  std::string part(std::min(kCopiedBytes, files.size(index)), '\0');
  for (std::uint64_t offset = 0; offset < files.size(index);) {
    VCP_TRY_ASSIGN(const auto count, files.read(index, offset, part));
    VCP_TRY(folder.write({part.data(), count}));
    offset += count;
  }
  return folder.end_file();
}

}  // namespace

Result<> fetch_files(Session& session, const TaskInfo& task, ResultFolder& folder,
                     const std::string& prefix) {
  if (!keeps_files(task)) {
    return fail(Code::invalid,
                "task " + task.task_id + " has no files: it is " + task.status +
                    ", and files are kept only with --out-mb, --out or --keep-files");
  }
  VCP_TRY_ASSIGN(auto files, listed_in(*task.result));
  const std::string target = "/tasks/" + client::percent_encode(task.task_id) + "/files.tar";
  return extract_archive(session, target, std::move(files), folder, prefix);
}

Result<> fetch_partial_files(Session& session, const std::string& id, const PartialOutput& partial,
                             ResultFolder& folder) {
  std::vector<ArchivedFile> files;
  for (const PartialFile& file : partial.files)
    files.push_back({.path = file.path, .size = file.size});
  return extract_archive(session, partial_target(id, partial, "files.tar"), std::move(files),
                         folder, "");
}

void warn_of_no_kept_files(const std::string& further_step) {
  print_warning(
      "no files were kept: what a program writes outside /out is discarded, so give it a path such "
      "as /out/result.txt" +
      further_step + "; " + kWorkingFolderAdvice);
}

bool may_have_lost_files(Session& session, const TaskInfo& task) {
  if (!is_completed(task) || !task.result || !task.result->files.empty()) return false;
  const auto settings =
      fetch<TaskSettings>(session, "/tasks/" + client::percent_encode(task.task_id) + "/settings");
  // A server that is too old to answer gets the benefit of the doubt.
  return settings && settings->limits.scratch_bytes > 0;
}

Result<> copy_files(const wasm::Outcome& outcome, ResultFolder& folder) {
  for (std::size_t i = 0; outcome.files && i < outcome.files->count(); ++i) {
    VCP_TRY(copy_output(*outcome.files, i, folder));
  }
  const bool worked = outcome.status == RunStatus::ok;
  return folder.finish(worked ? EarlierResults::remove : EarlierResults::keep);
}

}  // namespace vcp::cli
