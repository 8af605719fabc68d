// SPDX-License-Identifier: Apache-2.0
#include "task_files.hpp"

#include <algorithm>
#include <system_error>

#include "api/responses.hpp"
#include "tasks/results/result_record.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace fs = std::filesystem;

namespace {

/// Larger files are uploaded once as blobs, however many tasks use them.
constexpr std::size_t kMaxInlineBytes = std::size_t{64} << 10;

std::unexpected<Error> file_error(const fs::path& path, std::string_view why) {
  return fail(Code::invalid, "--file: " + path.string() + " " + std::string(why));
}

/// Normalises a path, removing dot components and a trailing slash where possible.
fs::path normalize(const fs::path& path) {
  const fs::path normal = path.lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

/// Returns the path that the program sees for a file given without `NAME=`.
fs::path default_name(const fs::path& source) {
  fs::path named = normalize(source);
  if (named.empty()) return named;
  const bool inside = named.is_relative() && *named.begin() != "..";
  return inside ? named : normalize(fs::absolute(source)).filename();
}

/// A path as the program sees it, and the corresponding local path.
struct PathMapping {
  std::string path;
  fs::path source;
};

/// Splits `NAME=PATH`, unless the whole argument is the name of an existing file.
PathMapping split(const std::string& argument, const FindPath& find) {
  const std::size_t equals = argument.find('=');
  const fs::path whole = find(argument);
  std::error_code ignored;
  if (equals == std::string::npos || fs::exists(whole, ignored)) {
    const fs::path name = default_name(argument);
    return {.path = name == "." ? std::string() : name.string(), .source = whole};
  }
  return {.path = argument.substr(0, equals), .source = find(argument.substr(equals + 1))};
}

Result<> add(PathMapping file, std::vector<LocalFile>& files) {
  if (!fs::is_regular_file(file.source))
    return file_error(file.source, "is neither a file nor a folder");
  if (const std::string_view flaw = path_problem(file.path); !flaw.empty()) {
    return file_error(file.source,
                      "would be '" + file.path + "' in the program, which " + std::string(flaw));
  }
  if (files.size() == kMaxTaskFiles) {
    return fail(Code::invalid, "--file: there are more than " + std::to_string(kMaxTaskFiles) +
                                   " files: put them into an archive");
  }
  VCP_TRY_ASSIGN(auto content, MappedFile::open(file.source));
  files.push_back({std::move(file.path), std::move(file.source), std::move(content)});
  return {};
}

/// Adds the files under a folder. A link to a folder may lead anywhere, so it is only accepted if
/// the user named it in `all`.
Result<> add_folder(const PathMapping& folder, std::span<const PathMapping> all,
                    std::vector<LocalFile>& files) {
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(folder.source)) {
    const fs::path below = entry.path().lexically_relative(folder.source);
    const std::string path = (fs::path(folder.path) / below).string();
    if (entry.is_directory()) {
      if (!entry.is_symlink() || std::ranges::find(all, path, &PathMapping::path) != all.end())
        continue;
      return file_error(entry.path(), "is a link to a folder: to send that too, add --file " +
                                          path + "=" + entry.path().string());
    }
    if (below.filename() == kResultRecordName) continue;
    VCP_TRY(add({.path = path, .source = entry.path()}, files));
  }
  return {};
}

}  // namespace

void declare_files(CLI::App& app, std::vector<std::string>& files) {
  app.add_option(
         "--file", files,
         "a file or folder that the program can read, as PATH or NAME=PATH; can be repeated")
      ->type_name("PATH")
      ->allow_extra_args(false);
}

Result<std::vector<LocalFile>> map_files(const std::vector<std::string>& arguments,
                                         const FindPath& find) try {
  std::vector<PathMapping> all;
  all.reserve(arguments.size());
  for (const std::string& argument : arguments) all.push_back(split(argument, find));
  std::vector<LocalFile> files;
  for (const PathMapping& named : all) {
    if (!fs::exists(named.source)) return file_error(named.source, "does not exist");
    VCP_TRY(fs::is_directory(named.source) ? add_folder(named, all, files) : add(named, files));
  }
  std::ranges::sort(files, {}, &LocalFile::path);
  const auto twice = std::ranges::adjacent_find(files, {}, &LocalFile::path);
  if (twice != files.end())
    return file_error(twice->source, "is not the only file named '" + twice->path + "'");
  return files;
} catch (const fs::filesystem_error& error) {
  return fail(Code::io, "--file: " + error.path1().string() + ": " + error.code().message());
}

bool names_folder(const std::string& argument, const std::string& folder) {
  const PathMapping named = split(argument, [](const std::string& path) { return path; });
  std::error_code ignored;
  return named.path.starts_with(folder + "/") ||
         (named.path == folder && fs::is_directory(named.source, ignored));
}

bool is_module_name(const std::string& module) {
  std::error_code ignored;
  return !module.empty() && !Digest::parse(module) && !fs::is_regular_file(module, ignored);
}

Result<> add_script(Submission& submission, std::vector<LocalFile>& files, const FindPath& find) {
  std::error_code ignored;
  if (!is_module_name(submission.module) || submission.argv.empty() ||
      !fs::is_regular_file(find(submission.argv.front()), ignored)) {
    return {};
  }
  VCP_TRY_ASSIGN(auto script, map_files({submission.argv.front()}, find));
  submission.argv.front() = script.front().path;
  if (std::ranges::find(files, script.front().path, &LocalFile::path) == files.end()) {
    files.push_back(std::move(script.front()));
  }
  return {};
}

std::vector<wasm::InputFile> inputs_of(std::span<const LocalFile> files) {
  std::vector<wasm::InputFile> inputs;
  inputs.reserve(files.size());
  for (const LocalFile& file : files) {
    inputs.push_back({.path = file.path, .bytes = file.content.bytes()});
  }
  return inputs;
}

std::set<std::string> sources_of(std::span<const LocalFile> files, const std::string& input) {
  std::set<std::string> sources{input};
  for (const LocalFile& file : files) sources.insert(file.source.string());
  return sources;
}

Result<std::vector<SentFile>> send_files(Session& session, std::span<const LocalFile> files,
                                         std::size_t room) {
  std::vector<SentFile> sent;
  for (const LocalFile& file : files) {
    const std::string_view bytes = file.content.bytes();
    SentFile& entry = sent.emplace_back(SentFile{.path = file.path, .bytes = bytes});
    if (bytes.size() <= std::min(kMaxInlineBytes, room)) {
      room -= bytes.size();
      continue;
    }
    VCP_TRY_ASSIGN(auto blob, upload_blob(session, bytes, sha256(bytes)));
    entry.blob_id = std::move(blob);
  }
  return sent;
}

Result<std::string> upload_blob(Session& session, std::string_view bytes, const Digest& digest) {
  // Repeated submissions have usually uploaded the file already. Renewing it keeps it from being
  // deleted as orphaned before the submission arrives.
  std::string id = digest.to_string();
  if (session.get("/blobs/" + id + "?renew=true")) return id;
  VCP_TRY(session.post("/blobs", bytes, "application/octet-stream"));
  return id;
}

Result<Input> upload_input(Session& session, std::string_view bytes) {
  const auto response = session.post("/blobs", bytes, "application/octet-stream");
  VCP_TRY_ASSIGN(std::string id, string_member(response, "blob_id"));
  return Input{.blob_id = std::move(id)};
}

Result<> check_no_files_in_out(std::span<const LocalFile> files) {
  const auto in_the_way = std::ranges::find_if(files, [](const LocalFile& file) {
    return file.path == "out" || file.path.starts_with("out/");
  });
  if (in_the_way == files.end()) return {};
  return fail(Code::invalid,
              "--file: '" + in_the_way->path +
                  "' is where the program writes: give it another name, as in --file "
                  "NAME=" +
                  in_the_way->source.string());
}

}  // namespace vcp::cli
