//! Defines the effects that a case may name, and compares two runs for each.

use outcome::Verdict;
use serde::Deserialize;
use sim::Outcome;

use super::events::{Selection, select};

/// The smallest shift of an event that counts, in seconds. A different schedule moves events by milliseconds.
const MIN_SHIFT: f64 = 0.2;

/// The outcome of a plan, with all events.
pub struct Run {
    pub outcome: Outcome,
}

/// The effect of a change.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Effect {
    /// The events that match this query (see `events.rs`) increase by more than a quarter.
    More(String),
    /// The reverse of `more`.
    Fewer(String),
    /// The first event that matches this query occurs sooner.
    Sooner(String),
    /// The first event that matches this query occurs later.
    Later(String),
    /// The verdict changes to this one.
    Verdict(Verdict),
    /// This text appears in the digest.
    Says(String),
    /// This text appears in the plan.
    Plan(String),
    /// This text appears in the output of `odradek sweep`.
    Sweep(String),
    /// The fingerprint changes. Only for a value that no node stores or sends; the text says why no event shows its effect.
    Fingerprint(String),
    /// For a topic setting whose effect no event shows: once it is set, this broker `SETTING=NUMBER` no longer changes
    /// the fingerprint.
    Overrides(String),
    /// The parser rejects the scenario with this text.
    Refused(String),
    /// The setting is not applied, and a warning names it.
    Warned(bool),
}

impl Effect {
    /// Checks that `after` differs from `before` by this effect. The error describes both runs.
    pub fn compare(&self, before: &Run, after: &Run) -> Result<(), String> {
        let events = |query: &str, holds: fn(&Selection, &Selection) -> bool| {
            let (before, after) = (select(&before.outcome.events, query), select(&after.outcome.events, query));
            require(holds(&before, &after), || format!("{before:?} before, {after:?} after"))
        };
        let (old, new) = (&before.outcome.record, &after.outcome.record);
        match self {
            Effect::More(query) => events(query, is_more),
            Effect::Fewer(query) => events(query, |before, after| is_more(after, before)),
            Effect::Later(query) => events(query, is_later),
            Effect::Sooner(query) => events(query, |before, after| is_later(after, before)),
            Effect::Verdict(verdict) => require(old.verdict != *verdict && new.verdict == *verdict, || {
                format!("\"{}\" before, \"{}\" after", old.reason, new.reason)
            }),
            Effect::Says(text) => {
                require_gain(text, &before.outcome.digest().render(false), &after.outcome.digest().render(false))
            }
            Effect::Fingerprint(why) => {
                require(old.fingerprint != new.fingerprint, || format!("same fingerprint ({why})"))
            }
            Effect::Plan(_) | Effect::Sweep(_) | Effect::Overrides(_) | Effect::Refused(_) | Effect::Warned(_) => {
                unreachable!("{self:?} compares no two runs")
            }
        }
    }
}

fn is_more(before: &Selection, after: &Selection) -> bool {
    after.total * 4 > before.total * 5
}

fn is_later(before: &Selection, after: &Selection) -> bool {
    before.first_at.zip(after.first_at).is_some_and(|(before, after)| after - before >= MIN_SHIFT)
}

/// Checks that only `after` contains the text.
pub fn require_gain(text: &str, before: &str, after: &str) -> Result<(), String> {
    require(!before.contains(text) && after.contains(text), || format!("before:\n{before}\nafter:\n{after}"))
}

/// Returns an error with this message unless the condition holds.
pub fn require(condition: bool, message: impl FnOnce() -> String) -> Result<(), String> {
    if condition { Ok(()) } else { Err(message()) }
}
