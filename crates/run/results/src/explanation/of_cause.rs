//! Adds what the steps of programs show to an explanation.

use outcome::causes::{Action, BugStatus, Cause, LibraryBug, SettingLine};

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
        self.possibility = cause.bug_that_is(BugStatus::Possible).map(possibility).unwrap_or_default();
        // A fix that a further run has confirmed is better evidence than the steps.
        if self.fix.as_ref().is_some_and(|fix| !fix.tried.is_empty()) {
            return self;
        }
        if let Some(bug) = cause.bug_that_is(BugStatus::Shown) {
            self.cause = format!("A known bug of {}: it {}.", bug.library, bug.symptom);
            let text =
                format!("{} With that, the same seed no longer has this failure.{}", bug.workaround, report(bug));
            self.fix = Some(Fix { text, ..Fix::default() });
        } else if let Some(mistake) = &cause.mistake {
            self.cause = sentence(&mistake.text);
            let setting = cause.setting.as_ref().map(line_of_setting);
            self.fix = Some(Fix { text: mistake.remedy.clone(), setting, ..Fix::default() });
        } else if let Some(diagnosis) = &cause.diagnosis {
            self.cause = sentence(diagnosis) + &wait(cause).unwrap_or_default();
        } else if let Some(error) = cause.printed_error.as_deref().map(sentence)
            // A table adds the cause to an explanation that its run may have completed already.
            && !self.cause.ends_with(&error)
        {
            self.cause = format!("{} {error}", self.cause);
        }
        self
    }
}

fn possibility(bug: &LibraryBug) -> String {
    format!("A known bug of {}: it {}. Try this: {}{}", bug.library, bug.symptom, bug.workaround, report(bug))
}

fn report(bug: &LibraryBug) -> String {
    bug.report.as_ref().map(|address| format!(" See {address}")).unwrap_or_default()
}

fn line_of_setting(setting: &SettingLine) -> Line {
    let note = match setting {
        SettingLine { is_call: true, .. } => "stores the offset",
        // The search of the source files does not see a setting that comes from elsewhere.
        SettingLine { is_default: true, .. } => "a guess: the setting belongs here",
        _ => "the setting",
    };
    Line { source: setting.line.clone(), note: note.to_owned() }
}

/// The sentence on the one place at which a service waits now, and did not wait while it worked.
fn wait(cause: &Cause) -> Option<String> {
    let code = cause.marks.iter().find(|mark| mark.action == Action::Wait)?.code.as_ref()?;
    let [stack] = &code.stacks[..] else { return None };
    let line = Line { source: stack.first()?.clone(), note: String::new() };
    if code.is_guess {
        None
    } else {
        Some(format!(" At the end, a thread waits at {}: `{}`.", line.place(), line.code()))
    }
}
