// SPDX-License-Identifier: Apache-2.0
// Fuzzes all that vcp-load reads: thresholds, the user's task, and the server's responses.
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "response_parser.hpp"
#include "responses.hpp"
#include "task_template.hpp"
#include "threshold.hpp"
#include "vcp/base/check.hpp"
#include "xml.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::load;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const Metric& metric : kMetrics) {
    if (const auto parsed = Threshold::parse(metric, text)) VCP_CHECK(std::isfinite(parsed->limit));
  }
  vcp::json::Document document;
  if (const auto line = task_template(text, "run")) {
    VCP_CHECK(!line->contains('\n'));
    VCP_CHECK(document.parse(*line).value().find("tags").value().string_at(kRunTag) == "run");
  }
  if (const auto task = document.parse(text); task && !failure_of(*task, std::nullopt)) {
    VCP_CHECK(task->string_at("status") == "completed");
  }
  static_cast<void>(submitted_id(text));
  static_cast<void>(problem_in(text));
  VCP_CHECK(xml_text(text).find_first_of("<>\"\n") == std::string::npos);
  std::string body;
  ResponseParser(body).feed(text);
  return 0;
}
