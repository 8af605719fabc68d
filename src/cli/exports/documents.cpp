// SPDX-License-Identifier: Apache-2.0
#include "documents.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/csv/csv.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/text/plural.hpp"

namespace vcp::cli::exports {

namespace {

constexpr const char* kReadme = R"(# Results that you can replay

This folder holds results from Ambient VCP, with the programs and inputs that produced them. The
results are in `results/`, and `index.csv` lists their tasks.

To run every task again and compare its result, use release 0.6.0 or later of `vcp`:

    vcp receipts replay . --expect HASH --key KEY

HASH is the hash that the author cites for this folder. KEY is the key of the coordinator's log,
from its operator. Both are optional. Without Linux, open `vcp-replay.html` in a browser instead.
Take either checker from a release of Ambient VCP: a checker or a key in this folder proves nothing.

A replay shows that these programs give these results for these inputs. That no task was left out,
the rows' names and labels, and the source of each program remain the author's word.

The format is defined in `docs/reference/export-folders.md` of Ambient VCP.
)";

constexpr const char* kCrateProfile = "https://w3id.org/ro/wfrun/process/0.5";

/// The names stand in a block of code, so that none is read as Markdown.
std::string render_readme(std::span<const Row> rows) {
  std::string names;
  for (const Row& row : rows) {
    if (row.task_name.empty() || !row.claims) continue;
    names += "    " + row.name + "  " + plain_text(row.task_name) + '\n';
  }
  if (names.empty()) return kReadme;
  return std::string(kReadme) +
         "\nThese tasks have names. Their results are below `results/`:\n\n" + names;
}

std::string render_index(std::span<const Row> rows) {
  std::string text;
  append_csv(text, {"name", "task_id", "status", "failure", "in_doubt", "labels", "set",
                    "rows_in_set", "reused_from"});
  for (const Row& row : rows) {
    std::string labels;
    json::Writer writer(labels);
    writer.begin_object();
    for (const auto& [name, value] : row.labels) writer.member(name, value);
    writer.end_object();
    append_csv(text, {escape_formula(row.name), row.task_id, escape_formula(row.status),
                      escape_formula(row.failure), row.is_doubtful ? "yes" : "no", labels,
                      escape_formula(row.set_name),
                      row.set_id.empty() ? "" : std::to_string(row.rows_in_set),
                      escape_formula(row.reused_from)});
  }
  return text;
}

/// The runs of one program whose results share a folder.
struct CrateAction {
  std::string end_time;
  std::size_t tasks = 0;
};

std::string reference_to(std::string_view id) { return R"({"@id":)" + json::quote(id) + "}"; }

/// Writes an RO-Crate with one action for each stage, so that it stays small for any sweep.
class CrateWriter {
 public:
  std::string render(std::span<const Row> rows, Time now) {
    writer_.begin_object().member("@context", "https://w3id.org/ro/crate/1.1/context");
    writer_.key("@graph").begin_array();
    begin("ro-crate-metadata.json", R"("CreativeWork")", "The description of this folder");
    writer_.key("conformsTo").raw(reference_to("https://w3id.org/ro/crate/1.1"));
    writer_.key("about").raw(reference_to("./")).end_object();
    begin(kCrateProfile, R"("CreativeWork")", "Process Run Crate")
        .member("version", "0.5")
        .end_object();
    add_part(kManifestFile, R"("File")", "The list of tasks, whose SHA-256 identifies the folder");
    add_part("README.md", R"("File")", "How to check the results");
    add_part("index.csv", R"("File")", "The tasks with their labels");
    add_part("receipts/", R"("Dataset")", "Receipts, with proofs of their inclusion in a log");
    add_part("content/", R"("Dataset")", "Programs, inputs and results, by their SHA-256");
    add_part("results/", R"("Dataset")", "The results under readable names");
    add_actions(rows);
    begin("./", R"("Dataset")", "Results that you can replay");
    writer_.member("description",
                   "Results from Ambient VCP, with their programs, inputs and receipts");
    writer_.member("datePublished", to_rfc3339(now))
        .member("license", "Not stated; ask the author");
    writer_.key("conformsTo").raw(reference_to(kCrateProfile));
    write_references("hasPart", parts_);
    write_references("mentions", actions_);
    writer_.end_object().end_array().end_object();
    return text_ + '\n';
  }

 private:
  void add_actions(std::span<const Row> rows) {
    std::map<std::pair<std::string, Digest>, CrateAction> actions;
    for (const Row& row : rows) {
      if (!row.claims || !row.claims->is_replayable) continue;
      CrateAction& action =
          actions[{row.name.substr(0, row.name.find('/')), row.claims->module_id}];
      action.end_time = std::max(action.end_time, row.claims->completed_at);
      ++action.tasks;
    }
    for (const auto& [stage, action] : actions) {
      const std::string module = content_path(stage.second);
      add_part(module, R"(["File","SoftwareApplication"])", "A WebAssembly module");
      const std::string id = "#run-" + std::to_string(actions_.size() + 1);
      actions_.insert(id);
      begin(id, R"("CreateAction")", stage.first + ": " + counted(action.tasks, "task"));
      writer_.member("endTime", action.end_time).key("instrument").raw(reference_to(module));
      writer_.key("result").raw(reference_to("results/")).end_object();
    }
  }

  void add_part(const std::string& path, std::string_view type_json, std::string_view name) {
    if (parts_.insert(path).second) begin(path, type_json, name).end_object();
  }

  json::Writer& begin(std::string_view id, std::string_view type_json, std::string_view name) {
    return writer_.begin_object().member("@id", id).key("@type").raw(type_json).member("name",
                                                                                       name);
  }

  void write_references(std::string_view name, const std::set<std::string>& ids) {
    writer_.key(name).begin_array();
    for (const std::string& id : ids) writer_.raw(reference_to(id));
    writer_.end_array();
  }

  std::string text_;
  json::Writer writer_{text_};
  std::set<std::string> parts_;
  std::set<std::string> actions_;
};

}  // namespace

std::array<std::string, kDocumentFiles.size()> render_documents(std::span<const Row> rows,
                                                                Time now) {
  return {render_readme(rows), render_index(rows), CrateWriter().render(rows, now)};
}

std::string render_disclosure(std::span<const Row> rows) {
  std::map<std::string_view, std::set<std::string>> names;
  json::Document document;
  for (const Row& row : rows) {
    for (const auto& [name, value] : row.labels) names["labels, with their values"].insert(name);
    if (!row.claims) continue;
    if (!row.task_name.empty()) names["names of tasks"].insert(row.task_name);
    const json::Value receipt = document.parse(row.claims->receipt).value();
    names["owners"].insert(text_at(receipt, "owner"));
    if (const auto answers = receipt.find("answers")) {
      for (const json::Item answer : *answers)
        names["nodes"].insert(text_at(answer.value, "node_id"));
    }
    if (const auto env = receipt.find("env")) {
      for (const json::Item variable : *env) {
        names["environment variables, with their values"].emplace(variable.name);
      }
    }
  }
  std::string text =
      "the folder discloses the tasks' programs, arguments, inputs, files, results and times, the "
      "names of their sets and their log, and:\n";
  for (const auto& [kind, found] : names) {
    text += "  " + std::string(kind) + ": " + plain_text(list_names({found.begin(), found.end()})) +
            '\n';
  }
  return text;
}

}  // namespace vcp::cli::exports
