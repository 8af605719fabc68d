// SPDX-License-Identifier: Apache-2.0
#include "set_summary.hpp"

#include <iostream>

#include "api/print.hpp"
#include "api/release.hpp"
#include "api/responses.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "tasks/doubt.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Adds the counts that are not zero, and that the set does not have itself. Scripts search the
/// table for words such as "cancelled", so no new row may contain one.
void add_summary_rows(terminal::Table& table, const json::Value& set, const json::Value& summary) {
  const auto add = [&](const std::string& prefix, std::string_view name, const std::string& count) {
    if (count != "0" && !set.find(name)) table.add({prefix + std::string(name), count});
  };
  for (const json::Item& member : summary) {
    const std::string prefix = std::string(member.name) + '.';
    if (member.name == "levels") {
      for (const json::Item& level : member.value) {
        add(prefix, level.name, std::string(level.value.source()));
      }
    } else if (member.name == "requested" || member.name == "failures") {
      for (const json::Item& each : member.value) {
        add(prefix, text_at(each.value, member.name == "requested" ? "mode" : "cause"),
            text_at(each.value, "tasks"));
      }
    } else if (member.value.is(json::Kind::number)) {
      add("", member.name, std::string(member.value.source()));
    }
  }
}

void print_summary_notes(Session& session, const std::string& id, const json::Value& summary) {
  Doubt doubt;
  // A summary has the same members for doubt as a set, but also while the set runs.
  doubt.add_set(id, parse_response<SetInfo>(summary.source()).value_or(SetInfo()));
  if (!doubt.empty()) print_warning(doubt.counts_text() + "; " + doubt.remedy());
  const std::string task = text_at(summary, "first_waiting");
  if (task.empty()) return;
  const auto explanation =
      fetch<TaskExplanation>(session, "/tasks/" + client::percent_encode(task) + "/explain");
  const std::string reason = explanation ? reason_of(*explanation) : "";
  if (!reason.empty()) std::cerr << plain_text("vcp: task " + task + " waits: " + reason) << '\n';
}

}  // namespace

Result<Exit> print_set_with_summary(Session& session, const std::string& id, bool as_json) {
  if (as_json) VCP_TRY(require_release(session, kReleaseWithRepairs, "--summary needs", "shown"));
  const std::string route = "/sets/" + client::percent_encode(id);
  VCP_TRY_ASSIGN(const std::string set_text, session.get(route));
  const Result<std::string> summary_text = session.get(route + "/summary");
  if (!summary_text && !as_json) {
    // Older coordinators have no summaries.
    const Error& error = summary_text.error();
    if (error.code != Code::not_found) print_warning("the summary is missing: " + error.message);
    return print_object(set_text, as_json);
  }
  VCP_TRY(summary_text);
  json::Document set_document;
  json::Document summary_document;
  VCP_TRY_ASSIGN(const json::Value set, read(set_document, set_text));
  VCP_TRY_ASSIGN(const json::Value summary, read(summary_document, *summary_text));
  if (as_json) {
    std::string text;
    json::Writer writer(text);
    writer.begin_object();
    for (const json::Item& member : set) writer.key(member.name).raw(member.value.source());
    writer.key("summary").raw(summary.source());
    writer.end_object();
    return print(text + '\n');
  }
  terminal::Table table = describe(set, "suspect_sources");
  add_summary_rows(table, set, summary);
  VCP_TRY(print(table.render()));
  print_summary_notes(session, id, summary);
  return Exit::success;
}

}  // namespace vcp::cli
