// SPDX-License-Identifier: Apache-2.0
#include "verdict.hpp"

#include <algorithm>
#include <iostream>
#include <ranges>

#include "guess_check.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "write_check.hpp"

namespace vcp::cli::exec {
namespace {

void print_sentences(const std::string& prefix, const std::set<std::string>& sentences) {
  constexpr std::size_t kMaxSentences = 20;
  std::string text;
  for (const std::string& each : std::views::take(sentences, kMaxSentences))
    text += prefix + plain_text(each) + '\n';
  if (sentences.size() > kMaxSentences)
    text += prefix + "and " + std::to_string(sentences.size() - kMaxSentences) + " more\n";
  std::cerr << text;
}

}  // namespace

bool approve(const Call& call, const Snapshot& snapshot, const TaskResult& result,
             const std::string& task_id, ServerLimits& limits) {
  GuessCheck guess = check_guess(call.task.module, snapshot, result, limits);
  const WriteCheck writes = check_writes(snapshot, result);
  print_sentences("vcp: warning: ", guess.warnings);
  const std::string seal = '@' + fingerprint_of(snapshot, result);
  if (call.accept.contains('@') && !call.accept.ends_with(seal)) {
    guess.faults.insert(
        "an input or a target has changed since the run, or this is another folder");
  }

  std::set<std::string> objections = writes.forbidden;
  std::string flags;
  for (const std::string& path : writes.unexpected) {
    const std::string shown = snapshot.rules.shown(path);
    const std::string flag = " --writes " + shell_word(literal_pattern(shown));
    objections.insert("the result changes " + shell_word(shown) + ", which needs" + flag);
    flags += flag;
  }
  for (const std::string& path : writes.changed)
    objections.insert(shell_word(snapshot.rules.shown(path)) + " changed during the run");
  if (guess.faults.empty() && objections.empty()) return true;

  print_sentences("vcp: ", guess.faults);
  print_sentences("vcp: ", objections);
  for (const std::string_view flag : {"--file", "--reads", "--writes"}) {
    if (std::ranges::count(call.task.argv, flag) > 0)
      std::cerr << "vcp: " << flag << " went to the program; flags of vcp go before the module\n";
  }
  std::string advice;
  if (!guess.faults.empty()) {
    advice =
        ", because a local run might give another answer. Nodes can read what you send, so add "
        "only what the program should need.";
  } else if (!writes.forbidden.empty() || !writes.changed.empty() || call.has_pipes) {
    advice = ". To get its files in a folder of their own, run:\n  vcp tasks files " + task_id +
             " -o result-" + task_id;
  } else {
    advice =
        ". To accept it without another run, use this in the same folder, with the same "
        "redirections:\n  " +
        plain_text("vcp exec --accept " + task_id + seal + flags) + call.shell_words;
  }
  std::cerr << "vcp: nothing of task " + task_id + " was delivered" + advice + '\n';
  return false;
}

}  // namespace vcp::cli::exec
