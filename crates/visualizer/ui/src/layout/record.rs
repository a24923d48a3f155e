//! Describes a record's fate in the terms of a run's report.

use judge::Fate;

use crate::model::{Life, LifeEvent, ReaderFate};

/// A line that describes a record's fate, for one reader or for all.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FateLabel {
    /// The text, such as `for group mail: processed once`.
    pub words: String,
    /// Whether the fate is a problem for the service.
    pub bad: bool,
}

/// Returns the record's loss and the flows that it has violated, and then its fate for each reader.
pub fn describe_fates(life: &Life) -> Vec<FateLabel> {
    let mut harms = Vec::new();
    // A reader may have processed the record before it was lost.
    if life.lost && !life.fates.is_empty() && life.fates.iter().all(|it| it.fate != Fate::Lost) {
        harms.push("lost: acknowledged, and no longer stored".to_owned());
    }
    harms.extend(life.flow_failures.iter().map(ToString::to_string));
    harms.into_iter().map(|words| FateLabel { words, bad: true }).chain(describe_readers(life)).collect()
}

/// Returns one line per reader, or a single line if the record has no readers or was not acknowledged.
fn describe_readers(life: &Life) -> Vec<FateLabel> {
    let events_newest_first = life.steps.iter().rev().map(|step| step.what);
    let outcome =
        events_newest_first.clone().find(|event| matches!(event, LifeEvent::Failed(_) | LifeEvent::Unknown(_)));
    let line = |text: &str, bad| vec![FateLabel { words: text.to_owned(), bad }];
    match (outcome, life.fates.is_empty()) {
        (Some(LifeEvent::Failed(_)), _) => line("not written", true),
        (Some(_), _) => line("of unknown outcome", true),
        (None, _) if life.aborted && life.fates.iter().all(|it| it.fate == Fate::Unread) => {
            line("it counts for no one", false)
        }
        (None, false) => life.fates.iter().map(describe_reader_fate).collect(),
        (None, true) if life.lost => line("lost", true),
        (None, true) if events_newest_first.clone().any(|event| event == LifeEvent::Acknowledged) => {
            line("acknowledged; no one reads it", false)
        }
        (None, true) => line("not acknowledged", true),
    }
}

fn describe_reader_fate(fate: &ReaderFate) -> FateLabel {
    let text = match fate.fate {
        // The report's wording for these two fates is plural.
        Fate::Superseded => "replaced by a newer value of its key",
        Fate::TopicDeleted => "deleted with its topic",
        Fate::Committed => "fetched and committed",
        fate => fate.label(),
    };
    let group = if fate.is_group { "group " } else { "" };
    let good =
        matches!(fate.fate, Fate::Processed | Fate::Committed | Fate::Unread | Fate::Superseded | Fate::TopicDeleted);
    FateLabel { words: format!("for {group}{}: {text}", fate.reader), bad: !good }
}
