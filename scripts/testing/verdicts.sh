# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# The verdicts that scripts/test keeps in the user's cache. The file $inputs lists the present inputs.

# KEY/PART.log is the log of a pass, KEY/PART.skips has the circumstances of its skips, and KEY/PART.failed
# marks a failure. The date of turns/PART orders the parts, and last/PART has the part's last verdict and
# its commit.
verdicts=$cache/verdicts

# A step is as good as its worst part: one that failed, or else one without a verdict, or else the oldest.
show_verdicts() {
  local name part last verdict commit time hours row='%-14s %-8s %-16s %-10s %s\n'
  printf "$row" STEP VERDICT COMMIT AGE PART
  for name in "${long_steps[@]}"; do
    read -r verdict time commit part < <(for part in ${parts_of[$name]}; do
      last=$verdicts/last/$part verdict=none commit=- time=-
      [ ! -s "$last" ] || { read -r verdict commit <"$last" && time=$(date --reference "$last" +%s); }
      echo "$verdict $time $commit $part"
    done | sort --stable --key 1,1 --key 2,2n)
    [ "$time" = - ] || hours=$((($(date +%s) - time) / 3600)) time="$((hours / 24)) d $((hours % 24)) h"
    printf "$row" "$name" "$verdict" "$commit" "$time" "${part%"$name"}"
  done
}

# Prints the required parts, and then the others with the oldest verdict first, so that runs with a
# time limit take turns at them.
in_order() {
  local name
  for name in "$@"; do
    if belongs_to "$name" "${required_steps[@]}"; then
      echo "-1 $name"
    else
      echo "$(date --reference "$verdicts/turns/$name" +%s%N 2>/dev/null || echo 0) $name"
    fi
  done | sort --stable --numeric-sort --key 1,1 | cut -d ' ' -f 2
}

# Prints what decides whether each skip in a log would happen again. tests/allowed_skips.txt has the
# reasons. For any other, the answer never repeats.
circumstances_of_skips() {
  local reason
  sed -n 's/^Skipped: .*: //p' "$1" | sort --unique | while read -r reason; do
    echo "$reason"
    case $reason in
      'no AVX-512') list_instruction_sets ;;
      'no root') id --user ;;
      'no namespaces')
        unshare --net --pid --fork --mount-proc true && echo 'as this user'
        unshare --map-root-user --net --pid --fork --mount-proc true && echo 'as a mapped user'
        ;;
      'no micromamba') command -v micromamba ;;
      'no container engine') container_engine ;;
      *) date +%s%N ;;
    esac 2>/dev/null </dev/null || true
  done
}

# verdict_file PART: prints where a verdict on the present inputs belongs, without the file's ending.
verdict_file() {
  echo "$verdicts/$(key_of "$1" "$inputs")/$1"
}

# can_reuse PART: also sets `pass` to its verdict_file.
can_reuse() {
  pass=$(verdict_file "$1")
  [ -z "$again" ] && [ -e "$pass.log" ] && ! belongs_to "$1" "${plain_steps[@]}" &&
    [ "$(circumstances_of_skips "$pass.log")" = "$(cat "$pass.skips" 2>/dev/null)" ]
}

# has_steady_inputs PART BEFORE: whether no input was written since that list was made, even if it was then
# restored. A part may install tools for itself, though.
has_steady_inputs() {
  ! grep -qE '^(<|> [^@])' <(diff <(inputs_of "$1" "$2") <(inputs_of "$1" "$inputs")) &&
    ! grep -qxFf <(inputs_of "$1" "$2" | cut -f 1) \
      <(find . \( -path ./build -o -path ./.git \) -prune -o -newer "$2" ! -newer "$inputs" -printf '%P\n')
}

# keep_pass PART: stores a pass under the present inputs.
keep_pass() {
  local pass
  pass=$(verdict_file "$1")
  mkdir -p "${pass%/*}" && rm -f "$pass.failed"
  circumstances_of_skips "$results/$1.log" >"$pass.skips"
  install --mode=644 "$results/$1.log" "$pass.log"
}

# remember PART PASS COMMIT: stores the verdict of a part that began at that commit.
remember() {
  local name=$1
  mv "$inputs" "$inputs.before" && list_everything >"$inputs"
  [ "$verdict" = cut ] || echo "$verdict $3" >"$verdicts/last/$name"
  case $verdict in
    passed)
      touch "$verdicts/turns/$name"
      if has_steady_inputs "$name" "$inputs.before"; then keep_pass "$name"; fi
      ;;
    failed) rm -f "$2.log" "$verdicts/turns/$name" && install -D --mode=644 /dev/null "$2.failed" ;;
    # A part that was first and still did not finish must not keep the others from their turn.
    cut) [ $optional_runs != 1 ] || touch "$verdicts/turns/$name" ;;
  esac
}
