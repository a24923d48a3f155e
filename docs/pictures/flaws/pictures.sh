#!/bin/sh
# Draws docs/pictures/flaws/NAME.png anew, or for the named scenarios: what the visualizer shows where the
# run's first violation was committed. The same scenario gives the same bytes.
#
#     cargo build --release && cargo build --release -p odradek-visualizer
#     docs/pictures/flaws/pictures.sh [scenarios/flaws/NAME.toml ...]
#
# PROGRAMS names another folder with both programs.
set -eu
cd "$(dirname "$0")/../../.."
programs=${PROGRAMS:-${CARGO_TARGET_DIR:-target}/release}
[ $# -gt 0 ] || set -- docs/pictures/flaws/*.png
runs=$(mktemp -d)
trap 'rm -rf "$runs"' EXIT
for file in "$@"; do
    name=$(basename "${file%.*}")
    "$programs/odradek" run "scenarios/flaws/$name.toml" --verbose --out "$runs/$name" >"$runs/story"
    # For example: --at violation:1 --focus orders/0
    look=$(sed -n 's/^look:.* --at /--at /p' "$runs/story")
    [ -n "$look" ] || { echo "error: the run of $name names no moment to look at" >&2 && exit 1; }
    # shellcheck disable=SC2086 # these are several words
    "$programs/odradek-visualizer" render "$runs/$name" $look \
        --layout log --theme light --size 1200x640 --out "docs/pictures/flaws/$name.png"
    echo "docs/pictures/flaws/$name.png"
done
