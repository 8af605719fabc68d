# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Loads the parts of scripts/test, and lists the inputs of each. To be sourced after lib.sh.
#
# An input is a line with a name, a tab and a value. The names are the project's files, and these:
#   @tool/NAME     a program, or a Debian package together with those that it depends on
#   @cpu/NAME      an instruction set of the processor
#   @setting/NAME  a variable that chooses tests, compilers or the programs under test

declare -A titles parts_of step_of usual_minutes rules_of commands groups

# expand RULE...: sets `expanded` to the rules, with each group replaced by its own.
expand() {
  local rule members
  expanded=''
  for rule in "$@"; do
    members=${groups[${rule#!}]:-" ${rule#!}"}
    [[ $rule != '!'* ]] || members=${members// / !}
    expanded+=$members
  done
}

# unread GROUP RULE...
unread() {
  expand "${@:2}" && groups[$1]=$expanded
}

# step NAME TITLE: begins a step, to which the following parts belong.
step() {
  current_step=$1 titles[$1]=$2
}

# part NAME MINUTES 'RULE...' COMMAND...: adds the part STEP.NAME, or for "-" the step's only part.
part() {
  local name=$current_step words
  [ "$1" = - ] || name+=.$1 titles[$name]="${titles[$current_step]}: $1"
  [[ $2 =~ ^[0-9]+$ && -z ${commands[$name]:-} ]] || die "the part $name needs minutes, and a name of its own"
  read -ra words <<<"$3" && expand "${words[@]}"
  parts_of[$current_step]+=" $name" step_of[$name]=$current_step
  usual_minutes[$name]=$2 rules_of[$name]=$expanded
  printf -v "commands[$name]" '%q ' "${@:4}"
}

# shares COUNT NAME MINUTES 'RULE...' COMMAND...
shares() {
  local number
  for ((number = 1; number <= $1; number++)); do part "$2-$number" "${@:3}" $number "$1"; done
}

# load_parts FOLDER: replaces the parts with those of a copy of scripts/.
load_parts() {
  local files=("$1/testing/commands.sh" "$1/steps.sh")
  titles=() parts_of=() step_of=() usual_minutes=() rules_of=() commands=() groups=()
  mapfile -t defined < <(sed -nE 's/^(function +)?([-[:alnum:]_]+)( *\(\)|=).*/\2/p' "${files[@]}")
  exports=$(sed -n '/^export /p' "${files[@]}")
  # shellcheck source=/dev/null
  . "$1/testing/unread.sh" && . "$1/testing/commands.sh" && . "$1/steps.sh"
}

project_git() {
  git -C "$root" -c safe.directory="$root" -c core.quotePath=false -c core.fileMode=true "$@"
}

is_repository() {
  [ "$(project_git rev-parse --show-toplevel 2>/dev/null)" -ef "$root" ]
}

# Lists the files of the checkout, also those that are new. A separate index leaves git's own alone.
list_files() {
  local index=$scratch/index
  rm -f "$index"
  if is_repository; then
    project_git ls-files -z --cached --others --exclude-standard >"$index.names"
    GIT_INDEX_FILE=$index project_git update-index -z --add --remove --info-only --stdin <"$index.names"
    GIT_INDEX_FILE=$index project_git ls-files --stage | sed -E 's/^(\w+ \w+) 0\t(.*)/\2\t\1/'
  else
    printf 'unknown files\t%s\n' "$(date +%s%N)" # Without git, no key may ever match.
  fi
}

# list_files_at COMMIT
list_files_at() {
  project_git ls-tree -r "$1" | sed -E 's/^(\w+) \w+ (\w+)\t(.*)/\3\t\1 \2/'
}

list_packages() {
  command -v dpkg-query >/dev/null || return 0
  dpkg-query --show --showformat '${db:Status-Status}\t${Package}\t${Version}\t${Pre-Depends},${Depends}\n' |
    awk -F '\t' -v wanted="$("$root/scripts/install-dependencies" --list)" '
      function versions(name,   text, needs, count, i, choices, j) {
        if (!(name in version) || seen[name] == top) return ""
        seen[name] = top
        count = split(depends[name], needs, ",")
        for (i = 1; i <= count; i++) {
          # The first alternative that is installed counts.
          for (j = split(needs[i], choices, "|"); j > 1; j--)
            if (!(choices[j - 1] in version)) choices[j - 1] = choices[j]
          text = text versions(choices[1])
        }
        return name "=" version[name] " " text
      }
      $1 == "installed" { gsub(/ |\([^)]*\)|:any/, "", $4); version[$2] = $3; depends[$2] = $4 }
      END {
        for (top in version) if (index(" " wanted " ", " " top " ")) print "@tool/" top "\t" versions(top)
      }'
}

# These often come from elsewhere than Debian.
list_programs() {
  local command
  for command in {"${CXX:-c++}",cmake,ninja,python3,rustc,node,java}' --version' 'go version'; do
    printf '@tool/%s\t%s\n' "${command%% *}" \
      "$(cd "$root" && PATH=$PATH:~/.cargo/bin GOTOOLCHAIN=local $command 2>/dev/null | sed -n 1p)"
  done
}

list_instruction_sets() {
  { uname -m && grep -m 1 -E '^(flags|Features)' /proc/cpuinfo; } | tr ' ' '\n' |
    sed -nE 's/^(x86_64|aarch64|abm|adx|v?aes|asimd|avx|bmi|f16c|fma|gfni|v?pclmul|popcnt|sha|s?sse|sve).*/@cpu\/&\tyes/p'
}

list_settings() {
  env | sed -nE 's/^(CC|CXX|(C|CXX|LD|RUST)FLAGS|LSAN_OPTIONS|GTEST_FILTER|PYTEST_ADDOPTS|VCP_\w*(WASM|SUITE|FLOWER|PACKAGES|BROWSER|EXHAUSTIVE))=/@setting\/\1\t/p'
}

list_everything() {
  list_files
  { list_packages && list_programs && list_instruction_sets && list_settings; } | LC_ALL=C sort
}

# Prints a part's command, with the functions and variables of the two files that it can reach.
definition_of() {
  local text=$exports$'\n'${commands[$1]} before='' name
  local -A is_included
  while [ "$text" != "$before" ]; do
    before=$text
    for name in "${defined[@]}"; do
      [[ $text == *"$name"* && -z ${is_included[$name]:-} ]] || continue
      is_included[$name]=1 text+=$'\n'$(declare -f "$name" || declare -p "$name")
    done
  done
  printf '%s\n' "$text"
}

# filter_inputs read|unread PART LIST: prints the lines of the list that the part reads, or the others.
filter_inputs() {
  awk -F '\t' -v wanted="$1" -v rules="${rules_of[$2]}" '
    BEGIN { for (i = split(rules, words, " "); i > 0; i--) rule[words[i]] }
    function judgement(path,   ending) {
      ending = path
      if (sub(/.*\./, "!*.", ending) && ending in rule) return "read"
      do {
        if ("!" path in rule) return "read"
        if (path in rule) return "unread"
      } while (sub(/[^\/]+\/?$/, "", path))
      return "read"
    }
    judgement($1) == wanted' "$3"
}

# inputs_of PART LIST
inputs_of() {
  filter_inputs read "$1" "$2"
  printf 'its commands\t%s\n' "$(definition_of "$1" | sha256sum)"
}

# key_of PART LIST
key_of() {
  inputs_of "$1" "$2" | sha256sum | cut -d ' ' -f 1
}

# changes_since COMMIT PART...: prints each part whose files or commands differ from that commit's, with
# the first such file. Commits from before release 0.7.0 have no parts, so today's commands stand in.
changes_since() {
  local old=$scratch/old name
  mkdir "$old" && list_files_at "$1" >"$old/then" && list_files >"$old/now"
  (
    if project_git cat-file -e "$1:scripts/testing" 2>/dev/null; then
      project_git archive "$1:scripts" | tar -x -C "$old"
      load_parts "$old"
    fi
    for name in "${@:2}"; do
      [ -z "${commands[$name]:-}" ] || inputs_of "$name" "$old/then" >"$old/$name.inputs"
    done
  )
  for name in "${@:2}"; do
    if [ -e "$old/$name.inputs" ]; then
      inputs_of "$name" "$old/now" | LC_ALL=C sort - "$old/$name.inputs" | uniq --unique | cut -f 1 | uniq |
        awk -v name="$name" 'NR == 1 { first = $0 } END { if (NR) print name, first (NR > 1 ? " and " NR - 1 " more" : "") }'
    else
      echo "$name it is new"
    fi
  done
}
