// SPDX-License-Identifier: Apache-2.0
#include "job_repair.hpp"

#include <algorithm>
#include <iostream>

#include "api/release.hpp"
#include "items.hpp"
#include "set_waiting.hpp"
#include "tasks/doubt.hpp"
#include "tasks/repair.hpp"
#include "tasks/run_ids.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// A further node can be caught during each round.
constexpr unsigned kMaxRepairRounds = 3;

/// Waits for the sets, and for those in which the items of their failed batches ran singly.
Result<Doubt> doubt_at_end(Session& session, const std::vector<std::string>& sets,
                           const std::string& way_back) {
  Doubt doubt;
  for (const std::string& id : sets) {
    VCP_TRY_ASSIGN(const SetInfo set, wait_for_set_end(session, id, way_back));
    doubt.add_set(id, set);
    if (set.failed == 0) continue;
    VCP_TRY_ASSIGN(const auto further, find_sets_of_singles(session, id));
    for (const std::string& singles : further) {
      VCP_TRY_ASSIGN(const SetInfo ended, wait_for_set_end(session, singles, way_back));
      doubt.add_set(singles, ended);
    }
  }
  return doubt;
}

/// Runs the repairs, and updates the ids of runs in `sets`. Returns whether any result was
/// replaced.
Result<bool> repair_once(Session& session, const Doubt& doubt, std::vector<std::string>& sets) {
  bool has_replaced = false;
  for (const RepairRequest& request : doubt.repairs) {
    std::cerr << "vcp: running `" << plain_text(request.exact_command()) << "`\n";
    VCP_TRY_ASSIGN(const FinishedRepair finished, run_repair(session, request));
    has_replaced |= finished.report.changed + finished.report.unchanged > 0;
    for (const RepairedStage& stage : finished.report.stages) {
      const auto own = std::ranges::find(sets, stage.id);
      const bool has_moved = !stage.retry_id.empty() && stage.retry_id != stage.id;
      if (own == sets.end() || !has_moved || stage.failed > 0) continue;
      VCP_TRY_ASSIGN(*own, run_or_same(session, stage.retry_id));
      has_replaced = true;
    }
  }
  return has_replaced;
}

}  // namespace

CLI::Option* declare_repair(CLI::App& app, bool& repair) {
  return app.add_flag("--repair", repair,
                      "wait for the end, and repair results that rest on a node that was caught; "
                      "if that fails, write nothing");
}

Result<> check_support_for_repair(Session& session, const std::string& done) {
  return require_release(session, kReleaseWithRepairs, "--repair needs", done);
}

Result<std::vector<std::string>> repair_job(Session& session, std::vector<std::string> sets,
                                            const std::string& way_back) {
  bool makes_progress = true;
  for (unsigned rounds = 0;; ++rounds) {
    VCP_TRY_ASSIGN(const Doubt doubt, doubt_at_end(session, sets, way_back));
    if (doubt.empty()) return sets;
    std::string why = " after " + counted(rounds, "round");
    // After a refusal, or a cancellation by the user, another round would be of no use.
    if (rounds < kMaxRepairRounds && makes_progress) {
      std::cerr << "vcp: " << doubt.counts_text() << '\n';
      const Result<bool> replaced = repair_once(session, doubt, sets);
      makes_progress = replaced.value_or(false);
      if (replaced) continue;
      why = ": " + replaced.error().message;
    }
    return fail(Code::conflict, "--repair failed" + why + "\nvcp: nothing was written for set " +
                                    CLI::detail::join(sets, ", ") + ": " + doubt.counts_text());
  }
}

}  // namespace vcp::cli
