//! Hides secrets in the events that leave a run. During the run facts keep theirs, since an id that is changed would not match.

use plan::secrets::Secrets;
use trace::{Event, EventKind, Journey, Text};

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
                hide_in(secrets, [&mut record.key, &mut record.value]);
            }
            _ => {}
        }
    }
}

pub(crate) fn hide_in_journey(secrets: &Secrets, journey: &mut Journey) {
    hide_in(secrets, journey.mistake.as_mut().map(|mistake| &mut mistake.text));
    for message in &mut journey.messages {
        hide_in(
            secrets,
            message.rows.iter_mut().map(|row| &mut row.text).chain([&mut message.id, &mut message.result]),
        );
    }
}

pub(crate) fn hide_in<'a>(secrets: &Secrets, texts: impl IntoIterator<Item = &'a mut String>) {
    texts.into_iter().for_each(|text| *text = secrets.hide(std::mem::take(text)));
}
