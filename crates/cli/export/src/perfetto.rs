//! Writes Chrome's JSON trace format, which Perfetto (<https://ui.perfetto.dev>) opens. Each node is a process with
//! tracks for its lifetime, frames and partitions or queues, and each frame is an arrow.

use std::fmt;
use std::io::{self, Write};

use plan::System;
use serde_json::json;
use sorted::Map;
use state::describe;
use trace::{Event, EventId, EventKind, Name, Partition, Subsystem};

use super::queue::{Depths, track_name};

/// The length of a frame's slice in nanoseconds; arrows need slices at their ends. Perfetto drops a slice that overlaps another one
/// in part, and slices of the clock's resolution either coincide or are disjoint.
const FRAME_LENGTH: u64 = 1;

/// Tracks of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Track {
    Process,
    Network,
    Ensemble,
    Client,
    /// Faults that overlap are on separate tracks, numbered from 1.
    Faults(usize),
    Partition(Partition),
    /// A queue or a Raft group, by name.
    Queue(Name),
    /// The events of a queue's client.
    Messages,
    /// The time for which a broker acts as the primary, or for which a store has given out its lock.
    Role,
    /// The lines that a program prints.
    Output,
}

/// A slice that has begun. A track has at most one.
struct OpenSlice {
    name: String,
    at: u64,
    event: EventId,
    fault: Option<Name>,
}

/// Nanoseconds, written exactly in the format's unit, microseconds.
struct Micros(u64);

impl fmt::Display for Micros {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:03}", self.0 / 1_000, self.0 % 1_000)
    }
}

/// The start of every export.
pub const PREFIX: &str = r#"{"displayTimeUnit":"ms","traceEvents":["#;

/// Writes one JSON object, with one entry of `traceEvents` per line. Memory use grows with the tracks, not with the
/// events.
pub struct Writer<'a> {
    out: &'a mut dyn Write,
    system: System,
    /// The text before the next entry of the JSON array.
    separator: &'static str,
    process_ids: Map<Name, usize>,
    thread_ids: Map<(Name, Track), usize>,
    open: Map<(Name, Track), OpenSlice>,
    depths: Depths,
    /// The time of the last event.
    now: u64,
}

impl<'a> Writer<'a> {
    /// Writes the start of the JSON object.
    pub fn new(out: &'a mut dyn Write, system: System) -> io::Result<Writer<'a>> {
        out.write_all(PREFIX.as_bytes())?;
        Ok(Writer {
            out,
            system,
            separator: "\n",
            process_ids: Map::new(),
            thread_ids: Map::new(),
            open: Map::new(),
            depths: Depths::default(),
            now: 0,
        })
    }

    /// Writes the entries of the next event.
    pub fn event(&mut self, event: &Event) -> io::Result<()> {
        self.now = event.at;
        let node = event.node;
        if let Some((queue, [ready, unacked])) = self.depths.observe(event) {
            self.entry("C", (Name::new("world"), Track::Process), event.at, queue.as_str())?;
            write!(self.out, r#","args":{{"ready":{ready},"unacknowledged":{unacked}}}}}"#)?;
        }
        match &event.kind {
            EventKind::FrameSent(frame) => {
                self.frame(event, &format!("{} to {}", frame.api, frame.peer))?;
                self.arrow(event, "s", event.id)
            }
            EventKind::FrameDelivered(frame) => {
                self.frame(event, &format!("{} from {}", frame.api, frame.peer))?;
                self.arrow(event, "f", event.cause)
            }
            EventKind::FrameDropped(frame) => self.frame(event, &format!("lost: {} from {}", frame.api, frame.peer)),
            EventKind::FaultBegan { fault, kind, target } => {
                let free = (1..).map(Track::Faults).find(|track| !self.open.contains_key(&(node, *track)));
                let track = free.expect("only finitely many tracks are in use");
                self.begin(event, track, format!("{fault}: {kind} {target}"), Some(*fault))
            }
            EventKind::FaultEnded { fault } => {
                self.end_all(|slice_node, open| slice_node == node && open.fault == Some(*fault))
            }
            EventKind::NodeStarted { incarnation } => {
                self.begin(event, Track::Process, format!("up, start {}", u128::from(*incarnation) + 1), None)
            }
            EventKind::NodeStopped { .. } => {
                // A stopped process ends all slices of its node.
                self.end_all(|slice_node, _| slice_node == node)?;
                self.instant(event, Track::Process)
            }
            EventKind::BecameLeader { partition, leader_epoch, .. } => {
                self.begin(event, Track::Partition(*partition), format!("leads, epoch {leader_epoch}"), None)
            }
            EventKind::BecameFollower { partition, leader, leader_epoch, .. } => {
                self.begin(event, Track::Partition(*partition), format!("follows {leader}, epoch {leader_epoch}"), None)
            }
            EventKind::QueueLeaderStarted { queue, .. } => {
                self.begin(event, Track::Queue(*queue), describe(self.system, &event.kind), None)
            }
            EventKind::QueueLeaderStopped { queue } => self.end((node, Track::Queue(*queue))),
            EventKind::PrimaryChanged { is_primary: true } => self.begin(event, Track::Role, "primary".into(), None),
            EventKind::StoreLockChanged { holder, held: true, .. } => {
                self.begin(event, Track::Role, format!("locked by {holder}"), None)
            }
            EventKind::PrimaryChanged { .. } | EventKind::StoreLockChanged { .. } => {
                self.end((node, Track::Role))?;
                self.instant(event, Track::Process)
            }
            kind => self.instant(event, track_of(kind)),
        }
    }

    /// Ends the open slices at the last event, names processes and tracks, and closes the object.
    pub fn finish(mut self) -> io::Result<()> {
        self.end_all(|_, _| true)?;
        let mut nodes: Vec<Name> = self.process_ids.keys().copied().collect();
        super::sort(&mut nodes);
        for (index, node) in nodes.iter().enumerate() {
            let pid = self.process_ids[node];
            let name = json!({ "ph": "M", "pid": pid, "name": "process_name", "args": { "name": node.as_str() } });
            let order = json!({ "ph": "M", "pid": pid, "name": "process_sort_index", "args": { "sort_index": index } });
            write!(self.out, ",\n{name},\n{order}")?;
        }
        for ((node, track), tid) in &self.thread_ids {
            let name = match track {
                Track::Process => "process".to_owned(),
                Track::Network => "frames".to_owned(),
                Track::Ensemble => "ZooKeeper".to_owned(),
                Track::Client => "records".to_owned(),
                Track::Messages => "messages".to_owned(),
                Track::Output => "output".to_owned(),
                Track::Role => "role".to_owned(),
                Track::Queue(queue) => queue.to_string(),
                Track::Faults(1) => "faults".to_owned(),
                Track::Faults(number) => format!("faults {number}"),
                Track::Partition(partition) => partition.to_string(),
            };
            let pid = self.process_ids[node];
            let name = json!({ "ph": "M", "pid": pid, "tid": tid, "name": "thread_name", "args": { "name": name } });
            write!(self.out, ",\n{name}")?;
        }
        self.out.write_all(b"\n]}\n")
    }

    /// Begins an entry with the common fields. The caller adds the others and the closing brace.
    fn entry(&mut self, phase: &str, (node, track): (Name, Track), at: u64, name: &str) -> io::Result<()> {
        let (next_pid, next_tid) = (self.process_ids.len() + 1, self.thread_ids.len() + 1);
        let pid = *self.process_ids.entry(node).or_insert(next_pid);
        let tid = *self.thread_ids.entry((node, track)).or_insert(next_tid);
        let separator = std::mem::replace(&mut self.separator, ",\n");
        write!(self.out, r#"{separator}{{"ph":"{phase}","pid":{pid},"tid":{tid},"ts":{},"name":"#, Micros(at))?;
        Ok(serde_json::to_writer(&mut self.out, name)?)
    }

    /// Ends an entry with the description of its event.
    fn arguments(&mut self, event: &Event) -> io::Result<()> {
        write!(self.out, r#","args":{{"event":{},"cause":{},"what":"#, event.id.0, event.cause.0)?;
        serde_json::to_writer(&mut self.out, &describe(self.system, &event.kind))?;
        self.out.write_all(b"}}")
    }

    /// Begins a slice, and ends the one before it on its track.
    fn begin(&mut self, event: &Event, track: Track, name: String, fault: Option<Name>) -> io::Result<()> {
        self.end((event.node, track))?;
        self.open.insert((event.node, track), OpenSlice { name, at: event.at, event: event.id, fault });
        Ok(())
    }

    fn end(&mut self, track: (Name, Track)) -> io::Result<()> {
        let Some(open) = self.open.remove(&track) else { return Ok(()) };
        self.entry("X", track, open.at, &open.name)?;
        let length = Micros(self.now.saturating_sub(open.at));
        write!(self.out, r#","dur":{length},"args":{{"event":{}}}}}"#, open.event.0)
    }

    fn end_all(&mut self, should_end: impl Fn(Name, &OpenSlice) -> bool) -> io::Result<()> {
        let ending = self.open.iter().filter(|((node, _), open)| should_end(*node, open));
        let tracks: Vec<_> = ending.map(|(track, _)| *track).collect();
        tracks.into_iter().try_for_each(|track| self.end(track))
    }

    fn instant(&mut self, event: &Event, track: Track) -> io::Result<()> {
        self.entry("i", (event.node, track), event.at, event.kind.name())?;
        self.out.write_all(br#","s":"t""#)?;
        self.arguments(event)
    }

    fn frame(&mut self, event: &Event, name: &str) -> io::Result<()> {
        self.entry("X", (event.node, Track::Network), event.at, name)?;
        write!(self.out, r#","dur":{},"cat":"frame""#, Micros(FRAME_LENGTH))?;
        self.arguments(event)
    }

    /// Writes the start (`s`) or the finish (`f`) of an arrow, whose id is that of the frame's `FrameSent`.
    fn arrow(&mut self, event: &Event, phase: &str, sent: EventId) -> io::Result<()> {
        self.entry(phase, (event.node, Track::Network), event.at, "frame")?;
        // Without this, a finish binds to the next slice instead of the enclosing one.
        let binding = if phase == "f" { r#","bp":"e""# } else { "" };
        write!(self.out, r#","id":{},"cat":"frame"{binding}}}"#, sent.0)
    }
}

/// Chooses the track of an instant event.
fn track_of(kind: &EventKind) -> Track {
    use EventKind as K;
    match kind {
        trace::queue_client_events!() => Track::Messages,
        trace::queue_broker_events!() => track_name(kind).map_or(Track::Process, Track::Queue),
        K::ProgramPrinted { .. } => Track::Output,
        trace::program_events!() => Track::Process,
        kind if kind.is_client_event() => Track::Client,
        K::ConnectionOpened { .. }
        | K::ConnectionClosed { .. }
        | K::ConnectFailed { .. }
        | K::FrameHeld(_)
        | K::RequestTimedOut { .. } => Track::Network,
        kind if kind.subsystem() == Subsystem::ZooKeeper => Track::Ensemble,
        K::BecameLeader { .. } | K::BecameFollower { .. } => Track::Process,
        kind if kind.is_coordinator_event() => Track::Process,
        kind => kind.partition().map_or(Track::Process, Track::Partition),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::examples::events;

    fn trace(events: &[Event]) -> Value {
        let mut text = Vec::new();
        let mut writer = Writer::new(&mut text, System::Kafka).unwrap();
        events.iter().for_each(|event| writer.event(event).unwrap());
        writer.finish().unwrap();
        serde_json::from_slice(&text).unwrap()
    }

    #[test]
    fn each_delivered_frame_has_an_arrow_between_two_slices() {
        let read = trace(&events());
        let all = read["traceEvents"].as_array().unwrap();
        let of = |phase: &str| all.iter().filter(|it| it["ph"] == phase).collect::<Vec<_>>();
        let (starts, ends) = (of("s"), of("f"));
        assert_eq!((starts.len(), ends.len()), (2, 1), "one of the two frames arrives");
        assert_eq!((&ends[0]["id"], &ends[0]["bp"]), (&starts[0]["id"], &json!("e")));
        // An arrow needs a slice around each end.
        for end in starts.iter().chain(&ends) {
            let around = |it: &&&Value| it["pid"] == end["pid"] && it["tid"] == end["tid"] && it["ts"] == end["ts"];
            assert!(of("X").iter().any(|slice| around(&slice)), "{end}");
        }
        assert!(all.iter().all(|it| it["pid"].as_u64().is_some_and(|pid| pid > 0)));
    }

    #[test]
    fn a_queue_has_a_slice_for_its_leader_and_a_counter_unless_the_window_lacks_its_declaration() {
        let (queue, members) = (Name::new("mail"), trace::BrokerList::new([2]));
        let kinds = [
            EventKind::QueueDeclared { queue, queue_type: trace::QueueType::Classic, durable: true, members, index: 1 },
            EventKind::QueueLeaderStarted { queue, term: 0 },
            EventKind::MessageEnqueued { queue, entry: 1, message: 7, change: 0 },
        ];
        let events = kinds.map(|kind| Event { kind, ..events()[0].clone() });
        let entries = |events: &[Event], phase: &str| -> Vec<Value> {
            trace(events)["traceEvents"].as_array().unwrap().iter().filter(|it| it["ph"] == phase).cloned().collect()
        };
        assert_eq!(entries(&events, "X")[0]["name"], "serves mail");
        assert_eq!(entries(&events, "C").last().unwrap()["args"], json!({ "ready": 1, "unacknowledged": 0 }));
        assert!(entries(&events[1..], "C").is_empty());
    }

    #[test]
    fn fault_and_process_slices_span_their_lifetimes() {
        let trace = trace(&events());
        let slice = |name: &str| {
            let found = trace["traceEvents"].as_array().unwrap().iter().find(|it| it["name"] == name).cloned();
            let found = found.unwrap_or_else(|| panic!("{name} is missing"));
            (found["ts"].as_f64().unwrap(), found["dur"].as_f64().unwrap())
        };
        assert_eq!(slice("cut: partition a <-> \"b\", c"), (4_000.0, 5_000.0));
        assert_eq!(slice("up, start 1"), (0.0, 9_000.0), "up to the end of the trace");
    }
}
