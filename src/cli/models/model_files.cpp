// SPDX-License-Identifier: Apache-2.0
#include "model_files.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "hub.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kWeightsFile = "model.safetensors";

/// The files that the program may read. A repository often has the weights in other formats too.
constexpr auto kModelFiles = std::to_array<std::string_view>(
    {"1_Pooling/config.json", "chat_template.jinja", "config.json",
     "config_sentence_transformers.json", "generation_config.json", kWeightsFile, "modules.json",
     "sentence_bert_config.json", "tokenizer.json", "tokenizer_config.json"});

/// The memory for the tokenizer, the input and the intermediate results.
constexpr std::uint64_t kWorkingMemoryMb = 320;
constexpr std::uint64_t kMaxModelMemoryMb = 4096;

/// The part of the weights file that is searched for the types of its tensors.
constexpr std::size_t kSearchedHeaderBytes = 4096;

/// Returns a memory limit for these weights. The program widens F16 and BF16 to 32 bits.
std::uint32_t memory_for_weights(std::string_view weights) {
  const bool is_widened = weights.substr(0, kSearchedHeaderBytes).contains("F16\"");
  const std::uint64_t loaded_mb = (weights.size() * (is_widened ? 2 : 1)) >> 20;
  return static_cast<std::uint32_t>(std::min(loaded_mb + kWorkingMemoryMb, kMaxModelMemoryMb));
}

Result<fs::path> folder_of_model(const std::string& model) {
  std::error_code ignored;
  if (fs::is_directory(model, ignored)) return fs::path(model);
  if (is_hub_name(model)) return download_model(model, kModelFiles);
  return fail(Code::not_found,
              "'" + model + "' is neither a folder nor a name on huggingface.co, OWNER/NAME");
}

}  // namespace

Result<ModelFiles> find_model(const std::string& model) {
  VCP_TRY_ASSIGN(const fs::path folder, folder_of_model(model));
  std::error_code ignored;
  if (!fs::exists(folder / kWeightsFile, ignored)) {
    return fail(Code::invalid, "unsupported model: " + model +
                                   " has no model.safetensors; other formats and split files "
                                   "cannot be read");
  }
  VCP_TRY_ASSIGN(const auto weights, MappedFile::open(folder / kWeightsFile));
  VCP_TRY(check_download(folder / kWeightsFile, weights.bytes()));
  ModelFiles found{.memory_mb = memory_for_weights(weights.bytes())};
  for (const std::string_view name : kModelFiles) {
    if (!fs::exists(folder / name, ignored)) continue;
    found.files.push_back("model/" + std::string(name) + "=" + (folder / name).string());
  }
  return found;
}

}  // namespace vcp::cli
