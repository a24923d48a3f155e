//! Hides secrets in the events that leave a run. During the run facts keep theirs, since an id that is changed would not match.

use plan::secrets::Secrets;
use trace::{Event, EventKind, Text};

/// Replaces the secrets in facts, URLs and the contents of records. Programs' output, warnings and failures have none.
pub fn hide_in_events(secrets: &Secrets, events: &mut [Event]) {
    for event in events {
        match &mut event.kind {
            EventKind::Did { id: text, .. }
            | EventKind::MayHaveDone { id: text, .. }
            | EventKind::CallSent { url: text, .. }
            | EventKind::HttpRequested { path: text, .. } => *text = secrets.hide(std::mem::take(text).into()).into(),
            EventKind::RecordSent { text: Text(Some(record)), .. }
            | EventKind::MessagePublished { text: Text(Some(record)), .. } => {
                secrets.hide_all([&mut record.key, &mut record.value]);
            }
            _ => {}
        }
    }
}
