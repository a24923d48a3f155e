//! Tests of the layouts, on small synthetic traces and the bundled trace.

use super::*;
use crate::model::tests::TraceBuilder;
use crate::model::{Model, Query, Severity};
use trace::{EventKind, Name};

#[test]
fn density_columns_count_every_visible_event_once_on_both_axes() {
    let model = Model::example();
    for axis in [Axis::Time, Axis::Rank] {
        let mut view = View::whole(&model, axis, 1000.0);
        let columns = density(&model, &view, 500);
        assert_eq!(columns.iter().map(DensityColumn::total).sum::<u32>() as usize, model.len());
        assert!(columns.iter().any(|column| column.worst == Severity::Violation));
        view.zoom(&model, 0.1, 400.0);
        let columns = density(&model, &view, 500);
        let range = view.range(&model);
        assert_eq!(columns.iter().map(DensityColumn::total).sum::<u32>() as usize, range.len());
        for column in &columns {
            for index in column.events.clone() {
                let x = view.x_of(&model, index);
                assert!(x >= column.x - 0.01 && x <= column.x + column.width + 0.01, "{axis:?} {index}: {x}");
            }
        }
    }
}

#[test]
fn zooming_keeps_the_pointer_position_and_stays_inside_the_run() {
    let model = Model::example();
    let mut view = View::whole(&model, Axis::Time, 1000.0);
    let value_under_pointer = view.value_at(300.0);
    view.zoom(&model, 0.2, 300.0);
    assert!((view.value_at(300.0) - value_under_pointer).abs() < 1_000.0);
    view.pan(&model, 1e9);
    assert_eq!(view.to, model.span().1 as f64);
    view.zoom(&model, 1e9, 10.0);
    assert_eq!(view, View::whole(&model, Axis::Time, 1000.0));
    view.zoom(&model, 0.0, 500.0);
    assert!(view.to > view.from);
    view.centre(&model, 12_000);
    assert!((view.x_of(&model, 12_000) - 500.0).abs() < 1.0);
    assert_eq!(model.at(view.index_at_x(&model, 500.0)) / 1_000, model.at(12_000) / 1_000);
}

#[test]
fn overlapping_faults_get_separate_rows_and_unhealed_ones_reach_the_end() {
    let mut builder = TraceBuilder::new();
    builder.fault("a", "crash", "broker-1");
    builder.fault("b", "pause", "broker-2");
    builder.emit("world", 0, EventKind::FaultEnded { fault: Name::new("a") });
    builder.fault("c", "crash", "broker-3");
    let model = builder.model();
    let view = View::whole(&model, Axis::Rank, 400.0);
    let actual: Vec<_> =
        fault_bars(&model, &view).iter().map(|bar| (bar.fault.as_str(), bar.row, bar.x, bar.width, bar.open)).collect();
    assert_eq!(actual, [("a", 0, 0.0, 200.0, false), ("b", 1, 100.0, 300.0, true), ("c", 0, 300.0, 100.0, true)]);
}

#[test]
fn operations_phases_downtimes_and_markers_cover_the_run() {
    let model = Model::example();
    let view = View::whole(&model, Axis::Time, 900.0);
    let acked: u32 = operations(&model, &view, 300).iter().map(|column| column.acked).sum();
    let expected = model.events().iter().filter(|event| event.kind.name() == "RecordAcked").count();
    assert_eq!(acked as usize, expected);
    assert_eq!(phases(&model, &view).len(), 4);
    assert_eq!(node_lanes(&model, &view).len(), model.outline().nodes.len());
    let markers = markers(&model, &view, "en");
    let violation = markers.iter().find(|marker| marker.kind == crate::model::CaptionKind::Violation).unwrap();
    assert_eq!(Some(violation.index), model.outline().violations[0].commits);
    let ticks = ticks(&view);
    assert!(ticks.len() >= 5 && ticks.len() <= 12, "{ticks:?}");
    assert!(ticks.iter().all(|tick| tick.label.ends_with('s')));
}

#[test]
fn frames_are_arrows_below_the_limit_and_columns_above_it() {
    let model = Model::example();
    let lanes: Vec<Name> = model.outline().nodes.iter().map(|node| node.name).collect();
    let mut view = View::whole(&model, Axis::Time, 900.0);
    let aggregated = messages(&model, &view, &lanes, 500);
    assert!(aggregated.arrows.is_empty() && aggregated.folded.len() == lanes.len());
    let folded: u32 = aggregated.folded.iter().flatten().map(|burst| burst.sent).sum();
    let sent = model.events().iter().filter(|event| matches!(event.kind, EventKind::FrameSent(_))).count();
    assert_eq!(folded as usize, sent);
    let cut = lanes.iter().position(|lane| lane.as_str() == "broker-1").unwrap();
    assert_eq!(aggregated.cuts.iter().map(|cut| cut.lane).collect::<Vec<_>>(), [cut]);
    view.zoom(&model, 0.005, 300.0);
    let zoomed_in = messages(&model, &view, &lanes, 5_000);
    assert!(zoomed_in.folded.is_empty() && !zoomed_in.arrows.is_empty());
    assert_eq!(zoomed_in.traffic.iter().flatten().sum::<u32>() as usize, zoomed_in.arrows.len());
    assert!(zoomed_in.arrows.is_sorted_by_key(|arrow| arrow.index));
    assert!(zoomed_in.arrows.iter().all(|arrow| arrow.x1 >= arrow.x0 && arrow.from != arrow.to));
}

#[test]
fn event_rows_cover_the_requested_range_and_map_back_to_events() {
    let model = Model::example();
    let all = EventRows::all(&model);
    let rows = event_rows(&model, &all, 100, 5);
    assert_eq!(rows.iter().map(|row| row.index).collect::<Vec<_>>(), [100, 101, 102, 103, 104]);
    assert!(event_rows(&model, &all, model.len() - 2, 50).len() == 2);
    let query: Query = "kind:RecordAcked".parse().unwrap();
    let acked_rows = EventRows::filtered(&model, &query);
    let tenth = acked_rows.index(10).unwrap();
    assert_eq!(acked_rows.row_of(tenth), Some(10));
    assert_eq!(acked_rows.row_of(tenth + 1), Some(10));
    assert_eq!(acked_rows.row_of(0), None);
    assert!(event_rows(&model, &acked_rows, 0, 20).iter().all(|row| row.kind == "RecordAcked"));
}

#[test]
fn the_inspector_shows_fields_changes_and_causes() {
    let model = Model::example();
    let is_election = |event: &trace::Event| matches!(event.kind, EventKind::LeadershipDecided { partition, leader: 2, .. } if partition.topic.as_str() == "orders");
    let change = model.events().iter().position(is_election).unwrap();
    let inspection = inspect(&model, change, None).unwrap();
    assert!(inspection.changes.iter().any(|change| change.field == "leader" && change.after == "broker-2"));
    assert!(inspection.fields.iter().any(|(name, value)| name == "leader_epoch" && value == "2"));
    assert!(inspection.raw.starts_with('{'));
    let violation = inspect(&model, model.outline().violations[0].index, None).unwrap();
    let explanation = violation.explanation.as_ref().unwrap();
    assert_eq!(explanation.steps.last().unwrap().text, "broker-1 truncates its log to 283, which removes it");
    assert_eq!(violation.why[0].index, violation.index);
    let steps: usize = violation.why.iter().map(|step| step.folded + 1).sum();
    assert_eq!(steps, model.why(violation.index).len());
    assert!(inspect(&model, model.len(), None).is_none());
}

#[test]
fn times_are_formatted_as_seconds() {
    assert_eq!(format_time(12_482_000_999), "12.482s");
    assert_eq!(format_time(0), "0.000s");
}

#[test]
fn counts_are_formatted_with_thousands_separators() {
    assert_eq!(grouped(999), "999");
    assert_eq!(grouped(1_204_811), "1,204,811");
}
