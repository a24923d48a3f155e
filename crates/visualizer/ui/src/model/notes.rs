//! Stores the user's notes in a small file next to the trace, so that they move with it.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use trace::{Event, EventId};

use super::{At, Model};

/// A note at an event.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OwnNote {
    /// The event's time, such as `22.064s`. Stored because a regenerated trace may number its events differently.
    time: String,
    /// The event's id.
    event: u64,
    /// The note as it was typed.
    pub text: String,
}

impl OwnNote {
    /// The index of the note's event, or else of the last event at or before the note's time.
    pub fn index(&self, model: &Model) -> Option<usize> {
        let Ok(At::Time(time)) = self.time.parse() else { return None };
        let exact = model.index_of(EventId(self.event)).filter(|index| model.at(*index) == time);
        exact.or_else(|| (!model.is_empty()).then(|| model.index_at(time)))
    }
}

/// The file's contents.
#[derive(Default, Serialize, Deserialize)]
struct Contents {
    #[serde(default)]
    note: Vec<OwnNote>,
}

/// The user's notes on a trace.
#[derive(Default, Debug)]
pub struct OwnNotes {
    file: Option<PathBuf>,
    /// The error from reading the file. An unreadable file is never overwritten.
    problem: Option<String>,
    notes: Vec<OwnNote>,
}

impl OwnNotes {
    /// Loads the notes next to a trace: `trace.notes.toml` for `trace.jsonl.zst`.
    pub fn beside(trace: &Path) -> OwnNotes {
        let name = trace.file_name().unwrap_or_default().to_string_lossy();
        let stem = name.strip_suffix(".zst").unwrap_or(&name);
        let stem = stem.strip_suffix(".jsonl").unwrap_or(stem);
        let file = trace.with_file_name(format!("{stem}.notes.toml"));
        let read = match std::fs::read_to_string(&file) {
            Ok(text) => toml::from_str::<Contents>(&text).map_err(|error| error.to_string()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Contents::default()),
            Err(error) => Err(error.to_string()),
        };
        let (notes, problem) = match read {
            Ok(contents) => (contents.note, None),
            Err(error) => (Vec::new(), Some(format!("{}: {}", file.display(), error.trim_end()))),
        };
        OwnNotes { file: Some(file), problem, notes }
    }

    /// The error from reading the file, if any.
    pub fn problem(&self) -> Option<&str> {
        self.problem.as_deref()
    }

    /// All notes in time order, each with its event's index.
    pub fn all(&self, model: &Model) -> Vec<(usize, &OwnNote)> {
        let mut all: Vec<(usize, &OwnNote)> =
            self.notes.iter().filter_map(|note| Some((note.index(model)?, note))).collect();
        all.sort_by_key(|(index, _)| *index);
        all
    }

    /// The note at an event.
    pub fn at(&self, event: &Event) -> Option<&OwnNote> {
        self.notes.iter().find(|note| note.is_at(event))
    }

    /// Replaces the note at an event and saves the file. An empty text deletes the note.
    ///
    /// # Errors
    /// If the file cannot be saved. The note is still kept in memory.
    pub fn set(&mut self, event: &Event, text: &str) -> Result<(), String> {
        self.notes.retain(|note| !note.is_at(event));
        if !text.trim().is_empty() {
            let time = At::Time(event.at).to_string();
            self.notes.push(OwnNote { time, event: event.id.0, text: text.trim().to_owned() });
        }
        self.store()
    }

    fn store(&self) -> Result<(), String> {
        let Some(file) = &self.file else {
            return Err("The example has no folder of its own: its notes are gone when it is closed.".to_owned());
        };
        if let Some(problem) = &self.problem {
            return Err(format!("The note is not stored, because this file is broken. Fix or delete it. {problem}"));
        }
        let stored = match self.notes.is_empty() {
            true => std::fs::remove_file(file),
            false => {
                let text =
                    toml::to_string(&Contents { note: self.notes.clone() }).map_err(|error| error.to_string())?;
                // Write and rename, so that a reader never sees a partial file.
                let new = file.with_extension("toml.new");
                std::fs::write(&new, text).and_then(|()| std::fs::rename(&new, file))
            }
        };
        stored.map_err(|error| format!("The note is not stored: {}: {error}", file.display()))
    }
}

impl OwnNote {
    fn is_at(&self, event: &Event) -> bool {
        self.event == event.id.0 && self.time == At::Time(event.at).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(name: &str) -> PathBuf {
        let folder = std::env::temp_dir().join(format!("odradek-notes-{name}-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        folder
    }

    #[test]
    fn a_note_is_saved_next_to_its_trace_and_an_empty_text_deletes_it() {
        let (folder, model) = (folder("stay"), Model::example());
        let trace = folder.join("trace.jsonl.zst");
        let event = &model.events()[77];
        let text = "why **so** late?\n[[note]] = \"\\u0041\" 주문";
        OwnNotes::beside(&trace).set(event, text).unwrap();
        let mut reloaded = OwnNotes::beside(&trace);
        assert_eq!(reloaded.at(event).unwrap().text, text);
        assert_eq!(reloaded.all(&model)[0].0, 77);
        reloaded.set(event, "  ").unwrap();
        let file = folder.join("trace.notes.toml");
        assert!(OwnNotes::beside(&trace).all(&model).is_empty() && !file.exists());
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn an_invalid_notes_file_is_reported_and_not_overwritten() {
        let (folder, model) = (folder("broken"), Model::example());
        let file = folder.join("trace.notes.toml");
        std::fs::write(&file, "note = 7").unwrap();
        let mut notes = OwnNotes::beside(&folder.join("trace.jsonl"));
        assert!(notes.problem().unwrap().contains("trace.notes.toml"));
        assert!(notes.set(&model.events()[0], "new").unwrap_err().contains("Fix or delete it"));
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "note = 7");
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn a_note_falls_back_to_its_time_if_the_event_id_changed() {
        let model = Model::example();
        let time = At::Time(model.at(500)).to_string();
        let note = OwnNote { time, event: 3, text: "x".into() };
        assert_eq!(note.index(&model).map(|index| model.at(index)), Some(model.at(500)));
    }
}
