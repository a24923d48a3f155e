#!/bin/sh
# Draws the pictures of README.md, the manual and crates/visualizer/SYMBOLS.md. report.png comes from
# tests/external/browser/run; those of the flaws are drawn by docs/pictures/flaws/pictures.sh.
#
#     cargo build --release && cargo build --release -p odradek-visualizer
#     docs/pictures/pictures.sh
#
# PROGRAMS names another folder with both programs.
set -eu
cd "$(dirname "$0")/../.."
programs=${PROGRAMS:-${CARGO_TARGET_DIR:-target}/release}
runs=$(mktemp -d)
trap 'rm -rf "$runs"' EXIT

# SCENARIO OPTION...: runs it into the folder that `draw` reads.
run() {
    rm -rf "$runs/run"
    "$programs/odradek" run "$@" --out "$runs/run" >/dev/null
}

# FILE OPTION...
draw() {
    file=docs/pictures/$1
    shift
    "$programs/odradek-visualizer" render "$runs/run" "$@" --out "$file"
    echo "$file"
}

investigate() { draw "$@" --layout investigate --size 1500x860; }

run mail
draw mail-failover.gif --from 9s --to 23s --seconds 14 --size 1280x720 --editor
run broker-outage-is-invisible
# The fork that a right-click on broker-3 starts.
{ cat "$runs/run/plan.toml" && printf '[[fault]]\nid = "fork-1"\nat = "15s"\nkind = "crash"\nnode = "broker-3"\ndown = "25s"\n'; } >"$runs/fork.toml"
"$programs/odradek" run "$runs/fork.toml" --out "$runs/fork" >/dev/null || [ $? = 1 ]
draw beside.png --beside "$runs/fork" --at 30s --size 1500x860
run crates/visualizer/ui/tests/data/large.toml
draw health.png --at 28s --layout health --size 1440x900
run multicast --variant rabbitmq
draw watch-rabbitmq.png --at 20s --theme light --size 1280x800
run split-brain
draw split-brain.png --at 40s --focus orders/0 --layout events --size 1500x860
run acks-one-loses
investigate investigate.png --at violation:1 --focus orders/0 --theme light
investigate record.png --at violation:1 --focus orders/0:283
cp crates/visualizer/ui/tests/snapshots/editor-dark.png docs/pictures/editor.png
cp crates/visualizer/ui/tests/snapshots/lesson-dark.png docs/pictures/lesson.png
run rebalance-storm --variant eager
draw rebalance-storm.png --at 45s --focus email/0 --theme light --layout events --size 1500x860
draw topics.png --at 40s --layout topics --size 1440x860
run rabbitmq/mail
investigate queues.png --at 30s --focus shop-0:200
run activemq/amqp-or-jms --variant jms
investigate activemq.png --at 12s --focus shop-0:33
run flaws/fast-failover-divergence
draw logs.png --at violation:1 --focus orders/0 --layout log --theme light --size 1200x640
