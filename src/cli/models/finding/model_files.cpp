// SPDX-License-Identifier: Apache-2.0
#include "model_files.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <string_view>
#include <system_error>

#include "base/output/warning.hpp"
#include "layout.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// Lists the files that match the patterns. A pattern reaches at most one folder deep.
Result<FileSizes> files_on_disk(const fs::path& folder,
                                const std::vector<std::string>& patterns) try {
  FileSizes files;
  // The hub's client makes no folder if it had nothing to download.
  if (!fs::exists(folder)) return files;
  const auto add_matching = [&](const fs::directory_entry& entry, const std::string& path) {
    if (matches_pattern(path, patterns) && entry.is_regular_file()) {
      files.emplace(path, entry.file_size());
    }
  };
  for (const fs::directory_entry& entry : fs::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    add_matching(entry, name);
    const auto leads_into = [&name](const std::string& pattern) {
      const std::string top = pattern.substr(0, pattern.find('/'));
      return top != pattern && ::fnmatch(top.c_str(), name.c_str(), 0) == 0;
    };
    if (std::ranges::none_of(patterns, leads_into) || !entry.is_directory()) continue;
    for (const fs::directory_entry& inner : fs::directory_iterator(entry.path())) {
      add_matching(inner, name + "/" + inner.path().filename().string());
    }
  }
  return files;
} catch (const fs::filesystem_error& error) {
  return fail(Code::io, error.path1().string() + ": " + error.code().message());
}

/// Downloads a model's small files. Out of reach of the hub, its client may refuse a cache that
/// lacks any of them, so it is then asked for those that release 0.3.0 downloaded.
Result<fs::path> download_small_files(const std::string& name,
                                      const std::vector<std::string>& small) {
  Result<fs::path> folder = download_model(name, small);
  if (folder) return folder;
  const ModelLayout& layout = model_layout();
  Result<fs::path> earlier = download_model(name, layout.unplanned_small_files);
  std::error_code ignored;
  if (earlier && fs::is_regular_file(*earlier / layout.unplanned_weights, ignored)) return earlier;
  return folder;
}

/// Sets the folder of a model, and downloads its small files if it is on the hub.
Result<> locate_model(ModelFiles& model, const std::vector<std::string>& small) {
  std::error_code ignored;
  const std::string& name = model.name;
  if (fs::is_directory(name, ignored)) {
    model.folder = name;
  } else if (name.ends_with(".onnx") && fs::is_regular_file(name, ignored)) {
    const fs::path file = fs::absolute(name, ignored).lexically_normal();
    // Repositories keep their graphs in onnx/, and their settings above it. Copies of the settings
    // beside a graph leave out the pooling.
    const fs::path beside = file.parent_path();
    const bool is_below =
        beside.filename() == "onnx" && (!fs::exists(beside / "config.json", ignored) ||
                                        fs::exists(beside.parent_path() / "modules.json", ignored));
    model.folder = is_below ? beside.parent_path() : beside;
    model.graph = file.lexically_relative(model.folder).string();
  } else if (is_hub_name(name) && !name.ends_with(".onnx")) {
    VCP_TRY_ASSIGN(model.folder, download_small_files(name, small));
    model.is_from_hub = true;
  } else {
    return fail(Code::not_found, "'" + name +
                                     "' is neither a folder nor a name on huggingface.co, "
                                     "OWNER/NAME[@REVISION], nor an .onnx file");
  }
  return {};
}

Result<> require_downloaded(const ModelFiles& model, std::vector<std::string> paths) {
  std::erase_if(paths, [&model](const std::string& path) { return model.has_on_disk(path); });
  if (paths.empty()) return {};
  return fail(Code::unavailable, "the download of '" + model.name +
                                     "' is incomplete, and huggingface.co is out of " +
                                     "reach; the cache lacks " + list_names(std::move(paths)));
}

/// Like require_downloaded(), but only warns if the cache has all that release 0.3.0 needed.
Result<> require_small_files(const ModelFiles& model, std::vector<std::string> paths) {
  const ModelLayout& layout = model_layout();
  const auto was_missed_then = [&](const std::string& path) {
    return matches_pattern(path, layout.unplanned_small_files) && !model.has_on_disk(path);
  };
  const bool sufficed =
      model.has_on_disk(layout.unplanned_weights) && std::ranges::none_of(paths, was_missed_then);
  Result<> whole = require_downloaded(model, std::move(paths));
  if (whole || !sufficed) return whole;
  print_warning(whole.error().message +
                "; the model runs without them, which can change the results");
  return {};
}

}  // namespace

bool ModelFiles::has_on_disk(const std::string& path) const {
  std::error_code ignored;
  return fs::is_regular_file(folder / path, ignored);
}

Result<ModelFiles> find_model(const std::string& name, const std::vector<std::string>& small,
                              const std::vector<std::string>& weights) {
  ModelFiles model{.name = name};
  VCP_TRY(locate_model(model, small));
  VCP_TRY_ASSIGN(model.small, files_on_disk(model.folder, small));
  VCP_TRY_ASSIGN(model.weights, files_on_disk(model.folder, weights));
  // A graph's external data is named after it. Its other neighbours belong to other models.
  std::erase_if(model.weights,
                [&model](const auto& file) { return !file.first.starts_with(model.graph); });
  if (!model.is_from_hub || cached_commit(model.folder).empty()) return model;

  const std::optional<FileSizes> published = list_revision(name, model.folder);
  if (!published && has_old_hub_client()) {
    print_warning("the files of '" + name +
                  "' could not be listed, so its cached copy may be incomplete, which can change "
                  "the results; if the hub answers, upgrade huggingface_hub to 1.0");
    // Most models have these weights. If this one does not, its plan says what is missing.
    if (!weights.empty()) (void)fetch_weights(model, {model_layout().unplanned_weights});
    return model;
  }
  if (!published) {
    print_warning("huggingface.co is out of reach, and the cached copy of '" + name +
                  "' may be incomplete, which can change the results; run this once while the hub "
                  "answers, or name a folder that has the whole model");
    return model;
  }
  std::vector<std::string> needed;
  for (const auto& [path, size] : *published) {
    if (matches_pattern(path, small)) needed.push_back(path);
    if (matches_pattern(path, weights)) model.weights.emplace(path, size);
  }
  VCP_TRY(require_small_files(model, std::move(needed)));
  return model;
}

Result<ModelFiles> find_unplanned_model(const std::string& name) {
  const ModelLayout& layout = model_layout();
  std::vector<std::string> files = layout.unplanned_small_files;
  files.push_back(layout.unplanned_weights);
  VCP_TRY_ASSIGN(ModelFiles model, find_model(name, files, {}));
  if (model.graph.empty() && model.small.contains(layout.unplanned_weights)) return model;
  return fail(Code::invalid, "unsupported model: " + name + " has no " + layout.unplanned_weights +
                                 "; other formats and split files need the inference program of "
                                 "release 0.4.0 or later");
}

Result<std::uint32_t> unplanned_memory_mb(const ModelFiles& model) {
  const ModelLayout& layout = model_layout();
  VCP_TRY_ASSIGN(const auto file, MappedFile::open(model.folder / layout.unplanned_weights));
  // The program widens F16 and BF16 to 32 bits.
  const bool is_widened = file.bytes().substr(0, layout.searched_header_bytes).contains("F16\"");
  const std::uint64_t loaded_mb = (file.bytes().size() * (is_widened ? 2 : 1)) >> 20;
  return static_cast<std::uint32_t>(
      std::min(loaded_mb + layout.working_memory_mb, layout.max_memory_mb));
}

Result<bool> fetch_weights(ModelFiles& model, const std::vector<std::string>& paths) {
  std::vector<std::string> missing = paths;
  std::erase_if(missing, [&model](const std::string& path) { return model.has_on_disk(path); });
  if (missing.empty() || !model.is_from_hub) return false;
  const auto downloaded = download_model(pinned_name(model.name, model.folder), missing);
  if (!downloaded) {
    return fail(downloaded.error().code,
                downloaded.error().message + "; the cache lacks " + list_names(missing));
  }
  VCP_TRY(require_downloaded(model, missing));
  std::error_code ignored;
  for (const std::string& path : missing) {
    model.weights[path] = fs::file_size(model.folder / path, ignored);
  }
  return true;
}

}  // namespace vcp::cli
