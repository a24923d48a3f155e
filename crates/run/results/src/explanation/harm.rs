//! Words the harms of a run without flows, each with its size and with the cause that the run itself shows.

use figures::text::{counted, grouped};
use outcome::RunRecord;
use plan::{Plan, Terms};
use state::story::{FateSummary, Story, Wait};

use super::{Explanation, kafka, queue, sentence};

/// The counts and the story of one run.
#[derive(Clone, Copy)]
pub struct Harms<'a> {
    pub plan: &'a Plan,
    pub record: &'a RunRecord,
    pub story: &'a Story,
}

impl Harms<'_> {
    fn terms(self) -> Terms {
        Terms::of(self.plan.system())
    }

    /// The worst harm of any kind.
    pub fn worst(self) -> Option<Explanation> {
        self.of_data().or_else(|| longest_wait(self.story, "").map(Explanation::of_wait)).or_else(|| self.repeats())
    }

    /// The worst harm to the records themselves.
    fn of_data(self) -> Option<Explanation> {
        self.loss().or_else(|| self.missed()).or_else(|| self.duplicates()).or_else(|| self.disorder())
    }

    pub fn loss(self) -> Option<Explanation> {
        let records = self.record.records;
        let mut loss = share(records.lost, records.acked, self.terms().acked_record, "lost")?;
        let lost = self.story.fates.iter().filter(|fate| fate.fate == judge::Fate::Lost.label());
        if let Some(cause) = lost.max_by_key(|fate| fate.count).and_then(|fate| fate.cause.as_ref()) {
            loss.cause = format!("A {} was lost because {cause}.", self.terms().record);
            loss.observed.clone_from(cause);
        }
        Some(loss)
    }

    pub fn duplicates(self) -> Option<Explanation> {
        self.of_retries(self.record.records.duplicated, "stored twice", "The broker already had")
    }

    pub fn disorder(self) -> Option<Explanation> {
        self.of_retries(self.record.records.out_of_order, "stored out of order", "Later ones had overtaken")
    }

    /// A harm that comes from sending again. `effect` is the beginning of a sentence about the records that were sent again.
    fn of_retries(self, count: u64, participle: &str, effect: &str) -> Option<Explanation> {
        let noun = self.terms().record;
        let harm = share(count, self.record.records.sent, noun, participle)?;
        let sender = queue::describe_resender(self.plan).or_else(|| kafka::describe_resender(self.plan));
        Some(Explanation {
            cause: sender.map(|it| format!("{it}. {effect} those {noun}s.")).unwrap_or_default(),
            ..harm
        })
    }

    /// The most records that one reader has never finished.
    pub fn missed(self) -> Option<Explanation> {
        self.of_fates(true)
    }

    /// The most records that one reader has processed again.
    pub fn repeats(self) -> Option<Explanation> {
        self.of_fates(false)
    }

    fn of_fates(self, is_missed: bool) -> Option<Explanation> {
        let fate = self.story.fates.iter().filter(|fate| fate.is_missed == is_missed).max_by_key(|fate| fate.count)?;
        let place = if fate.place.is_empty() { String::new() } else { format!(" in {}", fate.place) };
        let verb = if fate.count == 1 { "was" } else { "were" };
        let all = counted(fate.total, self.terms().record);
        let harm = format!("{} of {all}{place} {verb} {}", grouped(fate.count), fate.fate);
        Some(Explanation {
            harm,
            count: Some(fate.count),
            total: Some(fate.total),
            cause: cause_of(fate),
            observed: fate.cause.clone().unwrap_or_default(),
            ..Explanation::default()
        })
    }
}

impl Explanation {
    /// A wait with the obstacle that was observed.
    pub fn of_wait(wait: &Wait) -> Explanation {
        Explanation {
            harm: format!("{} {}", wait.label, wait.effect),
            count: Some(wait.seconds),
            wait: Some(wait.clone()),
            cause: sentence(wait.cause.as_deref().unwrap_or_default()),
            ..Explanation::default()
        }
    }
}

/// The wait that best explains a violation. One whose client, topic or queue is a word of `subject` is preferred.
pub fn longest_wait<'a>(story: &'a Story, subject: &str) -> Option<&'a Wait> {
    story
        .waits
        .iter()
        .rev()
        .max_by_key(|wait| (names(subject, &wait.client), names(subject, &wait.place), weight(wait)))
}

/// The waits as `show --why wait:N` numbers them: the long ones first, and among them the [`longest_wait`].
pub fn waits_by_length(story: &Story) -> Vec<&Wait> {
    let mut lists = [Vec::from_iter(&story.waits), Vec::from_iter(&story.short_waits)];
    lists.iter_mut().for_each(|waits| waits.sort_by_key(|wait| std::cmp::Reverse(weight(wait))));
    lists.concat()
}

/// A writer that waits also starves the readers.
fn weight(wait: &Wait) -> u64 {
    if wait.is_write { 2 * wait.seconds } else { wait.seconds }
}

pub(super) fn names(subject: &str, name: &str) -> bool {
    subject.split(['(', ')', '/', ' ', ',']).any(|word| word == name)
}

fn cause_of(fate: &FateSummary) -> String {
    sentence(fate.cause.as_deref().unwrap_or_default())
}

/// For example `3 of 1,658 records were lost`. `None` for a count of 0.
fn share(count: u64, total: u64, noun: &str, participle: &str) -> Option<Explanation> {
    let verb = match count {
        0 => return None,
        1 => "was",
        _ => "were",
    };
    let harm = format!("{} of {} {verb} {participle}", grouped(count), counted(total, noun));
    Some(Explanation { harm, count: Some(count), total: Some(total), ..Explanation::default() })
}
