// SPDX-License-Identifier: Apache-2.0
#include "script_modules.hpp"

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cstddef>
#include <filesystem>
#include <iostream>
#include <ranges>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/output/warning.hpp"
#include "python_clock.hpp"
#include "python_imports.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// Returns the files that an import in the file `importer` can run. All these paths are relative to
/// the script's folder, and none leaves it.
std::vector<fs::path> files_of_import(std::string_view name, const fs::path& importer) {
  const std::size_t dots = std::min(name.find_first_not_of('.'), name.size());
  fs::path module = dots == 0 ? fs::path() : importer;
  for (std::size_t i = 0; i < dots; ++i) module = module.parent_path();
  if (dots > 0 && module.empty()) return {};
  std::vector<fs::path> files;
  for (const auto part : std::views::split(name.substr(dots), '.')) {
    module /= std::string_view(part);
    files.emplace_back(module.string() + ".py");
    files.push_back(module / "__init__.py");
  }
  return files;
}

/// Returns the name in a requirement, a wheel's path or a module's path, in a form for comparing.
std::string project_name(std::string_view text) {
  std::string name;
  for (const char c : text.substr(0, text.find_first_of("=<>!~[;@ ./"))) {
    name += c == '-' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return name;
}

/// Returns whether a file belongs to the sources of one of the packages, which it would hide.
bool is_in_package(const fs::path& file, std::span<const std::string> packages) {
  return std::ranges::any_of(packages, [&file](const std::string& requirement) {
    const std::string wheel = fs::path(requirement).filename().string();
    const std::string name =
        wheel.ends_with(".whl") ? wheel.substr(0, wheel.find('-')) : requirement;
    return project_name(name) == project_name(file.string());
  });
}

bool comes_from_a_task(const std::string& path, const Submission& task) {
  return std::ranges::any_of(task.files_from, [&path](const std::string& given) {
    const std::size_t equals = given.find('=');
    if (equals == std::string::npos) return given.ends_with("/" + path);
    return (path + "/").starts_with(given.substr(0, equals) + "/");
  });
}

/// Warns once for a command, although a sweep may examine a script for each task.
void warn_of_clock(const LocalFile& file, std::span<const PythonImport> imports,
                   bool running_clock) {
  static std::atomic_flag has_warned;
  if (has_warned.test()) return;
  const std::string reading = python_clock_reading(file.content.bytes(), imports);
  if (reading.empty() || has_warned.test_and_set()) return;
  if (running_clock) {
    return print_warning(file.path + " uses " + reading +
                         "; the running clock counts gas instead of real time, and all tasks have "
                         "the same process id");
  }
  print_warning(file.path + " uses " + reading +
                ", but all tasks have the same simulated clock and process id. Seeds from them "
                "give identical replicates, timings are wrong, and waiting for the clock runs "
                "into the time limit. Pass a seed or the date as an argument, and count steps");
}

}  // namespace

Result<std::vector<std::string>> add_script_modules(const Submission& task,
                                                    std::span<const std::string> packages,
                                                    std::vector<LocalFile>& files) {
  std::vector<std::string> added;
  const bool is_python = fs::path(task.module).filename().string().starts_with("python");
  if (!is_python || task.argv.empty()) return added;
  const auto script = std::ranges::find(files, task.argv.front(), &LocalFile::path);
  if (script == files.end()) return added;
  const fs::path here = script->source.parent_path();
  const fs::path there = fs::path(script->path).parent_path();
  std::vector<fs::path> waiting{fs::path(script->path).filename()};
  std::set<fs::path> seen{waiting.front()};
  while (!waiting.empty()) {
    const fs::path module = std::move(waiting.back());
    waiting.pop_back();
    const std::string path = (there / module).string();
    auto file = std::ranges::find(files, path, &LocalFile::path);
    if (file == files.end()) {
      std::error_code ignored;
      if (!fs::is_regular_file(here / module, ignored) || is_in_package(module, packages) ||
          comes_from_a_task(path, task)) {
        continue;
      }
      VCP_TRY_ASSIGN(auto content, MappedFile::open(here / module));
      file = files.insert(files.end(), LocalFile{path, here / module, std::move(content)});
      added.push_back(path);
    }
    const std::vector<PythonImport> imports = python_imports(file->content.bytes());
    warn_of_clock(*file, imports, task.running_clock);
    for (const PythonImport& import : imports) {
      // A script may well run without what it imports in a function or a `try`, such as passwords.
      if (!import.always_runs) continue;
      for (fs::path& next : files_of_import(import.name, module)) {
        if (seen.insert(next).second) waiting.push_back(std::move(next));
      }
    }
  }
  return added;
}

void announce_script_modules(const std::vector<std::string>& paths) {
  if (paths.empty()) return;
  std::cerr << "vcp: also sending what the script imports: " << plain_text(list_names(paths))
            << '\n';
}

}  // namespace vcp::cli
