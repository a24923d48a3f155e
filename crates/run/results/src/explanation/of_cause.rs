//! Adds what the steps of programs show to an explanation.

use outcome::causes::{Action, Cause, LibraryBug};

use super::{Explanation, Fix, Line, sentence, steps};

impl Explanation {
    /// Replaces the cause, the fix and the steps, as far as `cause` has them.
    #[must_use]
    pub fn with_cause(mut self, cause: &Cause) -> Explanation {
        let steps = steps::of_cause(cause);
        if !steps.is_empty() {
            self.steps = steps;
            self.steps_title = match cause.difference.failed.as_str() {
                input if !input.is_empty() && !cause.difference.rows.is_empty() => format!("the steps of {input}"),
                _ if cause.marks.iter().all(|mark| mark.action != Action::Wait) => {
                    format!("the steps of {}", cause.service)
                }
                _ => "at the end of the run".to_owned(),
            };
        }
        // A fix that a further run has confirmed is better evidence than the steps.
        if self.fix.as_ref().is_some_and(|fix| !fix.tried.is_empty()) {
            return self;
        }
        if let Some(bug) = &cause.library_bug {
            self.cause = format!("A known bug of {}, and not of {}: it {}.", bug.library, cause.service, bug.symptom);
            self.fix = Some(workaround(bug));
        } else if let Some(mistake) = &cause.mistake {
            self.cause = sentence(&mistake.text);
            let setting = cause.setting.as_ref().map(|setting| Line {
                source: setting.line.clone(),
                note: if setting.is_default { "the setting belongs here" } else { "the setting" }.to_owned(),
            });
            self.fix = Some(Fix { text: mistake.remedy.clone(), setting, ..Fix::default() });
        } else if let Some(diagnosis) = &cause.diagnosis {
            self.cause = sentence(diagnosis);
        }
        self
    }
}

fn workaround(bug: &LibraryBug) -> Fix {
    let report = bug.report.as_ref().map(|address| format!(" See {address}")).unwrap_or_default();
    Fix { text: format!("{}{report}", bug.workaround), ..Fix::default() }
}
