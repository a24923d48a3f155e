//! Describes each event in one line of text.

use trace::{EventKind, FrameInfo};

use crate::event_kinds::kafka_events;
use crate::kafka;

/// One line that says what happened.
pub fn describe(kind: &EventKind) -> String {
    use EventKind as K;
    match kind {
        K::PhaseBegan { phase } => format!("phase {phase:?}").to_lowercase(),
        K::RunEnded => "the run ends".into(),
        K::NodeStarted { incarnation: 0 } => "starts".into(),
        K::NodeStarted { incarnation } => format!("starts again (incarnation {incarnation})"),
        K::NodeStopped { reason } => format!("stops: {}", format!("{reason:?}").to_lowercase()),
        K::NodePaused => "is paused".into(),
        K::NodeResumed => "resumes".into(),
        K::FatalError { error, message } => format!("exits with {error}: {message}"),
        K::NodePanicked { message } => format!("PANIC: {message}"),
        K::UnsyncedLost { pages_kept, pages_lost, entries_lost } => {
            format!(
                "power loss: of the unsynced pages {pages_lost} lost, {pages_kept} kept; {entries_lost} directory entries lost"
            )
        }
        K::FaultBegan { fault, kind, target } => format!("fault {fault}: {kind} {target}"),
        K::FaultEnded { fault } => format!("fault {fault} healed"),
        K::FaultWithoutEffect { fault, reason } => format!("fault {fault} had no effect: {reason}"),
        K::ConnectionOpened { connection, peer } => format!("connection {connection} with {peer} opened"),
        K::ConnectionClosed { connection, peer, reason } => {
            format!("connection {connection} with {peer} ended: {}", format!("{reason:?}").to_lowercase())
        }
        K::ConnectFailed { peer, reason } => {
            format!("no connection to {peer}: {}", format!("{reason:?}").to_lowercase())
        }
        K::FrameSent(info) => format!("sent {}", frame(info)),
        K::FrameDelivered(info) => format!("received {}", frame(info)),
        K::FrameDropped(info) => format!("lost {}", frame(info)),
        K::FrameHeld(info) => format!("held back {}", frame(info)),
        K::RequestTimedOut { peer, api, correlation } => format!("{api} request #{correlation} to {peer} timed out"),
        K::Mark { mark } => format!("mark {mark}"),
        K::Did { what, id } => format!("{what} {}", brief(id)),
        K::NoteShown { note } => format!("note {note}"),
        K::Violation { oracle, summary, .. } => format!("VIOLATION of {oracle}: {summary}"),
        kafka_events!() => kafka::describe(kind),
    }
}

fn frame(info: &FrameInfo) -> String {
    let what = if info.response { "response" } else { "request" };
    format!(
        "{} {what} #{} ({} B), connection {} with {}",
        info.api, info.correlation, info.bytes, info.connection, info.peer
    )
}

/// A record's text on one line, cut where it is long.
pub(crate) fn brief(text: &str) -> String {
    const MOST: usize = 60;
    let mut brief: String = text.chars().take(MOST).map(|c| if c.is_control() { ' ' } else { c }).collect();
    if text.chars().nth(MOST).is_some() {
        brief.push('\u{2026}');
    }
    brief
}
