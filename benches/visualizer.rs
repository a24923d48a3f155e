//! Benchmarks loading, seeking, every layout and whole frames on a large synthetic trace.
//!
//! `ODRADEK_BENCH_EVENTS` sets the number of events (default: one million), as in `ODRADEK_BENCH_EVENTS=10000000 cargo
//! bench -p odradek-benches --bench visualizer`. `ODRADEK_BENCH_FRAMES=1` measures only frames, and
//! `ODRADEK_BENCH_TRACE=FILE` measures frames on that trace. The cost of loading and of frames is also printed as CPU
//! time, which other programs on the machine do not affect. With `ODRADEK_BENCH_MAX_MS`, the benchmark fails if the frames
//! of playback take more CPU time than that on average in any layout, and it skips the dragging of the cursor.

// The benchmark reads trace files and measures wall time.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::hint::black_box;

use criterion::{BatchSize, Criterion};
use egui::{Pos2, RawInput, Rect, Vec2};
use trace::{Event, EventId, Name, Partition, TraceWriter};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::layout::{self, Axis, EventRows, LogView, View};
use visualizer_ui::model::{Direction, Model, Query, RecordId, load, parse_bytes};

/// Repeats part of the bundled run. Each round continues the times, offsets, sequences and ids of the previous one.
fn events(count: usize) -> (Model, Vec<Event>) {
    let example = Model::example();
    // Only steady traffic can be repeated consistently, so use the warm-up after the cluster has started.
    let from = 4_000;
    let to = example.outline().faults[0].index;
    let mut round = example.events()[from..to].to_vec();
    // A phase begins only once per run, so replace these events with one that has no effect.
    for event in round.iter_mut().filter(|event| matches!(event.kind, trace::EventKind::PhaseBegan { .. })) {
        event.kind = trace::EventKind::NodeResumed;
    }
    let first = &example.events()[..from];
    let length = example.at(to) - example.at(from);
    let offsets = 1 + round.iter().filter_map(offset_of).max().unwrap_or(0)
        - round.iter().filter_map(offset_of).min().unwrap_or(0);
    let mut events = first.to_vec();
    let mut number = 0;
    while events.len() < count {
        for event in &round {
            let mut event = event.clone();
            let shift = number * round.len() as u64;
            event.cause = EventId(if event.cause.0 > from as u64 { event.cause.0 + shift } else { event.cause.0 });
            event.id = EventId(events.len() as u64 + 1);
            event.at += number * length;
            shift_offsets(&mut event, number as i64 * offsets);
            events.push(event);
        }
        number += 1;
    }
    events.truncate(count);
    (example, events)
}

fn offset_of(event: &Event) -> Option<i64> {
    match &event.kind {
        trace::EventKind::Appended { base_offset, .. } => Some(*base_offset),
        _ => None,
    }
}

fn shift_offsets(event: &mut Event, by: i64) {
    use trace::EventKind as K;
    match &mut event.kind {
        K::Appended { base_offset, .. } | K::ProduceAcked { base_offset, .. } | K::Served { base_offset, .. } => {
            *base_offset += by;
        }
        K::HighWatermarkMoved { to, .. } => *to += by,
        K::RecordSent { sequence, .. } => *sequence += by as u64,
        K::RecordAcked { offset, sequence, .. }
        | K::RecordPolled { offset, sequence, .. }
        | K::RecordProcessed { offset, sequence, .. } => {
            *offset += by;
            *sequence += by as u64;
        }
        _ => {}
    }
}

fn resident_megabytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<u64>().ok()).unwrap_or(0) / 1024
}

/// The user and system CPU time of this process in seconds, at a resolution of 10 ms.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let after_name = stat.rsplit_once(')').map_or("", |(_, rest)| rest);
    let ticks: f64 = after_name.split_whitespace().skip(11).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum();
    ticks / 100.0
}

fn main() {
    if let Some(path) = std::env::var_os("ODRADEK_BENCH_TRACE") {
        return frames(load(path.as_ref()).wait().expect("failed to load ODRADEK_BENCH_TRACE").model);
    }
    let count = std::env::var("ODRADEK_BENCH_EVENTS").ok().and_then(|count| count.parse().ok()).unwrap_or(1_000_000);
    let mut criterion = Criterion::default().sample_size(10).configure_from_args();
    let (example, events) = events(count);
    let header = example.header().clone();
    let file = |compressed| {
        let mut writer =
            TraceWriter::new(Vec::new(), &header, compressed).expect("failed to write the trace to memory");
        events.iter().for_each(|event| writer.event(event).expect("failed to write the trace to memory"));
        writer.finish().expect("failed to write the trace to memory")
    };
    let (plain, compressed) = (file(false), file(true));
    drop(events);
    let before = (resident_megabytes(), cpu_seconds());
    let began = std::time::Instant::now();
    let model = parse_bytes(&compressed).expect("failed to parse the generated trace");
    assert_eq!((model.len(), model.problem()), (count, None));
    let grown = resident_megabytes().saturating_sub(before.0);
    let (wall, used) = (began.elapsed(), cpu_seconds() - before.1);
    println!("{count} events: opened once in {wall:.2?}, {used:.2} s of CPU, {grown} MB");
    if std::env::var_os("ODRADEK_BENCH_FRAMES").is_some() {
        return frames(model);
    }
    if count <= 2_000_000 {
        criterion.bench_function("load plain", |b| b.iter(|| black_box(parse_bytes(&plain).map(|model| model.len()))));
        criterion.bench_function("load zstd", |b| {
            b.iter(|| black_box(parse_bytes(&compressed).map(|model| model.len())));
        });
    }
    drop((plain, compressed));
    seek(&mut criterion, &model);
    timeline(&mut criterion, &model);
    panels(&mut criterion, &model);
    criterion.final_summary();
    frames(model);
}

/// Measures the layout and tessellation of whole frames while the cursor is dragged along the timeline, at several zoom
/// levels, and during playback from the last fault on.
fn frames(model: Model) {
    let count = model.len();
    let last_fault = model.outline().faults.last().map_or(count / 4, |fault| fault.index);
    let mut app = App::new(Settings::default(), Start::default());
    app.show(model, None);
    let limit = std::env::var("ODRADEK_BENCH_MAX_MS").ok();
    let limit: Option<f64> = limit.map(|text| text.parse().expect("ODRADEK_BENCH_MAX_MS must be a number"));
    let zooms =
        [("whole run", 1.0, 0.05), ("a tenth", 0.1, 1.0), ("a thousandth", 1e-3, 3.0), ("1,000 events", 0.0, 26.0)];
    let zooms = if limit.is_some() { &[][..] } else { &zooms };
    let mut slowest: f64 = 0.0;
    for preset in [Preset::Watch, Preset::Health, Preset::Topics, Preset::Triage, Preset::Events, Preset::Log] {
        for &(zoom, factor, cell) in zooms {
            let factor = if factor == 0.0 { 1_000.0 / count as f64 } else { factor };
            app.run(Command::Layout(preset));
            app.run(Command::Scrub(count / 2));
            app.run(Command::Fit);
            app.run(Command::Zoom(factor));
            app.run(Command::LogZoom(cell / app.view().expect("no trace is open").logs.cell));
            // The cursor crosses the visible range once.
            let shown = (count as f64 * factor) as usize;
            measure_frames(&mut app, &format!("{}, {zoom}", preset.name()), |app, frame| {
                app.run(Command::Scrub(count / 2 - shown / 2 + shown * frame / FRAMES));
            });
        }
        for command in [Command::Layout(preset), Command::Fit, Command::Scrub(last_fault), Command::Play] {
            app.run(command);
        }
        slowest = slowest.max(measure_frames(&mut app, &format!("{}, playing", preset.name()), |_, _| {}));
    }
    if let Some(limit) = limit {
        assert!(slowest <= limit, "a frame takes {slowest:.1} ms of CPU, and the limit is {limit} ms");
    }
}

/// The number of frames in one measurement.
const FRAMES: usize = 400;

/// Prints the cost of a frame, and returns its mean CPU time in ms. `prepare` is called before each, with the frame's number.
fn measure_frames(app: &mut App, name: &str, prepare: impl Fn(&mut App, usize)) -> f64 {
    let context = egui::Context::default();
    visualizer_ui::app::fonts::install_builtin(&context);
    let mut draw = |frame: usize| {
        prepare(app, frame);
        let input = RawInput {
            screen_rect: Some(Rect::from_min_size(Pos2::ZERO, Vec2::new(1600.0, 900.0))),
            time: Some(frame as f64 / 60.0),
            ..RawInput::default()
        };
        let began = std::time::Instant::now();
        let output = context.run_ui(input, |ui| app.ui(ui));
        let drawn = context.tessellate(output.shapes, output.pixels_per_point);
        black_box(drawn);
        began.elapsed().as_secs_f64() * 1e3
    };
    (0..10).for_each(|frame| {
        black_box(draw(frame));
    });
    let before = cpu_seconds();
    let mut walls: Vec<f64> = (0..FRAMES).map(&mut draw).collect();
    let used = (cpu_seconds() - before) * 1e3 / FRAMES as f64;
    walls.sort_by(f64::total_cmp);
    let (median, slow) = (walls[FRAMES / 2], walls[FRAMES * 95 / 100]);
    println!("frame, {name}: {used:.1} ms of CPU, wall {median:.1} ms, 95 of 100 under {slow:.1} ms");
    used
}

fn seek(criterion: &mut Criterion, model: &Model) {
    let mut index = 0usize;
    let mut jump = move || {
        index = (index * 7 + 1_234_567) % model.len();
        index
    };
    criterion.bench_function("seek anywhere", |b| {
        b.iter_batched(&mut jump, |index| black_box(model.state_at(index)), BatchSize::PerIteration);
    });
    let mut step = 0;
    criterion.bench_function("step forward", |b| {
        b.iter(|| {
            step = (step + 1) % model.len();
            black_box(model.state_at(step))
        });
    });
    let middle = model.len() / 2;
    criterion.bench_function("why", |b| b.iter(|| black_box(model.why(middle))));
    let query: Query = "kind:Truncated".parse().expect("invalid query");
    criterion.bench_function("find a kind", |b| b.iter(|| black_box(model.find(&query, 0, Direction::Forward))));
    let query: Query = "node:broker-3 partition:orders/0".parse().expect("invalid query");
    criterion.bench_function("find all by field", |b| b.iter(|| black_box(model.find_all(&query, usize::MAX).len())));
}

fn timeline(criterion: &mut Criterion, model: &Model) {
    let partitions = [Partition::new("orders", 0)];
    for (name, axis) in [("time", Axis::Time), ("rank", Axis::Rank)] {
        for (zoom, factor) in [("whole", 1.0), ("tenth", 0.1), ("thousandth", 0.001)] {
            let mut view = View::whole(model, axis, 1600.0);
            view.zoom(model, factor, 800.0);
            criterion.bench_function(&format!("density, {name}, {zoom}"), |b| {
                b.iter(|| black_box(layout::density(model, &view, 1600)));
            });
        }
    }
    let view = View::whole(model, Axis::Time, 1600.0);
    criterion.bench_function("operations", |b| b.iter(|| black_box(layout::operations(model, &view, 800))));
    criterion.bench_function("lanes", |b| {
        b.iter(|| {
            black_box(layout::fault_bars(model, &view));
            black_box(layout::leader_lanes(model, &view, &partitions));
            black_box(layout::isr_lanes(model, &view, &partitions));
            black_box(layout::node_lanes(model, &view));
            black_box(layout::markers(model, &view, "en"));
        });
    });
    let lanes: Vec<Name> = model.outline().nodes.iter().map(|node| node.name).collect();
    let mut near = view;
    near.zoom(model, 1_000.0 / model.len() as f64, 800.0);
    criterion.bench_function("space-time, 1000 events", |b| {
        b.iter(|| black_box(layout::messages(model, &near, &lanes, 2_000)));
    });
    criterion.bench_function("figures of the whole time", |b| {
        b.iter(|| black_box(layout::range_summary(model, model.span())));
    });
    let record = model.events().iter().find_map(RecordId::of).expect("the trace has no record");
    criterion.bench_function("one record's life", |b| b.iter(|| black_box(model.life(record))));
    criterion.bench_function("space-time, whole", |b| {
        b.iter(|| black_box(layout::messages(model, &view, &lanes, 2_000)));
    });
}

fn panels(criterion: &mut Criterion, model: &Model) {
    let index = model.len() - 1;
    let state = model.state_at(index);
    let orders = Partition::new("orders", 0);
    let tail = LogView::tail(&state, orders, 900.0);
    criterion.bench_function("replica logs, text", |b| {
        b.iter(|| black_box(layout::replica_logs(model, &state, index, &tail)));
    });
    let quads = LogView { cell: 3.0, first: (tail.first - 300.0).max(0.0), ..tail };
    criterion.bench_function("replica logs, quads", |b| {
        b.iter(|| black_box(layout::replica_logs(model, &state, index, &quads)));
    });
    let whole = LogView::fit(&state, orders, 900.0);
    criterion.bench_function("replica logs, whole", |b| {
        b.iter(|| black_box(layout::replica_logs(model, &state, index, &whole)));
    });
    criterion.bench_function("counts", |b| b.iter(|| black_box(model.channel_counts(&state))));
    let rows = EventRows::all(model);
    criterion.bench_function("event rows", |b| b.iter(|| black_box(layout::event_rows(model, &rows, index / 2, 60))));
    criterion.bench_function("inspector", |b| b.iter(|| black_box(layout::inspect(model, index / 2, None))));
}
