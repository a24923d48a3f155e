//! Finds the moment and the cause behind each figure in which two runs differ.

use figures::review::{Judgement, Kind, Review, Row};
use figures::table::Metric;
use trace::Name;

use super::counts::{channel_of, is_read, wait_reason};
use super::format_time;
use crate::model::{Channel, Model, Wait};
use crate::typography::prose;

/// The place to which a row of a comparison leads.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Moment {
    /// In ns.
    pub at: u64,
    pub channel: Option<Channel>,
    /// The run, the time, and the cause if one is known.
    pub text: String,
}

/// The moment of each row of `review`, in the run in which its figure is worse.
pub(crate) fn moments(review: &Review, models: [&Model; 2], names: &[String; 2]) -> Vec<Option<Moment>> {
    let moment = |row: &Row| {
        if row.kind != Kind::Figure || row.judgement == Judgement::Same {
            return None;
        }
        let [base, new] = &review.figures.rows[..] else { return None };
        let cell = new.cells.iter().find(|cell| cell.figure.name() == row.name)?;
        let side = usize::from(base.spread(&cell.figure)?.worst <= cell.spread.worst);
        let (at, channel, cause) = find(models[side], cell.figure.metric)?;
        let cause = cause.map(|cause| format!(": {}", prose(&cause))).unwrap_or_default();
        Some(Moment { at, channel, text: format!("{} at {}{cause}", names[side], format_time(at)) })
    };
    review.rows.iter().map(moment).collect()
}

fn find(model: &Model, metric: Metric) -> Option<(u64, Option<Channel>, Option<String>)> {
    let explained = || model.explanation().map(|it| it.cause.clone()).filter(|cause| !cause.is_empty());
    let violation = || model.leading_violation().map(|position| &model.outline().violations[position]);
    match metric {
        Metric::Lost => {
            let losses = model.losses()?;
            let first = losses.records.first()?;
            let at = first.at.or_else(|| violation().map(|it| model.at(it.commits.unwrap_or(it.index))))?;
            let is_explained = model.explanation().is_some_and(|it| it.count == Some(losses.total));
            Some((at, Some(first.channel), explained().filter(|_| is_explained)))
        }
        Metric::FailedRuns | Metric::WithoutOutput => {
            let violation = violation()?;
            let channel = violation.subject.partition().map(Channel::Partition);
            Some((model.at(violation.commits.unwrap_or(violation.index)), channel, explained()))
        }
        Metric::WriteWait | Metric::FailedWrites => longest_wait(model, false),
        Metric::ReadWait | Metric::MedianLag | Metric::Unread => longest_wait(model, true),
        _ => None,
    }
}

/// The middle of the longest wait to read or to write.
fn longest_wait(model: &Model, of_reader: bool) -> Option<(u64, Option<Channel>, Option<String>)> {
    let waits_of = |service: Name| model.waits(service).into_iter().map(move |wait| (service, wait));
    let waits = model.services().work.keys().copied().flat_map(waits_of).filter(|(_, wait)| is_read(wait) == of_reader);
    let (service, wait): (Name, Wait) = waits.max_by_key(|(_, wait)| wait.lasted())?;
    let at = wait.from + wait.lasted() / 2;
    let reason = wait_reason(model, &model.state_at(model.index_at(at)), at, service, &wait);
    Some((at, Some(channel_of(&wait)), reason))
}
