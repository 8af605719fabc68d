// SPDX-License-Identifier: Apache-2.0
#include "completion.hpp"

#include <algorithm>

#include "base/options.hpp"

namespace vcp::cli {

namespace {

// Each script reads lines that consist of a word, a tab and a description. bash splits
// `--flag=value` into three words, and drops the descriptions because it cannot show them.

constexpr std::string_view kBash = R"(# bash completion for vcp
_vcp() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    COMPREPLY+=("${line%%$'\t'*}")
  done < <("${COMP_WORDS[0]}" complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _vcp vcp
)";

constexpr std::string_view kZsh = R"(#compdef vcp
# zsh completion for vcp
_vcp() {
  local line
  local -a found
  while IFS= read -r line; do
    line=${line//:/\\:}
    found+=("${line/$'\t'/:}")
  done < <("${words[1]}" complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)
  if (( ${#found} )); then _describe vcp found; else _files; fi
}
if [[ ${funcstack[1]} == _vcp ]]; then _vcp "$@"; else compdef _vcp vcp; fi
)";

constexpr std::string_view kFish = R"(# fish completion for vcp
function __vcp_complete
  set -l words (commandline -opc) (commandline -ct)
  set -l found ($words[1] complete -- $words[2..] 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c vcp -f -a '(__vcp_complete)'
)";

/// Tracks which subcommand and option the words typed so far have reached.
class Position {
 public:
  explicit Position(CLI::App& app) { enter(app); }

  void pass(const std::string& word) {
    if (word == "=" || is_in_program_arguments_) return;
    if (option_ != nullptr) return give(word);
    if (word.starts_with("-") && word.size() > 1) return pass_flag(word);
    for (CLI::App* verb : app_->get_subcommands([](CLI::App*) { return true; })) {
      if (verb->check_name(word)) return enter(*verb);
    }
    if (!arguments_.empty()) arguments_.pop_back();
    is_in_program_arguments_ = app_->get_positionals_at_end();
  }

  std::vector<Candidate> complete(const std::string& word, const ListIds& list) const {
    if (is_in_program_arguments_) return {};
    const std::string typed = word == "=" ? "" : word;
    std::vector<Candidate> found;
    if (option_ != nullptr) {
      add_values(*option_, list, found);
    } else if (typed.starts_with("-")) {
      add_flags(found);
    } else {
      add_verbs(found);
      if (!arguments_.empty()) add_values(*arguments_.back(), list, found);
    }
    std::erase_if(found, [&](const Candidate& each) { return !each.word.starts_with(typed); });
    return found;
  }

 private:
  void enter(CLI::App& app) {
    app_ = &app;
    arguments_ = app.get_options([](CLI::Option* option) { return option->get_positional(); });
    std::ranges::reverse(arguments_);
  }

  void pass_flag(const std::string& word) {
    const std::size_t equals = std::min(word.find('='), word.size());
    const std::string name = word.substr(0, equals);
    for (CLI::App* app = app_; app != nullptr; app = app->get_parent()) {
      option_ = app->get_option_no_throw(name);
      if (option_ != nullptr) break;
    }
    if (option_ != nullptr && option_->get_items_expected_max() == 0) option_ = nullptr;
    if (equals < word.size()) give(word.substr(equals + 1));
  }

  /// Consumes the value of the preceding flag, and applies it if the flag is global.
  void give(const std::string& value) {
    CLI::App* root = app_;
    while (root->get_parent() != nullptr) root = root->get_parent();
    if (option_ != nullptr && root->get_option_no_throw(option_->get_name()) == option_) {
      option_->add_result(value);
      option_->run_callback();
    }
    option_ = nullptr;
  }

  void add_verbs(std::vector<Candidate>& found) const {
    for (const CLI::App* verb : app_->get_subcommands([](CLI::App*) { return true; })) {
      if (verb->get_group().empty()) continue;  // hidden
      found.push_back({verb->get_name(), verb->get_description()});
    }
  }

  void add_flags(std::vector<Candidate>& found) const {
    for (const CLI::App* app = app_; app != nullptr; app = app->get_parent()) {
      for (const CLI::Option* option : app->get_options()) {
        for (const std::string& name : option->get_lnames()) {
          const bool known = std::ranges::find(found, "--" + name, &Candidate::word) != found.end();
          if (!known) found.push_back({"--" + name, option->get_description()});
        }
      }
    }
  }

  static void add_values(const CLI::Option& option, const ListIds& list,
                         std::vector<Candidate>& found) {
    if (const std::string choices = part_of_type(option, '{', '}'); !choices.empty()) {
      for (std::string& each : CLI::detail::split(choices, ',')) found.push_back({std::move(each)});
    }
    if (const IdKind* kind = id_kind(option.get_type_name()))
      std::ranges::move(list(*kind), std::back_inserter(found));
  }

  CLI::App* app_ = nullptr;
  std::vector<CLI::Option*> arguments_;  ///< remaining positional arguments, in reverse order
  CLI::Option* option_ = nullptr;        ///< the option that is waiting for its value, if any
  bool is_in_program_arguments_ = false;
};

}  // namespace

std::string_view completion_script(std::string_view shell) {
  return shell == "bash" ? kBash : shell == "zsh" ? kZsh : kFish;
}

std::vector<Candidate> complete(CLI::App& app, const std::vector<std::string>& words,
                                const ListIds& list) {
  Position position(app);
  for (std::size_t i = 0; i + 1 < words.size(); ++i) position.pass(words[i]);
  return position.complete(words.empty() ? "" : words.back(), list);
}

}  // namespace vcp::cli
