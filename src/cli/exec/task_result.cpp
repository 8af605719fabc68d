// SPDX-License-Identifier: Apache-2.0
#include "task_result.hpp"

#include <fcntl.h>

#include "base/files/temporary_folder.hpp"
#include "base/signal_callback.hpp"
#include "path_rules.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

/// Holds the files that the program wrote outside the working folder, under their absolute paths.
constexpr std::string_view kOutsidePrefix = ".vcp/root/";

Result<MappedFile> download_archive(Session& session, const std::string& id) {
  return with_temporary_folder("vcp-exec", [&](const std::string& folder) -> Result<MappedFile> {
    const std::string path = folder + "/files.tar";
    const SignalCallback cleanup([&] {
      ::unlink(path.c_str());
      ::rmdir(folder.c_str());
    });
    VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_EXCL));
    VCP_TRY(session.download(
        "/tasks/" + client::percent_encode(id) + "/files.tar",
        [&file](std::string_view part) { return file.write(part); }, std::chrono::minutes(5)));
    return MappedFile::open(path);
  });
}

/// Removes the next file from the start of an archive, and returns its content.
std::optional<std::string_view> take_archived(std::string_view& archive) {
  while (archive.size() >= tar::kBlockBytes) {
    const auto entry = tar::read_header(archive.substr(0, tar::kBlockBytes));
    archive.remove_prefix(tar::kBlockBytes);
    if (!entry) break;
    const std::string_view content = archive.substr(0, entry->size);
    archive.remove_prefix(std::min(content.size() + tar::padding(entry->size), archive.size()));
    if (entry->is_file) return content;
  }
  return std::nullopt;
}

}  // namespace

Result<TaskResult> download_result(Session& session, const TaskInfo& task,
                                   const std::string& folder, bool has_journal) {
  TaskResult result;
  result.has_journal = has_journal;
  if (!has_journal && task.result->files.empty()) return result;
  VCP_TRY_ASSIGN(result.archive, download_archive(session, task.task_id));
  std::string_view rest = result.archive->bytes();
  for (const TaskFile& file : task.result->files) {
    const auto content = take_archived(rest);
    if (!content || sha256(*content).to_string() != file.sha256 ||
        !path_problem(file.path).empty()) {
      return fail(Code::corrupt, "the server's archive does not match its list of files");
    }
    const bool is_outside = has_journal && file.path.starts_with(kOutsidePrefix);
    result.files[path_in(folder, file.path.substr(is_outside ? kOutsidePrefix.size() - 1 : 0))] =
        *content;
  }
  if (!has_journal) return result;
  const auto journal = result.files.extract(path_in(folder, ".vcp/journal"));
  const auto output = result.files.extract(path_in(folder, ".vcp/stdout"));
  const auto errors = result.files.extract(path_in(folder, ".vcp/stderr"));
  if (!journal || !output || !errors)
    return fail(Code::malformed, "the result lacks its journal or an output stream");
  VCP_TRY_ASSIGN(result.journal, parse_journal(journal.mapped()));
  result.output = output.mapped();
  result.errors = errors.mapped();
  return result;
}

}  // namespace vcp::cli::exec
