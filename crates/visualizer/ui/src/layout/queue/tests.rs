//! Tests of the layouts of queues.

use trace::{EventKind, Name};

use crate::layout::{Axis, View, queue_details, queue_lanes, queue_rows, result_table};
use crate::model::Model;
use crate::model::queue_tests::{failover, id, mail};

fn lanes(model: &Model, width: f32) -> crate::layout::QueueLanes {
    queue_lanes(model, &View::whole(model, Axis::Time, width), None)
}

#[test]
fn the_peak_and_the_dead_letters_are_the_same_at_any_width() {
    let model = failover().model();
    for width in [1.0, 7.0, 900.0] {
        let lane = &lanes(&model, width).queues[0];
        assert_eq!((lane.peak(), lane.dead_letters()), (2, 1), "at {width} points");
    }
}

#[test]
fn a_crash_leaves_a_queue_without_a_leader_and_a_deletion_does_not() {
    let mut builder = failover();
    builder.emit("broker-2", 0, EventKind::QueueDeleted { queue: mail(), reason: Name::new("client"), index: 2 });
    builder.emit("world", 0, EventKind::RunEnded);
    let model = builder.model();
    let gaps: Vec<u64> = lanes(&model, 900.0).queues[0].leaders.gaps.iter().map(|gap| gap.lasted).collect();
    assert_eq!(gaps, [3_000_000_000]);
    assert_eq!(result_table(&model).rows.last().unwrap().waited, "no leader for 3.0 s");
}

#[test]
fn the_table_and_the_counts_show_the_queue_at_the_focus() {
    let model = failover().model();
    let sentence = |index| queue_rows(&model.state_at(index))[0].sentence();
    assert_eq!(sentence(8), "leader none for 2.0 s, 1 ready, 0 unacknowledged, 0 dead-lettered");
    assert_eq!(sentence(15), "leader broker-2, 0 ready, 1 unacknowledged, 1 dead-lettered");
    let state = model.state_at(15);
    let counts = |index| model.channel_counts(&model.state_at(index));
    assert_eq!([counts(8).leaderless, counts(15).leaderless, counts(15).degraded], [1, 0, 1]);
    let messages = queue_details(&model, &state, 15, mail()).messages;
    assert_eq!(messages, [(id(1), "dead-lettered: expired".to_owned()), (id(0), "delivered".to_owned())]);
}
