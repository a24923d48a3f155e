# shellcheck shell=bash disable=SC2154
# The base of the scripts in real-kafka/, real-rabbitmq/ and real-activemq/, which run `odradek confirm` on a real broker.
# shellcheck source=tests/external/base.sh
. "$(dirname "${BASH_SOURCE[0]}")/base.sh"
if ! unshare --net true 2>/dev/null && ! unshare --user --map-root-user --net true 2>/dev/null; then
  fail "this machine allows no network namespaces, so nothing can run on a real broker"
fi
require ip:iproute2 nft:nftables pgrep:procps
require_program
cd "$here" || exit
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; rm -rf "$work"' EXIT

# Fails, and prints the output of the last command.
fail_with_output() { fail "$*"$'\n'"$(cat "$work/out" "$work/log")"; }

# processes NAME: the ids of those in the PID namespace of the process `inner`.
processes() { pgrep --ns "$inner" --nslist pid "$1"; }

assert_own_network() {
  for process in "$@"; do
    [ "$(readlink "/proc/$process/ns/net")" != "$(readlink /proc/self/ns/net)" ] || fail_with_output "process $process is in the machine's network"
  done
}

assert_processes_end() {
  for process in "$@"; do within 10 test ! -e "/proc/$process" || fail_with_output "process $process is left"; done
}

# assert_not_comparable ARGUMENT...: runs `odradek confirm`, which must end with status 4.
assert_not_comparable() {
  local status=0
  "$ODRADEK" confirm --json "$@" >"$work/out" 2>"$work/log" || status=$?
  [ "$status" = 4 ] || fail_with_output "status $status"
}

# compare_situations [NAME]...: runs these of the array `situations`, or all, and fails unless all agree. The caller defines `confirm NAME`.
# They run one at a time: brokers that compete for processors start late, and their outages grow.
compare_situations() {
  local name status differing=0
  for name in "$@"; do
    [[ " ${situations[*]} " == *" $name "* ]] || { echo "error: there is no situation $name; there are: ${situations[*]}" >&2 && exit 2; }
  done
  [ $# -gt 0 ] || set -- "${situations[@]}"
  for name in "$@"; do
    heading "$name"
    status=0
    confirm "$name" 2>"$work/log" || status=$?
    if [ "$status" -gt 1 ]; then cat "$work/log"; fi
    [ "$status" = 0 ] || differing=$((differing + 1))
  done
  printf '\n%s situations, %s do not agree\n' $# "$differing"
  [ "$differing" = 0 ]
}
