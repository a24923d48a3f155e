# shellcheck shell=bash disable=SC2154
# Sourced by the scripts that have an array `steps` and a function `run_step`.

if [ "${1:-}" = --list ]; then
  printf '%s\n' "${steps[@]}"
  exit
fi
if [ -n "${ODRADEK:-}" ]; then
  program=$(command -v "$ODRADEK") || { echo "error: ODRADEK is $ODRADEK, which is not a program" >&2 && exit 2; }
  ODRADEK=$(realpath "$program")
fi
cd "$(dirname "$0")/.." || exit
# RUSTFLAGS would replace `--cfg madsim` from .cargo/config.toml.
unset RUSTFLAGS CARGO_ENCODED_RUSTFLAGS

heading() { printf '\n==> [%d s] %s\n' "$SECONDS" "$*"; }

require_program() {
  if [ -z "${ODRADEK:-}" ]; then
    tests/external/require cc:gcc cc:libc6-dev
    cargo build --release
    ODRADEK=$(realpath "${CARGO_TARGET_DIR:-target}/release/odradek")
  fi
  export ODRADEK
}

# [STEP]...: runs these steps or all, even after one has failed. Ends with a line for each: its commit, its result and its time.
run_steps() {
  local step commit began status failures=0 results=()
  for step in "$@"; do
    if [[ " ${steps[*]} " != *" $step "* ]]; then
      echo "error: unknown step $step; the steps are: ${steps[*]}" >&2
      exit 2
    fi
  done
  [ $# -gt 0 ] || set -- "${steps[@]}"
  commit=$(git describe --always --dirty --exclude '*')

  for step in "$@"; do
    heading "$step"
    began=$SECONDS
    # Bash ignores `set -e` within a command that `||` or `if` tests, so the status is read afterwards.
    set +e
    (set -e; run_step "$step")
    status=$?
    set -e
    [ "$status" = 0 ] || failures=$((failures + 1))
    results+=("$(printf '%-20s %s %-6s %5d s' "$step" "$commit" "$([ "$status" = 0 ] && echo ok || echo FAILED)" $((SECONDS - began)))")
  done
  heading "results"
  printf '%s\n' "${results[@]}"
  [ "$failures" = 0 ]
}
