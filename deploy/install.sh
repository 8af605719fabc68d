#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# VCP_INVITATION=SECRET sh install.sh URL [FLAG...]
# Fetches vcp-node from the coordinator at URL, checks its hash, and runs `vcp-node join FLAG...`.
# The line from `vcp nodes invite` has checked the hash of this script. The download therefore needs
# no trusted certificate, and it sends no secret.
set -eu

# The coordinator fills in the hashes of the programs that it offers, and of their machine code.
sha256_amd64=
sha256_arm64=
code_sha256_amd64=
code_sha256_arm64=

stop() {
  printf '%s\n' "$@" >&2
  exit 1
}

download() {
  if command -v curl >/dev/null; then
    curl -fsSk --connect-timeout 30 --speed-limit 1 --speed-time 60 -o "$2" "$1"
  elif wget -V >/dev/null 2>&1; then
    wget -q --no-check-certificate -t 1 -T 60 -O "$2" "$1"
  else
    # This is BusyBox, of which some builds crash on -T.
    wget -q --no-check-certificate -O "$2" "$1"
  fi
}

# The coordinator serves only a few downloads at a time.
download_patiently() {
  attempt=1
  until download "$@"; do
    [ "$attempt" -lt 10 ] || return 1
    echo "The download failed; trying again in $((attempt * 2)) seconds." >&2
    sleep $((attempt * 2))
    attempt=$((attempt + 1))
  done
}

# Sets $program to a new file that can be run. Any of these folders may be mounted with noexec.
make_program_file() {
  for folder in "${HOME:-/tmp}" "${TMPDIR:-/tmp}" /var/tmp; do
    program=$(mktemp "$folder/.vcp-node.XXXXXX") || continue
    echo '#!/bin/sh' >"$program" && chmod 700 "$program" && "$program" && return
    rm -f "$program"
  done 2>/dev/null
  stop "Your home folder and the temporary folders are all full, read-only or mounted with noexec." \
    "Set TMPDIR to a folder from which programs can run, and paste the line again."
}

url=$1
shift
by_hand="If you can install vcp-node on this machine in another way, join with:
  VCP_INVITATION=... vcp-node join --coordinator $url"

system="$(uname -s) on $(uname -m)"
case $system in
  "Linux on x86_64") architecture=amd64 sha256=$sha256_amd64 code_sha256=$code_sha256_amd64 ;;
  "Linux on aarch64" | "Linux on arm64")
    architecture=arm64 sha256=$sha256_arm64 code_sha256=$code_sha256_arm64
    ;;
  *) stop "This machine runs $system, but vcp-node needs 64-bit Linux on x86_64 or aarch64." ;;
esac
[ -n "$sha256" ] || stop "The coordinator has no vcp-node for $architecture." \
  "Ask its operator to put vcp-node-linux-$architecture into the folder node_programs," \
  "and to send a new invitation." "$by_hand"

make_program_file
archive=
trap 'rm -f "$program" ${archive:+"$archive"}' EXIT
trap 'exit 1' HUP INT TERM

echo "Fetching vcp-node from $url" >&2
download_patiently "$url/join/vcp-node/$architecture" "$program" ||
  stop "Cannot fetch vcp-node from $url. Paste the line again later, or ask for a new one."
[ "$(sha256sum <"$program")" = "$sha256  -" ] ||
  stop "The vcp-node from $url does not have the right hash, so it was not run." \
    "Ask for a new invitation. If that fails too, something on the network changes downloads."

"$program" --version >/dev/null || stop "The coordinator's vcp-node cannot start on this machine." \
  "It may need libraries or a kernel that this system lacks, or the coordinator's copy may be" \
  "damaged; see the error above. Ask the operator to check it or to offer a static build, or" \
  "install the missing libraries and paste the line again." \
  "$by_hand"

# The machine code only saves time, so the machine also joins without it.
unset VCP_JOIN_CODE_ARCHIVE
if [ -n "$code_sha256" ] && archive=$(mktemp "$program.XXXXXX"); then
  echo "Fetching its machine code" >&2
  if download_patiently "$url/join/machine-code/$architecture" "$archive" &&
    [ "$(sha256sum <"$archive")" = "$code_sha256  -" ]; then
    exec 8<"$archive"
    export VCP_JOIN_CODE_ARCHIVE=/proc/self/fd/8
  else
    echo "The machine code did not arrive intact, so the node will compile what it needs." >&2
  fi
  rm -f "$archive"
fi

# The program runs from an open file, so that nothing is left behind whatever happens to it.
exec 9<"$program"
rm "$program"
export VCP_COORDINATOR="$url"
exec /proc/self/fd/9 join "$@"
