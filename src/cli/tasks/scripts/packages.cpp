// SPDX-License-Identifier: Apache-2.0
#include "packages.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/files/output_file.hpp"
#include "base/files/temporary_folder.hpp"
#include "base/json/text.hpp"
#include "base/options.hpp"
#include "base/shared_lists.hpp"
#include "bundler_files.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// A task that compiles packages.
struct Compilation {
  std::vector<std::string> argv;
  std::vector<std::string> files;  ///< NAME=PATH
  std::uint32_t time_limit_sec = 0;
  std::string output;  ///< the file that it writes under /out
  std::string path;    ///< where the script's task needs that file
};

/// The additions to a task that let its script import packages, as the bundler describes them.
struct PackageBundle {
  std::string loader;              ///< the script that runs in place of the user's
  std::vector<std::string> files;  ///< NAME=PATH
  std::uint64_t unpacked_mb = 0;
  std::optional<Compilation> compilation;  ///< absent if the packages are compiled already
};

/// Runs the embedded bundler with the user's Python, which has the user's settings for pip. It
/// tells the interpreter's version of Python from the name or path `program`.
Result<std::string> run_bundler(const std::vector<std::string>& requirements,
                                const std::string& program) {
  return with_temporary_folder(
      "vcp-bundler", [&](const std::string& folder) -> Result<std::string> {
        VCP_TRY(make_folder(folder + "/vcp_bundler/base"));
        VCP_TRY(make_folder(folder + "/vcp_bundler/packages"));
        for (const BundlerFile& file : bundler_files()) {
          VCP_TRY(write_file(folder + "/" + std::string(file.path), file.content, 0600));
        }
        // The folder replaces the current one on the path, where the user's files could hide
        // modules.
        std::vector<std::string> words{
            "python3", "-c",
            "import sys; sys.path[:] = [sys.argv.pop(1), *filter(None, sys.path)]; "
            "from vcp_bundler.packages import command; command.main()",
            folder, "--interpreter=" + program};
        words.insert(words.end(), requirements.begin(), requirements.end());
        return output_of_program(words);
      });
}

Result<PackageBundle> bundle_packages(const std::vector<std::string>& requirements,
                                      const std::string& program) try {
  const Result<std::string> output = run_bundler(requirements, program);
  if (!output) {
    return fail(output.error().code,
                "--package needs Python 3.10 or newer: " + output.error().message);
  }
  VCP_TRY_ASSIGN(const Json said, parse_json(*output));
  if (said.contains("error")) return fail(Code::invalid, said.at("error").get<std::string>());
  PackageBundle bundle;
  said.at("loader").get_to(bundle.loader);
  said.at("files").get_to(bundle.files);
  said.at("unpacked_mb").get_to(bundle.unpacked_mb);
  if (const auto found = said.find("compilation"); found != said.end()) {
    Compilation& compilation = bundle.compilation.emplace(Compilation{});
    found->at("argv").get_to(compilation.argv);
    found->at("files").get_to(compilation.files);
    found->at("time_limit").get_to(compilation.time_limit_sec);
    found->at("output").get_to(compilation.output);
    found->at("path").get_to(compilation.path);
  }
  return bundle;
} catch (const Json::exception& error) {
  return fail(Code::malformed, std::string("--package: python3 printed ") + error.what());
}

/// Compiles packages in a task and returns its id. The coordinator rechecks the task, because
/// forged bytecode would deceive all replicas of later tasks alike.
Result<std::string> compile_on_mesh(Session& session, const Compilation& compilation,
                                    std::uint64_t out_mb, const std::string& interpreter,
                                    const Submission& user) {
  // Private packages must not reach nodes that the user has ruled out.
  const Submission task{.argv = compilation.argv,
                        .verify = "recheck",
                        .memory_mb = memory_mb_for(user.module),
                        .max_time_sec = compilation.time_limit_sec,
                        .regions = user.regions,
                        .node_type = user.node_type,
                        .labels = user.labels,
                        .reuse = true,
                        .out_mb = out_mb};
  VCP_TRY_ASSIGN(const auto files, map_files(compilation.files));
  VCP_TRY_ASSIGN(const auto sent, send_files(session, files));
  VCP_TRY_ASSIGN(
      auto submitted,
      session.post("/tasks", submission_body(task, interpreter, {}, sent), "application/json"));
  VCP_TRY_ASSIGN(const auto ended, wait_for_end(session, std::move(submitted)));
  if (is_completed(ended.info)) return ended.info.task_id;
  return fail(Code::invalid,
              "the packages were not compiled; see `vcp tasks show " + ended.info.task_id + "`");
}

}  // namespace

CLI::Option* declare_packages(CLI::App& app, std::vector<std::string>& requirements) {
  return app
      .add_option("--package", requirements,
                  "a pure-Python package that the script can import, such as sympy==1.14, or a "
                  "wheel; can be repeated")
      ->type_name("REQUIREMENT")
      ->check(check_utf8)
      ->allow_extra_args(false);
}

bool starts_python_program(const std::vector<std::string>& argv) {
  if (argv.empty()) return false;
  if (argv.front() == "-c" || argv.front() == "-m") return argv.size() > 1;
  return !argv.front().starts_with('-');
}

Result<> add_packages(Session& session, const std::vector<std::string>& requirements,
                      const std::string& interpreter, Submission& task,
                      std::vector<LocalFile>& files) {
  if (requirements.empty()) return {};
  VCP_TRY_ASSIGN(const auto bundle, bundle_packages(requirements, task.module));
  if (const auto& compilation = bundle.compilation) {
    VCP_TRY_ASSIGN(const auto id,
                   compile_on_mesh(session, *compilation, bundle.unpacked_mb, interpreter, task));
    task.files_from.push_back(compilation->path + "=" + id + "/" + compilation->output);
  }
  VCP_TRY_ASSIGN(auto added, map_files(bundle.files));
  std::ranges::move(added, std::back_inserter(files));
  task.argv.insert(task.argv.begin(), bundle.loader);
  task.scratch_mb = task.scratch_mb.value_or(0) + bundle.unpacked_mb;
  return {};
}

}  // namespace vcp::cli
