//! Tests of the timeline's rows, their labels and their stacking.

use trace::{BrokerList, EventKind, GroupState, Name, StopReason};

use super::labels::place_labels;
use super::row::{Bar, Chart, Row, Section, Style};
use super::rows::{Options, Rows};
use super::stack::{Slot, describe_omitted, line_up, trim};
use crate::layout::{Axis, Lanes, QueueLanes, Span, View};
use crate::model::Model;
use crate::model::tests::{TraceBuilder, orders};

fn full(model: &Model, width: f32) -> Rows {
    let view = View::whole(model, Axis::Time, width);
    Rows::full(model, &view, &Options::default(), &Lanes::of(model, &view), &QueueLanes::default())
}

fn row<'a>(rows: &'a Rows, name: &str) -> &'a Row {
    rows.all.iter().find(|row| row.name == name).unwrap_or_else(|| panic!("no row {name}"))
}

fn longest_labels(row: &Row) -> Vec<&str> {
    row.bars.iter().map(|bar| bar.labels[0].as_str()).collect()
}

fn measure(text: &str) -> f32 {
    text.chars().count() as f32 * 5.0
}

fn bar(x: f32, width: f32, style: Style, labels: &[&str]) -> Bar {
    let labels: Vec<String> = labels.iter().map(|label| (*label).to_owned()).collect();
    Bar::new(Span { x, width, index: 0, lasted: 0 }, style, labels, String::new())
}

fn placed(bars: &[Bar]) -> Vec<(&str, f32)> {
    place_labels(bars, 200.0, measure).iter().map(|label| (label.text, label.x)).collect()
}

fn named(section: Section, name: &str) -> Row {
    Row::new(section, name, Vec::new())
}

fn names<'a>(slots: &[Slot<'a>]) -> Vec<&'a str> {
    slots.iter().map(|slot| slot.row.name.as_str()).collect()
}

/// Broker 1 leads in two epochs and crashes. Broker 2 takes over, and broker 3 is idle.
fn failover() -> Model {
    let mut builder = TraceBuilder::new();
    for node in ["broker-1", "broker-2", "broker-3", "setup", "auditor"] {
        builder.emit(node, 0, EventKind::NodeStarted { incarnation: 0 });
    }
    builder.emit("broker-1", 0, EventKind::PartitionCreated { partition: orders(), replicas: BrokerList::new([1, 2]) });
    builder.decide(1, 0, &[2, 1]);
    builder.lead(1, 0);
    builder.decide(1, 1, &[1, 2]);
    builder.lead(1, 1);
    builder.emit("broker-1", 0, EventKind::NodeStopped { reason: StopReason::Crash });
    builder.decide(2, 2, &[2]);
    builder.lead(2, 2);
    builder.append(2, 0, 1, 2, 0);
    builder.model()
}

#[test]
fn a_leader_bar_changes_with_the_broker_and_not_with_the_epoch() {
    let rows = full(&failover(), 600.0);
    let leaders = row(&rows, "orders/0 leader");
    let [one, two] = ["broker-1", "broker-2"].map(|node| Style::Role(Name::new(node)));
    assert_eq!(leaders.bars.iter().map(|bar| bar.style).collect::<Vec<_>>(), [one, two, Style::Waiting]);
    assert_eq!(longest_labels(leaders), ["broker-1", "broker-2", "no leader, 2.0 s"]);
    assert_eq!(leaders.bars[0].description, "orders/0 led by broker-1 in epoch 0, and on into epoch 1");
}

#[test]
fn in_sync_replicas_are_listed_in_order_and_a_reordering_is_no_change() {
    let rows = full(&failover(), 600.0);
    let replicas = row(&rows, "orders/0 replicas");
    assert_eq!(longest_labels(replicas), ["in sync: 1, 2", "in sync: 2"]);
    assert_eq!(replicas.bars[1].style, Style::Degraded);
}

#[test]
fn nodes_that_never_stop_are_quiet_and_the_runners_nodes_have_no_row() {
    let rows = full(&failover(), 600.0);
    let nodes = rows.all.iter().filter(|row| row.section == Section::Nodes);
    let nodes: Vec<(&str, bool)> = nodes.map(|row| (row.name.as_str(), row.is_quiet)).collect();
    assert_eq!(nodes, [("broker-1", false), ("broker-2", true), ("broker-3", true)]);
    assert!(rows.all.iter().all(|row| !["setup", "auditor"].contains(&row.name.as_str())));
}

#[test]
fn a_repeated_generation_is_drawn_once_and_an_empty_group_does_not_rebalance() {
    let mut builder = TraceBuilder::new();
    let (preparing, stable) = (GroupState::PreparingRebalance, GroupState::Stable);
    for (state, generation, members) in [(preparing, 0, 1), (stable, 1, 1), (stable, 1, 1), (GroupState::Empty, 2, 0)] {
        let group = Name::new("mail");
        builder.emit("broker-1", 0, EventKind::GroupStateChanged { group, state, generation, members });
    }
    let rows = full(&builder.model(), 600.0);
    assert_eq!(longest_labels(row(&rows, "group mail")), ["rebalance, 1.0 s", "generation 1, 1 member", "no members"]);
}

#[test]
fn of_two_overlapping_waits_each_gets_a_label_in_its_visible_part() {
    let bars = [bar(0.0, 100.0, Style::Waiting, &["9.1 s"]), bar(10.0, 50.0, Style::Waiting, &["8.1 s"])];
    assert_eq!(placed(&bars), [("8.1 s", 22.5), ("9.1 s", 63.0)]);
}

#[test]
fn an_abort_of_an_instant_is_visible_and_labelled_beside_its_bar() {
    let commits = bar(0.0, 200.0, Style::Neutral(0), &["a label that is too long for either side"]);
    let bars = [commits, bar(100.0, 0.1, Style::Aborted, &["aborted"]), bar(195.0, 0.1, Style::Aborted, &["aborted"])];
    assert_eq!(bars[1].span.width, 4.0);
    assert_eq!(placed(&bars), [("aborted", 157.0), ("aborted", 107.0)]);
}

#[test]
fn no_two_labels_of_a_row_overlap_at_any_width() {
    let mut crowded = TraceBuilder::new();
    for number in 0..12 {
        crowded.fault(&format!("f{number}"), "kill-client", "mail-service-0");
        crowded.emit("world", 0, EventKind::FaultEnded { fault: Name::new(&format!("f{}", number / 2 * 2)) });
    }
    for model in [Model::example(), crowded.model(), failover()] {
        for width in [40.0, 300.0, 730.0, 1500.0] {
            let overview = Rows::overview(&model, &View::whole(&model, Axis::Time, width), &Options::default());
            assert!(overview.all.iter().filter(|row| matches!(row.section, Section::Faults(_))).count() <= 3);
            for row in [full(&model, width), overview].iter().flat_map(|rows| rows.all.iter().chain([&rows.phases])) {
                let mut labels = place_labels(&row.bars, width, measure);
                labels.sort_by(|a, b| a.x.total_cmp(&b.x));
                assert!(labels.iter().all(|it| !it.text.is_empty() && it.x >= 0.0 && it.x + it.width <= width));
                assert!(
                    labels.windows(2).all(|pair| pair[0].x + pair[0].width < pair[1].x),
                    "{}: {labels:?}",
                    row.name
                );
            }
        }
    }
}

#[test]
fn two_runs_get_the_same_rows_in_the_same_order_and_one_scale_of_lag() {
    let lag = |most: i64| Row { chart: Chart::Lag(vec![most]), ..named(Section::Lags, "mail lag") };
    let node = |is_quiet: bool| Row { is_quiet, ..named(Section::Nodes, "broker-1") };
    let left = [named(Section::Faults(0), "faults"), lag(6), node(true)];
    let right = [named(Section::Faults(0), "faults"), named(Section::Faults(1), ""), lag(42), node(false)];
    for own in [0, 1] {
        let slots = line_up([&left, &right], own);
        assert_eq!(names(&slots), ["faults", "", "mail lag", "broker-1"]);
        assert_eq!((slots[1].is_own, slots[2].scale, slots[3].is_quiet), (own == 1, 42, false));
        assert_eq!(slots[2].row.chart.peak(), [6, 42][own]);
    }
}

#[test]
fn a_low_overview_keeps_the_selection_and_the_changing_rows_and_counts_the_others() {
    let quiet = |section: Section, name: &str| Row { is_quiet: true, ..named(section, name) };
    let rows = [
        named(Section::Faults(0), "faults"),
        quiet(Section::Services, "idle"),
        named(Section::Services, "waiting"),
        named(Section::Leaders, "changing"),
        quiet(Section::Leaders, "stable"),
        Row { is_selected: true, ..quiet(Section::Leaders, "selected") },
    ];
    let mut slots = line_up([&rows, &[]], 0);
    let removed = trim(&mut slots, 4);
    assert_eq!(names(&slots), ["faults", "waiting", "changing", "selected"]);
    assert_eq!(describe_omitted(&removed, 2, "partition").unwrap(), "and 1 more service, 3 more partitions");
}
