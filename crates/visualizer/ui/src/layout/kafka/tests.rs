//! Tests of the replica logs and of the leader, ISR and controller lanes.

use trace::{EventKind, Name, StopReason};

use crate::layout::*;
use crate::model::Model;
use crate::model::tests::{TraceBuilder, orders};

fn logs_at(model: &Model, index: usize, view: &LogView) -> ReplicaLogs {
    replica_logs(model, &model.state_at(index), index, view)
}

fn view(first: f64, cell: f32) -> LogView {
    LogView { partition: orders(), first, cell, width: 600.0, graveyard: false }
}

/// Broker 1 leads and is cut off with two unreplicated records. Broker 2 takes over.
fn split_brain() -> TraceBuilder {
    let mut builder = TraceBuilder::new();
    for broker in 1..=3 {
        builder.emit(&format!("broker-{broker}"), 0, EventKind::NodeStarted { incarnation: 0 });
    }
    builder.emit(
        "broker-1",
        0,
        EventKind::PartitionCreated { partition: orders(), replicas: trace::BrokerList::new([1, 2, 3]) },
    );
    builder.decide(1, 0, &[1, 2, 3]);
    builder.lead(1, 0);
    builder.follow(2, 0, 1);
    builder.follow(3, 0, 1);
    for broker in 1..=3 {
        builder.append(broker, 0, 4, 0, 40);
    }
    builder.append(1, 4, 1, 0, 41);
    builder.append(1, 5, 1, 0, 42);
    builder.lead(2, 1);
    builder.decide(2, 1, &[2, 3]);
    builder.follow(3, 1, 2);
    builder.append(2, 4, 2, 1, 50);
    builder.append(3, 4, 2, 1, 50);
    builder
}

#[test]
fn rows_come_leader_first_then_in_sync_then_out_of_sync_then_offline() {
    let mut builder = split_brain();
    builder.emit("broker-3", 0, EventKind::NodeStopped { reason: StopReason::Crash });
    let model = builder.model();
    let logs = logs_at(&model, model.len() - 1, &view(0.0, 20.0));
    let actual: Vec<_> = logs.rows.iter().map(|row| (row.broker, row.standing)).collect();
    assert_eq!(actual, [(2, Standing::Leader), (1, Standing::OutOfSync), (3, Standing::Offline)]);
    assert!(logs.rows[1].preferred && !logs.rows[0].preferred);
}

#[test]
fn a_split_brain_shows_both_leaders_and_the_diverged_offsets() {
    let model = split_brain().model();
    let logs = logs_at(&model, model.len() - 1, &view(0.0, 20.0));
    assert_eq!((logs.leader, logs.believed_leaders.as_slice()), (Some(2), &[1, 2][..]));
    let row = |broker: i32| logs.rows.iter().find(|row| row.broker == broker).unwrap();
    assert_eq!(row(1).diverged, [(4, 6)]);
    assert!(row(2).diverged.is_empty() && row(3).diverged.is_empty());
    let diverged: Vec<_> = row(1).cells.iter().filter(|cell| cell.diverged).map(|cell| cell.offset).collect();
    assert_eq!(diverged, [4, 5]);
    assert!(row(1).cells[4].label(Name::new("broker-1")).contains("broker-1 offset 4 epoch 0, diverged"));
}

#[test]
fn a_shorter_or_a_longer_log_that_agrees_does_not_diverge() {
    let mut builder = TraceBuilder::new();
    builder.decide(1, 0, &[1, 2, 3]);
    for (broker, batches) in [(1, 100), (2, 60), (3, 140)] {
        (0..batches).for_each(|n| {
            builder.append(broker, n, 1, 0, n as u32);
        });
    }
    let model = builder.model();
    let logs = logs_at(&model, model.len() - 1, &view(0.0, 1.0));
    assert!(logs.rows.iter().all(|row| row.diverged.is_empty()), "{:?}", logs.rows);
}

/// With a flaw, logs can agree again after a range in which they differ. A binary search would miss that range.
#[test]
fn logs_that_agree_again_diverge_only_in_between() {
    let mut builder = TraceBuilder::new();
    builder.decide(1, 2, &[1, 2]);
    for broker in [1, 2] {
        (0..10).for_each(|n| {
            builder.append(broker, n, 1, 0, n as u32);
        });
        (10..13).for_each(|n| {
            builder.append(broker, n, 1, broker - 1, 100 * broker as u32);
        });
        (13..40).for_each(|n| {
            builder.append(broker, n, 1, 2, n as u32);
        });
    }
    builder.lead(1, 2);
    builder.follow(2, 2, 1);
    let model = builder.model();
    let last = model.len() - 1;
    let logs = logs_at(&model, last, &view(0.0, 20.0));
    assert!(logs.rows[0].diverged.is_empty());
    assert_eq!(logs.rows[1].diverged, [(10, 13)]);
    let cells: Vec<_> = logs.rows[1].cells.iter().filter(|cell| cell.diverged).map(|cell| cell.offset).collect();
    assert_eq!(cells, [10, 11, 12]);
    assert_eq!(diverged(&model, &model.state_at(last), orders()), [(10, 13)]);
}

#[test]
fn epoch_runs_are_clipped_to_the_view() {
    let model = split_brain().model();
    let logs = logs_at(&model, model.len() - 1, &view(2.0, 100.0));
    let leader = &logs.rows[0];
    let actual: Vec<_> = leader.runs.iter().map(|run| (run.from, run.to, run.epoch, run.x, run.width)).collect();
    assert_eq!(actual, [(0, 4, 0, 0.0, 200.0), (4, 6, 1, 200.0, 200.0)]);
    assert_eq!(leader.cells.iter().map(|cell| cell.offset).collect::<Vec<_>>(), [2, 3, 4, 5]);
    assert!(!leader.cells[0].batch_first && leader.cells[2].batch_first);
}

#[test]
fn small_cells_have_no_text_and_tiny_ones_are_only_runs() {
    let model = split_brain().model();
    for (cell, detail) in [(14.0, Detail::Text), (13.9, Detail::Quads), (3.0, Detail::Quads), (2.9, Detail::Density)] {
        let logs = logs_at(&model, model.len() - 1, &view(0.0, cell));
        assert_eq!(logs.detail, detail);
        assert_eq!(logs.rows[0].cells.is_empty(), detail != Detail::Text);
        assert!(!logs.rows[0].runs.is_empty());
    }
}

#[test]
fn truncated_batches_show_for_a_second_unless_old_removals_are_enabled() {
    let mut builder = split_brain();
    let cut = builder.emit("broker-1", 0, EventKind::Truncated { partition: orders(), to: 4, from: 6 }) as usize - 1;
    builder.follow(1, 1, 2);
    builder.append(1, 4, 2, 1, 50);
    let model = builder.model();
    let ghosts = |index: usize, graveyard: bool| {
        let logs = logs_at(&model, index, &LogView { graveyard, ..view(0.0, 20.0) });
        logs.rows.iter().find(|row| row.broker == 1).unwrap().ghosts.clone()
    };
    assert!(ghosts(cut - 1, true).is_empty());
    let fresh = ghosts(cut, false);
    assert_eq!((fresh.len(), fresh[0].from, fresh[0].to, fresh[0].fresh), (1, 4, 6, true));
    assert!(ghosts(cut + 2, false).is_empty());
    assert_eq!(ghosts(cut + 2, true).len(), 1);
}

#[test]
fn the_bundled_trace_shows_record_text_and_lost_acknowledged_records() {
    let model = Model::example();
    let healed = model.outline().faults[0].ended.unwrap().0;
    let logs = logs_at(&model, healed, &view(280.0, 60.0));
    assert!(logs.lost.iter().any(|lost| lost.offset == 283 && lost.epoch == 0 && lost.on == [1]), "{:?}", logs.lost);
    let old = logs.rows.iter().find(|row| row.broker == 1).unwrap();
    assert_eq!(old.diverged.first().map(|(from, _)| *from), Some(283));
    let cell = old.cells.iter().find(|cell| cell.offset == 284).unwrap();
    assert!(cell.lost && cell.diverged);
    assert!(cell.text.as_ref().unwrap().value.starts_with("order 284 of"));
    let before = model.outline().faults[0].index;
    assert!(logs_at(&model, before, &view(0.0, 2.0)).lost.is_empty());
    let flag = logs.consumers.iter().find(|flag| flag.client == Name::new("mail-service-0")).unwrap();
    assert!(flag.position.is_some() && flag.processed_to > 0);
}

#[test]
fn no_record_is_lost_or_diverged_before_the_first_fault() {
    let model = Model::example();
    for index in (0..model.outline().faults[0].index).step_by(500) {
        let state = model.state_at(index);
        let logs = replica_logs(&model, &state, index, &LogView::fit(&state, orders(), 800.0));
        assert!(logs.lost.is_empty(), "at {index}: {:?}", logs.lost);
        assert!(logs.rows.iter().all(|row| row.diverged.is_empty()), "at {index}");
    }
}

#[test]
fn the_controller_lane_shows_terms_gaps_and_overlaps() {
    let mut builder = TraceBuilder::new();
    builder.emit("controller-1", 0, EventKind::ControllerElected { epoch: 1 });
    builder.emit("controller-1", 0, EventKind::NodeStopped { reason: StopReason::Crash });
    builder.emit("controller-2", 0, EventKind::ControllerElected { epoch: 2 });
    builder.emit("controller-3", 0, EventKind::ControllerElected { epoch: 3 });
    builder.emit("controller-2", 0, EventKind::ControllerResigned { epoch: 2 });
    let model = builder.model();
    let lane = controller_lane(&model, &View::whole(&model, Axis::Rank, 1_000.0));
    let terms: Vec<_> = lane.blocks.iter().map(|(controller, _)| (controller.node.as_str(), controller.to)).collect();
    assert_eq!(terms, [("controller-1", Some(1)), ("controller-2", Some(4)), ("controller-3", None)]);
    let begin = |spans: &[Span]| spans.iter().map(|span| span.index).collect::<Vec<_>>();
    assert_eq!((begin(&lane.gaps), begin(&lane.overlaps)), (vec![1], vec![3]));
}

#[test]
fn leader_lanes_show_gaps_and_split_brain() {
    let mut builder = TraceBuilder::new();
    builder.lead(1, 0);
    builder.lead(2, 1);
    builder.follow(1, 1, 2);
    builder.emit("broker-2", 0, EventKind::NodeStopped { reason: StopReason::Crash });
    builder.lead(1, 2);
    builder.lead(1, 3);
    builder.append(1, 0, 1, 3, 1);
    let model = builder.model();
    let view = View::whole(&model, Axis::Rank, 70.0);
    let lane = &leader_lanes(&model, &view, &[orders()])[0];
    let blocks: Vec<_> = lane.blocks.iter().map(|block| (block.broker, block.epoch, block.row, block.x)).collect();
    assert_eq!(blocks, [(1, 0, 0, 0.0), (2, 1, 1, 10.0), (1, 2, 0, 40.0), (1, 3, 0, 50.0)]);
    let spans = |spans: &[Span]| spans.iter().map(|span| (span.x, span.width)).collect::<Vec<_>>();
    assert_eq!(spans(&lane.overlaps), [(10.0, 10.0)]);
    assert_eq!(spans(&lane.gaps), [(30.0, 10.0)]);
    assert!(leader_lanes(&model, &view, &[trace::Partition::new("none", 0)])[0].blocks.is_empty());
}

#[test]
fn isr_segments_are_contiguous() {
    let model = Model::example();
    let view = View::whole(&model, Axis::Time, 900.0);
    let lane = &isr_lanes(&model, &view, &[orders()])[0];
    assert_eq!(lane.replication, 3);
    assert!(lane.steps.len() >= 3);
    for pair in lane.steps.windows(2) {
        assert!((pair[0].x + pair[0].width - pair[1].x).abs() < 0.01);
    }
    assert!((lane.steps.last().map_or(0.0, |step| step.x + step.width) - 900.0).abs() < 0.01);
}

#[test]
fn share_group_shows_ready_and_unacknowledged_records_like_a_queue() {
    let (group, partition, member) = (Name::new("mail"), orders(), Name::new("m"));
    let (client, instance) = (Name::new("mail-0"), Name::new(""));
    let mut builder = TraceBuilder::new();
    builder.decide(1, 0, &[1]);
    builder.lead(1, 0);
    builder.append(1, 0, 10, 0, 40);
    for kind in [
        EventKind::HighWatermarkMoved { partition, to: 10, leader_epoch: 0, leading: true },
        EventKind::MemberJoined { group, member, instance, client, generation: 1 },
        EventKind::SharePartitionLoaded { group, partition, start_offset: 2, leader_epoch: 0 },
        EventKind::ShareRecordsAcquired { group, partition, first: 2, last: 4, member, client, delivery_count: 1 },
    ] {
        builder.emit("broker-1", 0, kind);
    }
    let model = builder.model();
    let subject = super::subject::describe_group(&model, model.last_state(), group);
    let facts: Vec<(&str, &str)> = subject.facts.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    assert_eq!(subject.title, "share group mail");
    assert_eq!(facts[2..5], [("ready", "5"), ("unacknowledged", "3"), ("consumers", "mail-0")]);
    assert_eq!(model.lag(model.last_state(), group, partition), Some(8));
}
