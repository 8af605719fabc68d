// SPDX-License-Identifier: Apache-2.0
#include "task_template.hpp"

#include "prepared.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {
namespace {

/// Returns why a load test cannot have this member, or "" if it can.
std::string_view objection_to(const json::Item& member, bool is_tagged) {
  const auto& [name, value] = member;
  if (name == "reuse" && value.as_bool() == true) return "its tasks would complete without running";
  if (name == "segments") return "only the first segment would be measured";
  if (!is_tagged) return "";
  if (name == "set_id") return "--cleanup cannot delete single tasks of a set";
  if (name == "wasm_module") return "--cleanup cannot tell whether it is new; upload it first";
  if (name == "tags" && (!value.is(json::Kind::object) || value.find(kRunTag))) {
    return "--cleanup needs an object without the key vcp-load";
  }
  return "";
}

}  // namespace

Result<std::string> task_template(std::string_view submission, std::string_view run_id) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value task, document.parse(submission));
  if (!task.is(json::Kind::object)) return fail(Code::invalid, "a task must be a JSON object");
  if (submission.find(Prepared::kNumber) != submission.rfind(Prepared::kNumber)) {
    return fail(Code::invalid, "a task may contain {{number}} only once");
  }
  const bool is_tagged = !run_id.empty();
  std::string line;
  json::Writer writer(line);
  writer.begin_object();
  for (const json::Item member : task) {
    if (const auto objection = objection_to(member, is_tagged); !objection.empty()) {
      return fail(Code::invalid,
                  "cannot use " + json::quote(member.name) + ": " + std::string(objection));
    }
    if (!is_tagged || member.name != "tags") writer.key(member.name).raw(member.value.source());
  }
  if (is_tagged) {
    writer.key("tags").begin_object().member(kRunTag, run_id);
    if (const auto tags = task.find("tags")) {
      for (const json::Item tag : *tags) writer.key(tag.name).raw(tag.value.source());
    }
    writer.end_object();
  }
  writer.end_object();
  // JSON has line breaks only between its tokens.
  std::erase_if(line, [](char c) { return c == '\n' || c == '\r'; });
  return line;
}

}  // namespace vcp::load
