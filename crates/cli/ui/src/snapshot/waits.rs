//! Writes the lines of a snapshot about the waits of services and callers.
//!
//! Any change of a scenario shifts the timing a little, so a wait near the end of a fixed range would cross it by chance. With
//! built-in clients, a new range therefore has the wait in its middle, and a stored range stays for as long as the wait is in it.

use std::collections::BTreeSet;

use outcome::{Activity, ServiceRow};
use plan::{Plan, Terms};
use sim::Outcome;
use state::{MAX_LISTED, fold_alike, printable};

const SECOND: u64 = 1_000_000_000;

/// With programs, the ratio of the ends of a range. It is wide enough for a second round of an election on another machine.
const FACTOR_WITH_PROGRAMS: u64 = 4;

/// The longest wait of some built-in services in some topics.
#[derive(Clone)]
struct Wait<'a> {
    is_write: bool,
    services: BTreeSet<&'a str>,
    topics: BTreeSet<&'a str>,
    longest_ns: u64,
    /// Whether a write has failed, or a reader has missed a record.
    has_problem: bool,
}

/// Returns a line for each built-in service and topic, or one for many, and a line for each caller.
pub fn lines(plan: &Plan, outcome: &Outcome, stored: &str) -> Vec<String> {
    let stored: BTreeSet<&str> = stored.lines().collect();
    let line = |subject: &str, ns: u64, problem: &str| {
        let with_range = |range: &str| printable(&format!("{subject}: longest wait {range}{problem}"));
        if plan.has_processes() {
            return with_range(&between_powers(ns));
        }
        let kept = ranges_with(ns).find(|range| stored.contains(with_range(range).as_str()));
        with_range(&kept.unwrap_or_else(|| describe(range_around(ns))))
    };
    let mut lines = Vec::new();
    for wait in fold(&outcome.services) {
        lines.push(line(&wait.subject(Terms::of(plan.system())), wait.longest_ns, wait.problem()));
    }
    for (name, caller) in &outcome.record.callers {
        lines.push(line(&format!("{name} calls"), (caller.longest_wait_seconds * 1e9) as u64, ""));
    }
    lines
}

/// Joins the waits of a service with many topics, and then those of many services.
fn fold(rows: &[ServiceRow]) -> Vec<Wait<'_>> {
    let by_service = rows.iter().filter_map(Wait::of).map(|wait| ((wait.is_write, wait.services.clone()), wait));
    let (writes, reads): (Vec<_>, Vec<_>) = fold_alike(by_service, Wait::join).into_iter().partition(|it| it.is_write);
    [writes, reads].into_iter().flat_map(|it| if it.len() > MAX_LISTED { vec![Wait::join(it)] } else { it }).collect()
}

impl<'a> Wait<'a> {
    /// `None` for a program, whose waits are unknown.
    fn of(row: &'a ServiceRow) -> Option<Wait<'a>> {
        let (is_write, has_problem) = match row.activity {
            Activity::Produces { failed, .. } => (true, failed > 0),
            Activity::Consumes { missed, .. } => (false, missed > 0),
            Activity::ProgramProduces { .. } | Activity::ProgramConsumes { .. } => return None,
        };
        let (services, topics) = ([row.service.as_str()].into(), [row.topic.as_str()].into());
        Some(Wait { is_write, services, topics, longest_ns: row.longest_wait_ns, has_problem })
    }

    fn join(waits: Vec<Wait<'a>>) -> Wait<'a> {
        let mut joined = waits[0].clone();
        for wait in waits {
            joined.services.extend(wait.services);
            joined.topics.extend(wait.topics);
            joined.longest_ns = joined.longest_ns.max(wait.longest_ns);
            joined.has_problem |= wait.has_problem;
        }
        joined
    }

    /// For example `shop writes orders`, or `40 services read 40 topics`.
    fn subject(&self, terms: Terms) -> String {
        let name_or_count = |names: &BTreeSet<&str>, noun: &str| match names.first() {
            Some(name) if names.len() == 1 => (*name).to_owned(),
            _ => strings::counted(names.len(), noun),
        };
        let verb = if self.is_write { "write" } else { "read" };
        let ending = if self.services.len() == 1 { "s" } else { "" };
        format!(
            "{} {verb}{ending} {}",
            name_or_count(&self.services, "service"),
            name_or_count(&self.topics, terms.topic)
        )
    }

    fn problem(&self) -> &'static str {
        match (self.has_problem, self.is_write) {
            (false, _) => "",
            (true, true) => ", some failed",
            (true, false) => ", some missed",
        }
    }
}

/// The ends of a new range for a wait, in seconds. Each is a quarter of the wait away, and at least a second.
fn range_around(ns: u64) -> [u64; 2] {
    let middle = (ns + SECOND / 2) / SECOND;
    let margin = middle.div_ceil(4).max(1);
    [middle.saturating_sub(margin), middle + margin]
}

/// Each range that [`range_around`] gives for some wait, and that contains this one. The wider ranges of earlier releases are
/// not among them.
fn ranges_with(ns: u64) -> impl Iterator<Item = String> {
    let ranges = (0..=2 * (ns / SECOND + 1)).map(|middle| range_around(middle * SECOND));
    ranges.filter(move |[low, high]| (low * SECOND..high * SECOND).contains(&ns)).map(describe)
}

/// Rounds a wait to the range between two powers of [`FACTOR_WITH_PROGRAMS`].
fn between_powers(ns: u64) -> String {
    describe(match (ns / SECOND).checked_ilog(FACTOR_WITH_PROGRAMS) {
        None => [0, 1],
        Some(power) => [power, power + 1].map(|power| FACTOR_WITH_PROGRAMS.pow(power)),
    })
}

fn describe([low, high]: [u64; 2]) -> String {
    if low == 0 { format!("under {high} s") } else { format!("{low} to {high} s") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    #[test]
    fn with_programs_waits_are_rounded_to_powers_of_four() {
        let ranges = [999, 1_000, 4_700, 10_700].map(|ms| between_powers(ms * MILLISECOND));
        assert_eq!(ranges, ["under 1 s", "1 to 4 s", "4 to 16 s", "4 to 16 s"]);
    }

    fn still_holds(stored_ms: u64, ms: u64) -> bool {
        ranges_with(ms * MILLISECOND).any(|range| range == describe(range_around(stored_ms * MILLISECOND)))
    }

    #[test]
    fn no_wait_leaves_its_stored_range_by_a_tenth_or_by_less_than_half_a_second() {
        for stored_ms in (0..200_000).step_by(50) {
            let jitter = (stored_ms / 10).max(450);
            assert!(still_holds(stored_ms, stored_ms + jitter), "{stored_ms}");
            assert!(still_holds(stored_ms, stored_ms.saturating_sub(jitter)), "{stored_ms}");
        }
    }

    #[test]
    fn a_change_between_16_and_10_seconds_shows_and_a_wide_range_of_an_earlier_release_is_replaced() {
        assert!(!still_holds(15_900, 10_100) && !still_holds(10_100, 15_900));
        assert!(ranges_with(10 * SECOND).all(|range| range != "8 to 16 s"));
    }

    #[test]
    fn many_topics_of_a_service_and_many_services_share_a_line_with_the_worst_of_them() {
        let subjects = |services: u64, topics: u64| {
            let row = |number: u64| ServiceRow {
                service: format!("s{}", number % services),
                topic: format!("t{number}"),
                activity: Activity::Produces { acked: 1, failed: u64::from(number == 3), lost: 0 },
                duplicates: 0,
                longest_wait_ns: number % 5,
            };
            let rows: Vec<ServiceRow> = (0..topics).map(row).collect();
            let terms = Terms::of(plan::System::default());
            Vec::from_iter(
                fold(&rows).iter().map(|it| format!("{} {}{}", it.subject(terms), it.longest_ns, it.problem())),
            )
        };
        assert_eq!(subjects(1, 2), ["s0 writes t0 0", "s0 writes t1 1"]);
        assert_eq!(subjects(1, 40), ["s0 writes 40 topics 4, some failed"]);
        assert_eq!(subjects(40, 40), ["40 services write 40 topics 4, some failed"]);
    }
}
