//! Tests with empty, huge, corrupt and missing traces. The app must show what it can and report the rest.

use std::path::{Path, PathBuf};

use crate::support::{harness, model, run};
use egui::Key;
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use trace::{BrokerList, Event, EventId, EventKind, FrameInfo, Header, Name, Partition, Protocol, RecordText, Text};
use trace::{TraceWriter, broker_name};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::layout::map::overlapping_labels;
use visualizer_ui::model::Model;

pub fn header() -> Header {
    Header {
        format: Header::FORMAT.into(),
        schema: trace::SCHEMA_VERSION,
        scenario: "made by hand".into(),
        seed: 1,
        plan: String::new(),
        version: "0.0.0".into(),
        commit: "unknown".into(),
        dropped: 0,
    }
}

/// Builds a trace with one event per millisecond.
#[derive(Default)]
pub struct TraceBuilder(pub Vec<Event>);

impl TraceBuilder {
    pub fn emit(&mut self, node: &str, kind: EventKind) {
        let id = self.0.len() as u64 + 1;
        let cause = EventId(id - 1);
        self.0.push(Event { id: EventId(id), at: id * 1_000_000, node: Name::new(node), cause, kind });
    }

    /// Adds a partition that the first of `brokers` leads, with one batch on every replica.
    pub fn partition(&mut self, partition: Partition, brokers: &[i32]) {
        let list = BrokerList::new(brokers.iter().copied());
        self.emit("broker-1", EventKind::PartitionCreated { partition, replicas: list });
        let decided = EventKind::LeadershipDecided {
            partition,
            leader: brokers[0],
            leader_epoch: 0,
            isr: list,
            partition_epoch: 0,
            controller_epoch: 1,
            unclean: false,
        };
        self.emit("broker-1", decided);
        for (index, broker) in brokers.iter().enumerate() {
            let leading = index == 0;
            let node = broker_name(*broker);
            if leading {
                let kind =
                    EventKind::BecameLeader { partition, leader_epoch: 0, log_end: 0, isr: list, partition_epoch: 0 };
                self.emit(node.as_str(), kind);
            }
            let appended = EventKind::Appended {
                partition,
                base_offset: 0,
                producer_id: -1,
                records: 1,
                leader_epoch: 0,
                crc: 7,
                sequence: -1,
                producer_epoch: -1,
                leading,
            };
            self.emit(node.as_str(), appended);
        }
    }
}

/// Steps, jumps and zooms through the trace in every layout, and renders each layout.
fn exercise_ui(model: Model) -> Harness<'static, App> {
    let mut app = App::new(Settings::default(), Start::default());
    app.show(model, None);
    let mut harness = harness(app);
    for preset in [Preset::Watch, Preset::Health, Preset::Events, Preset::Log] {
        run(&mut harness, Command::Layout(preset));
        for key in [Key::End, Key::Home, Key::ArrowRight, Key::ArrowLeft, Key::V, Key::L, Key::X, Key::C, Key::R] {
            harness.key_press(key);
            harness.run_ok();
        }
        run(&mut harness, Command::Last);
        run(&mut harness, Command::LogZoom(0.01));
        run(&mut harness, Command::LogZoom(1e4));
        run(&mut harness, Command::Zoom(1e-9));
        run(&mut harness, Command::Fit);
        harness.render().unwrap();
    }
    run(&mut harness, Command::Layout(Preset::Events));
    harness
}

#[test]
#[ignore = "slow"]
fn an_empty_trace_is_shown_as_empty() {
    let harness = exercise_ui(Model::new(header(), Vec::new(), None));
    assert!(harness.query_all_by_label_contains("The trace holds no event").next().is_some());
    assert!(harness.query_all_by_label_contains("The trace names no partition").next().is_some());
}

#[test]
#[ignore = "slow"]
fn a_trace_with_one_event_is_shown() {
    let mut builder = TraceBuilder::default();
    builder.emit("broker-1", EventKind::NodeStarted { incarnation: 0 });
    let harness = exercise_ui(Model::new(header(), builder.0, None));
    assert!(harness.query_all_by_label_contains("node broker-1: up").next().is_some());
}

#[test]
#[ignore = "slow"]
fn a_trace_of_a_program_and_a_stub_without_brokers_is_shown() {
    let mut builder = TraceBuilder::default();
    ["shop-0", "payments"].into_iter().for_each(|node| builder.emit(node, EventKind::NodeStarted { incarnation: 0 }));
    builder.emit("shop-0", EventKind::ProgramPrinted { is_stderr: false, line: "charging".into() });
    let (client, method) = (Name::new("shop-0"), Name::new("POST"));
    builder.emit("payments", EventKind::HttpRequested { client, method, path: "/charge".into(), status: 200 });
    let (fault, kind) = (Name::new("cut"), Name::new("isolate"));
    builder.emit(
        "world",
        EventKind::FaultBegan { fault, kind, target: trace::FaultTarget::parse(kind, Name::new("payments")) },
    );
    let mut harness = exercise_ui(Model::new(header(), builder.0, None));
    assert!(harness.query_all_by_label_contains("node shop-0: up").next().is_some());
    run(&mut harness, Command::Layout(Preset::Watch));
    assert!(harness.query_all_by_label_contains("shop-0 to payments").next().is_some());
    assert_eq!(overlapping_labels(model(&harness), 5_000_000, (850.0, 420.0)), []);
    // Labels may overlap in a pane that is too low for a card, but the layout must not panic.
    overlapping_labels(model(&harness), 5_000_000, (200.0, 40.0));
}

#[test]
#[ignore = "slow"]
fn sixty_four_brokers_and_two_hundred_partitions_are_shown() {
    let mut builder = TraceBuilder::default();
    (1..=64).for_each(|id| builder.emit(broker_name(id).as_str(), EventKind::NodeStarted { incarnation: 0 }));
    for index in 0..200 {
        let brokers = [index % 64 + 1, (index + 1) % 64 + 1, (index + 2) % 64 + 1];
        builder.partition(Partition::new("orders", index), &brokers);
    }
    for id in 2..=64 {
        let info = FrameInfo {
            connection: id as u32,
            peer: broker_name(1),
            api: Name::new("Fetch"),
            correlation: id,
            bytes: 100,
            protocol: Protocol::Kafka,
            response: false,
        };
        builder.emit(broker_name(id).as_str(), EventKind::FrameSent(info));
    }
    let mut harness = exercise_ui(Model::new(header(), builder.0, None));
    assert_eq!(model(&harness).partitions().len(), 200);
    let last = Partition::new("orders", 199);
    run(&mut harness, Command::Partition(last));
    harness.get_by_label_contains("orders/199 led by broker-8");
    harness.get_by_label("broker-8 offset 0");
}

/// Korean, Arabic (right to left), combining marks, emoji, control characters, and a very long value.
#[test]
#[ignore = "slow"]
fn keys_and_values_in_any_script_are_drawn_and_searchable() {
    let partition = Partition::new("orders", 0);
    let mut builder = TraceBuilder::default();
    let texts = [
        ("회원-1", "{\"이름\":\"김철수\",\"제목\":\"환영합니다\"}"),
        ("مفتاح", "قيمة"),
        ("e\u{301}\u{323}", "z\u{0}\u{7}\t\n\r\u{202e}"),
        ("\u{1f469}\u{200d}\u{1f469}\u{200d}\u{1f467}", "\u{10ffff}\u{fffd}"),
        ("", ""),
        ("long", &"값".repeat(20_000)),
    ];
    for (sequence, (key, value)) in texts.into_iter().enumerate() {
        let text = Text(Some(Box::new(RecordText { key: key.into(), value: value.into(), timestamp: i64::MIN })));
        builder.emit("client", EventKind::RecordSent { partition, sequence: sequence as u64, key: 0, text });
        let appended = EventKind::Appended {
            partition,
            base_offset: sequence as i64,
            producer_id: -1,
            records: 1,
            leader_epoch: 0,
            crc: sequence as u32,
            sequence: -1,
            producer_epoch: -1,
            leading: true,
        };
        builder.emit("broker-1", appended);
    }
    // The harness has only the built-in fonts, and fails if a character without a glyph is drawn.
    let harness = exercise_ui(Model::new(header(), builder.0, None));
    assert_eq!(model(&harness).find_all(&"김철수".parse().unwrap(), usize::MAX), [0]);
}

/// Offsets, epochs and times at the limits of their types must not overflow any arithmetic.
#[test]
#[ignore = "slow"]
fn extreme_numbers_do_not_overflow() {
    let partition = Partition::new("t", i32::MAX);
    let mut builder = TraceBuilder::default();
    for (base_offset, records, leader_epoch) in
        [(i64::MAX - 3, u32::MAX, i32::MAX), (0, 0, i32::MIN), (5, u32::MAX, -1), (i64::MIN, 3, 0)]
    {
        let appended = EventKind::Appended {
            partition,
            base_offset,
            producer_id: i64::MIN,
            records,
            leader_epoch,
            crc: 0,
            sequence: i32::MIN,
            producer_epoch: i16::MIN,
            leading: true,
        };
        builder.emit("broker-255", appended.clone());
        builder.emit("broker-254", appended);
    }
    builder.emit("broker-1", EventKind::Truncated { partition, to: i64::MIN, from: i64::MAX });
    builder
        .emit("broker-255", EventKind::HighWatermarkMoved { partition, to: i64::MAX, leader_epoch: 0, leading: true });
    builder.emit("broker-255", EventKind::LogStartMoved { partition, to: i64::MAX });
    builder.emit("client", EventKind::PositionReset { partition, from: -1, to: i64::MAX, reason: Name::new("seek") });
    builder.0.last_mut().unwrap().at = u64::MAX;
    exercise_ui(Model::new(header(), builder.0, None));
}

pub fn folder(name: &str) -> PathBuf {
    let folder = std::env::temp_dir().join(format!("odradek-robustness-{name}-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

/// Opens a file and runs frames until it has loaded.
pub fn open_and_wait(path: &Path, settings: Settings) -> Harness<'static, App> {
    let mut app = App::new(settings, Start::default());
    app.open(path);
    let mut harness = harness(app);
    run_until(&mut harness, |harness| harness.query_by_label_contains("Opening").is_none());
    harness
}

/// Runs frames until `done`, leaving time for the background threads.
pub fn run_until(harness: &mut Harness<App>, done: impl Fn(&Harness<App>) -> bool) {
    for _ in 0..10_000 {
        harness.step();
        if done(harness) {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
    panic!("timed out waiting for the condition");
}

pub fn write_trace(path: &Path, header: &Header, events: &[Event]) -> Vec<u8> {
    let mut writer = TraceWriter::new(Vec::new(), header, false).unwrap();
    events.iter().for_each(|event| writer.event(event).unwrap());
    let bytes = writer.finish().unwrap();
    std::fs::write(path, &bytes).unwrap();
    bytes
}

#[test]
fn deleting_an_open_file_shows_an_error_and_keeps_its_events() {
    let folder = folder("vanishing");
    let path = folder.join("trace.jsonl");
    let mut builder = TraceBuilder::default();
    builder.partition(Partition::new("orders", 0), &[1, 2]);
    write_trace(&path, &header(), &builder.0);
    let mut harness = open_and_wait(&path, Settings::default());
    assert_eq!(model(&harness).len(), builder.0.len());
    std::fs::remove_dir_all(&folder).unwrap();
    run_until(&mut harness, |harness| harness.query_all_by_label_contains("trace.jsonl").next().is_some());
    assert_eq!(model(&harness).len(), builder.0.len());
    harness.get_by_label("Dismiss").click();
    harness.run_ok();
    assert!(harness.query_by_label("Dismiss").is_none());
}

#[test]
fn a_truncated_file_shows_its_valid_prefix_with_a_warning() {
    let folder = folder("cut");
    let path = folder.join("trace.jsonl");
    let mut builder = TraceBuilder::default();
    builder.partition(Partition::new("orders", 0), &[1, 2]);
    let bytes = write_trace(&path, &header(), &builder.0);
    std::fs::write(&path, &bytes[..bytes.len() - 9]).unwrap();
    let harness = open_and_wait(&path, Settings::default());
    assert_eq!(model(&harness).len(), builder.0.len() - 1);
    harness.get_by_label_contains("the file is cut off");
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
fn newer_invalid_and_missing_files_are_refused_with_a_reason() {
    let folder = folder("refused");
    let newer = folder.join("newer.jsonl");
    write_trace(&newer, &Header { schema: 999, ..header() }, &[]);
    let not_a_trace = folder.join("foreign.jsonl");
    std::fs::write(&not_a_trace, [0xff, 0x00, 0x0a]).unwrap();
    let empty = folder.join("empty.jsonl");
    std::fs::write(&empty, "").unwrap();
    for (path, reason) in [
        (&newer, "read it with a newer odradek"),
        (&not_a_trace, "not an Odradek trace"),
        (&empty, "the file is empty"),
        (&folder.join("missing.jsonl"), "missing.jsonl"),
        (&folder, "is a folder"),
    ] {
        let harness = open_and_wait(path, Settings::default());
        harness.get_by_label_contains("This trace cannot be opened");
        assert!(harness.query_all_by_label_contains(reason).next().is_some(), "{} for {reason}", path.display());
    }
    std::fs::remove_dir_all(&folder).unwrap();
}
