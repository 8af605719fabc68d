// SPDX-License-Identifier: Apache-2.0
#include "report.hpp"

#include <algorithm>
#include <array>

#include "api/print.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

constexpr std::size_t kMaxShownInputs = 20;

std::string name_of_kind(Kind kind) {
  constexpr std::array kNames{"note", "gap", "difference"};
  return kNames.at(std::to_underlying(kind));
}

std::size_t count_findings(const std::vector<Finding>& findings, Kind kind) {
  return static_cast<std::size_t>(std::ranges::count(findings, kind, &Finding::kind));
}

std::string authors_word(const Report& report) {
  std::string text =
      "that no task was left out, the rows' names and labels, the documents, the choice of "
      "arguments and seeds, and each program's source";
  if (report.logged == report.tasks) return text;
  return text + "; also the owners, nodes, times and verification in receipts that are not logged";
}

std::string render_inputs(const Report& report) {
  std::string text = "inputs: " + std::to_string(report.matched_inputs) +
                     " matched to their sources, " + std::to_string(report.authors_inputs.size()) +
                     " from the author\n";
  std::size_t shown = 0;
  for (const auto& [input, found] : report.authors_inputs) {
    if (++shown > kMaxShownInputs) return text + "  --json lists the others\n";
    text += "  " + input.second.to_string() + " " + plain_text(input.first) + ", " +
            counted(found.size, "byte") + "\n";
  }
  return text;
}

std::string render_equal_inputs(const Report& report) {
  std::string lines;
  std::size_t count = 0;
  for (const auto& [input, found] : report.authors_inputs) {
    if (found.equal_to.empty() || ++count > kMaxShownInputs) continue;
    lines += "  " + plain_text(input.first) + " equals a result of task " + found.equal_to + '\n';
  }
  if (count == 0) return {};
  if (count > kMaxShownInputs) lines += "  --json lists the others\n";
  return "inputs: an earlier task wrote the bytes of " + std::to_string(count) +
         " of the author's; equal bytes are all that this shows\n" + lines;
}

const char* hash_verdict(const Report& report) {
  if (!report.is_expected) return "not compared, because no --expect was given";
  const bool is_whole =
      report.intact == report.tasks && count_findings(report.findings, Kind::difference) == 0;
  return is_whole ? "as expected" : "the expected manifest, but see the findings above";
}

std::string render_report(const Report& report) {
  const auto share = [&report](std::size_t count) {
    return std::to_string(count) + " of " + counted(report.tasks, "task");
  };
  std::string text = render_findings(report.findings);
  text += "folder: " + report.hash.to_string() + ", " + hash_verdict(report) + '\n';
  text += render_inputs(report) + render_equal_inputs(report);
  text += "the author's word: " + authors_word(report);
  text += "\nfiles intact: " + share(report.intact);
  text += "\nlogged under your key: ";
  text += report.logged ? share(*report.logged) : "not checked, because no --key was given";
  if (report.logged == report.tasks) {
    const log::WeakestLink& weakest = report.weakest;
    text += "\nweakest link: " + std::string(log::to_string(weakest.level)) + ", task " +
            weakest.task_id;
  }
  text += "\nreplayed with an equal result: ";
  text += report.replayed ? share(*report.replayed) : "not tried; `vcp receipts replay` does that";
  if (report.outside_sample > 0) {
    text += "; " + std::to_string(report.outside_sample) + " outside the sample";
  }
  const Exit exit = exit_after(report.findings);
  if (exit == Exit::success) return text + '\n';
  return text + (exit == Exit::failure ? "\nfailed: " : "\ninconclusive: ") +
         counted(count_findings(report.findings, Kind::difference), "difference") + ", " +
         counted(count_findings(report.findings, Kind::gap), "gap") + '\n';
}

std::string render_report_as_json(const Report& report) {
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("hash", report.hash.text()).member("expected", report.is_expected);
  writer.member("tasks", report.tasks).member("intact", report.intact);
  writer.member("logged", report.logged).member("replayed", report.replayed);
  writer.member("outside_sample", report.outside_sample);
  const auto level = report.logged == report.tasks ? report.weakest.level : log::Assurance::unknown;
  writer.member("weakest_link", log::to_string(level));
  writer.member("in_doubt", report.in_doubt);
  writer.member("matched_inputs", report.matched_inputs).key("authors_inputs").begin_array();
  for (const auto& [input, found] : report.authors_inputs) {
    writer.begin_object().member("path", input.first).member("sha256", input.second.text());
    writer.member("size", found.size).end_object();
  }
  writer.end_array().key("equal_inputs").begin_array();
  for (const auto& [input, found] : report.authors_inputs) {
    if (found.equal_to.empty()) continue;
    writer.begin_object().member("path", input.first).member("sha256", input.second.text());
    writer.member("task_id", found.equal_to).end_object();
  }
  writer.end_array().member("authors_word", authors_word(report)).key("findings").begin_array();
  for (const Finding& finding : report.findings) {
    writer.begin_object().member("kind", name_of_kind(finding.kind));
    writer.member("subject", finding.subject).member("detail", finding.detail).end_object();
  }
  writer.end_array().end_object();
  return text + '\n';
}

}  // namespace

std::string render_findings(const std::vector<Finding>& findings) {
  std::string text;
  for (const Kind kind : {Kind::note, Kind::gap, Kind::difference}) {
    for (const Finding& finding : findings) {
      if (finding.kind != kind) continue;
      text +=
          plain_text(name_of_kind(kind) + ": " + finding.subject + ": " + finding.detail) + '\n';
    }
  }
  return text;
}

Exit exit_after(const std::vector<Finding>& findings) {
  if (count_findings(findings, Kind::difference) > 0) return Exit::failure;
  return count_findings(findings, Kind::gap) > 0 ? Exit::inconclusive : Exit::success;
}

Result<Exit> print_report(const Report& report, bool as_json) {
  VCP_TRY(print(as_json ? render_report_as_json(report) : render_report(report)));
  return exit_after(report.findings);
}

}  // namespace vcp::cli::exports
