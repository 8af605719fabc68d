// SPDX-License-Identifier: Apache-2.0
// No path from an exported folder leaves it, and its manifest round-trips.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "exports/claims.hpp"
#include "exports/doubt_counter.hpp"
#include "exports/manifest.hpp"
#include "vcp/log/receipt_rules.hpp"

namespace {

using namespace vcp::cli::exports;

void require_inside(const std::string& path) {
  const std::string framed = "/" + path + "/";
  if (framed.contains("//") || framed.contains("/../") || framed.contains('\0')) std::abort();
}

void read_manifest(std::string_view text) {
  const auto manifest = parse_manifest(text);
  if (!manifest) return;
  for (std::size_t i = 0; i < manifest->tasks.size(); ++i) {
    const Entry& entry = manifest->tasks[i];
    require_inside(receipt_path(entry.task_id));
    require_inside(result_path(entry.name, "file"));
    if (entry.continues && *entry.continues >= i) std::abort();
  }
  const std::string rendered = render_manifest(*manifest);
  if (render_manifest(parse_manifest(rendered).value()) != rendered) std::abort();
}

void read_receipt(std::string_view text) {
  const auto claims = parse_claims(text);
  if (!claims) return;
  for (const Link& source : claims->sources) require_inside(receipt_path(source.task_id));
  vcp::json::Document document;
  const vcp::json::Value receipt = document.parse(claims->receipt).value();
  if (vcp::log::continues_run(receipt, receipt)) std::abort();
  // A replay must open only the content that the check has hashed.
  const auto run = vcp::model::read_run(receipt);
  if (!run || !claims->is_replayable) return;
  if (run->inputs.module_id != claims->module_id || run->inputs.input != claims->input)
    std::abort();
}

void read_list(std::string_view text) {
  const auto files = parse_file_list(text);
  if (!files) return;
  for (const vcp::ListedFile& file : *files) require_inside(file.path);
}

void read_index(std::string_view text) {
  DoubtCounter whole;
  whole.read(text);
  DoubtCounter in_parts;
  in_parts.read(text.substr(0, text.size() / 2));
  in_parts.read(text.substr(text.size() / 2));
  if (whole.count() != in_parts.count()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  read_manifest(text);
  read_receipt(text);
  read_list(text);
  read_index(text);
  return 0;
}
