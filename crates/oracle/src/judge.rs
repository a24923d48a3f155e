//! The judge: feeds every event to the fold and the oracles.

use std::borrow::Cow;

use scenario::OracleId;
use sorted::Set;
use trace::{Event, EventKind, EventRange, Partition};

use crate::finding::{Findings, Ledger};
use crate::kafka::fates::{self, FateRow};
use crate::kafka::fold::World;
use crate::kafka::is_about_metadata;
use crate::kafka::records::{Position, Records};
use crate::kafka::stored::Stored;
use crate::traffic::{Traffic, matters};
use crate::{Context, EndOfRun, Excuse, Finding, OracleReport, Tally, registry};

/// A range of events about to happen, and the world as it stood just before.
pub(crate) struct Moment<'a> {
    /// Its first event. Only acknowledged, polled and processed records come several at a time.
    pub event: &'a Event,
    pub range: EventRange<'a>,
    pub world: &'a World,
    pub records: &'a Records,
    pub context: &'a Context,
    /// The event's partition, as the world numbers them.
    pub place: Option<usize>,
    /// Where the consumer stood that polls.
    pub position: Option<&'a Position>,
}

/// The end of a run, and the world then.
pub(crate) struct Ending<'a> {
    pub end: &'a EndOfRun,
    pub world: &'a World,
    pub records: &'a Records,
    pub context: &'a Context,
    /// What the end-of-run checks read, with what is known of each record.
    pub stored: &'a [Stored<'a>],
    pub excuses: &'a [Excuse],
    /// What became of every acknowledged record.
    pub fates: &'a [FateRow],
    /// The oracles earlier in the order of reports that found a violation, allowed or not.
    pub reported: Vec<OracleId>,
}

/// One definition of what must never happen.
pub(crate) trait Oracle {
    /// Whether it looks at this kind of traffic. It gets all other events without asking.
    fn looks_at(&self, _traffic: Traffic) -> bool {
        false
    }

    /// Judges all events of a range against the world before it.
    fn observe(&mut self, _moment: &Moment, _findings: &mut Findings) {}

    /// Judges what only shows when the run is over.
    fn finish(&mut self, _ending: &Ending, _findings: &mut Findings) {}
}

struct Seat {
    id: OracleId,
    oracle: Box<dyn Oracle>,
    ledger: Ledger,
}

/// Judges one run.
pub struct Judge {
    context: Context,
    world: World,
    /// It keeps the records' histories, which the oracles read.
    tally: Tally,
    seats: Vec<Seat>,
    /// The places in `seats` of those that look at each kind of traffic.
    audience: [Vec<usize>; Traffic::ALL.len()],
    fates: Vec<FateRow>,
}

impl Judge {
    /// A judge with those oracles of these slugs (see [`select`](crate::select)) that apply to such a run.
    ///
    /// # Panics
    /// If a slug is unknown: [`select`](crate::select) gives known ones only.
    pub fn new<S: AsRef<str>>(context: Context, enabled: &[S]) -> Judge {
        let parse =
            |slug: &S| OracleId::parse(slug.as_ref()).unwrap_or_else(|| panic!("no oracle `{}`", slug.as_ref()));
        let seat = |id| Seat { id, oracle: registry::create(id), ledger: Ledger::default() };
        let seats: Vec<Seat> =
            enabled.iter().map(parse).filter(|id| registry::applies(*id, &context)).map(seat).collect();
        let audience = Traffic::ALL.map(|traffic| {
            let looks = seats.iter().enumerate().filter(|(_, seat)| seat.oracle.looks_at(traffic));
            looks.map(|(place, _)| place).collect()
        });
        let tally = Tally::new(&context);
        Judge { context, world: World::default(), tally, seats, audience, fates: Vec::new() }
    }

    /// Judges the next event of the run; what it violates is pushed onto `findings`.
    pub fn observe(&mut self, event: &Event, findings: &mut Vec<Finding>) {
        self.observe_range(EventRange::of(event), findings);
    }

    /// Judges the next events together. It finds what [`Judge::observe`] would find one by one, in the order of the oracles.
    #[inline]
    pub fn observe_range(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        let kind = &range.first().kind;
        if let EventKind::RecordSent { .. } = kind {
            self.show_sent(range, findings);
        } else if matters(kind) || (self.world.recreates && is_about_metadata(kind)) {
            self.show_any(range, findings);
        }
    }

    /// Records are sent one by one, so this is the most frequent range. It has its own copy of [`Judge::show`], without the other cases.
    fn show_sent(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        let EventKind::RecordSent { .. } = range.first().kind else { unreachable!("the caller has checked") };
        self.show(range, Some(Traffic::Sent), findings);
    }

    fn show_any(&mut self, range: EventRange<'_>, findings: &mut Vec<Finding>) {
        self.show(range, Traffic::of(&range.first().kind), findings);
    }

    #[inline(always)]
    fn show(&mut self, range: EventRange<'_>, traffic: Option<Traffic>, findings: &mut Vec<Finding>) {
        let event = range.first();
        let place = if traffic.is_some_and(Traffic::is_of_client) { None } else { self.world.locate(event) };
        let Judge { context, world, tally, seats, audience, .. } = self;
        let records = &tally.records;
        let position = match event.kind {
            EventKind::RecordPolled { partition, .. } => records.position(event.node, partition),
            _ => None,
        };
        let moment = Moment { event, range, world, records, context, place, position };
        let mut show = |seat: &mut Seat| {
            let Seat { id, oracle, ledger } = seat;
            oracle.observe(&moment, &mut Findings { oracle: *id, ledger, allow: &context.allow, out: findings });
        };
        match traffic {
            Some(traffic) => audience[traffic as usize].iter().for_each(|place| show(&mut seats[*place])),
            None => seats.iter_mut().for_each(show),
        }
        self.world.apply(event, place);
        self.tally.observe_range(range);
    }

    /// Judges what only shows when the run is over.
    pub fn finish(&mut self, end: &EndOfRun, findings: &mut Vec<Finding>) {
        // A partition that cannot recover may show a reader whatever a deposed leader still has.
        let excuses: Vec<Excuse> = self.excuses().cloned().collect();
        let lost = excuses.iter().filter(|excuse| excuse.group.is_none()).map(|excuse| excuse.partition);
        let lost: Set<Partition> = lost.collect();
        let (all, mut end) = (end, Cow::Borrowed(end));
        if !lost.is_empty() {
            end.to_mut().reads.retain(|read| !lost.contains(&read.partition));
        }
        self.tally.records.settle_transactions(&end, &self.world);
        // Only liveness can tell a partition that cannot recover from one that should have.
        let judges_core = self.context.core.is_some() && self.seats.iter().any(|seat| seat.id == OracleId::Liveness);
        self.tally.finish_with(all, judges_core.then_some(&lost));
        let Judge { world, tally, context, seats, fates: told, .. } = self;
        let records = &tally.records;
        let reads = all.reads.iter().zip(&records.surveys).filter(|(read, _)| !lost.contains(&read.partition));
        let stored: Vec<Stored> = reads.map(|(read, survey)| Stored::of(read, survey, records)).collect();
        let ending = Ending {
            end: &end,
            world,
            records,
            context,
            stored: &stored,
            excuses: &excuses,
            fates: &[],
            reported: Vec::new(),
        };
        let fates = fates::tell(&ending);
        let mut ending = Ending { fates: &fates, ..ending };
        for Seat { id, oracle, ledger } in seats {
            oracle.finish(&ending, &mut Findings { oracle: *id, ledger, allow: &context.allow, out: findings });
            if ledger.violations + ledger.allowed > 0 {
                ending.reported.push(*id);
            }
        }
        drop(ending);
        *told = fates;
    }

    /// Takes the counts of what it was shown; nothing can be judged after that.
    pub fn take_tally(&mut self) -> Tally {
        std::mem::replace(&mut self.tally, Tally::new(&self.context))
    }

    /// What became of every acknowledged record; call after [`Judge::finish`].
    pub fn fates(&self) -> &[FateRow] {
        &self.fates
    }

    /// How every oracle fared, in the order they were enabled.
    pub fn report(&self) -> Vec<OracleReport> {
        let row = |seat: &Seat| OracleReport {
            slug: seat.id.slug(),
            facts: seat.ledger.facts,
            vacuous: seat.ledger.facts == 0,
            violations: seat.ledger.violations,
            allowed: seat.ledger.allowed,
        };
        self.seats.iter().map(row).collect()
    }

    /// What the oracles forgave so far.
    pub fn excuses(&self) -> impl Iterator<Item = &Excuse> {
        self.seats.iter().flat_map(|seat| &seat.ledger.excuses)
    }
}

#[cfg(test)]
mod tests {
    use trace::GroupState;

    use super::*;
    use crate::SLUGS;
    use crate::kafka::story::{GROUP_ORACLES, Story, TRANSACTION_ORACLES};

    /// A crash, a failover, a return, and clients that notice nothing but a delay.
    fn a_good_day() -> Story {
        let mut story = Story::grouped("liveness");
        story
            .compacted()
            .coordinator(2)
            .group_is(GroupState::Stable, 1)
            .takes("a", 1, &[0])
            .served_offset("a", -1)
            .initial("a", 0)
            .zab_leads(1, 1)
            .delivers(1, &[1, 2])
            .delivers(2, &[1, 2])
            .view(1, 2)
            .control(2, 1, 102)
            .quorum_leads(1, 1)
            .appends(1, 0, 1, 7)
            .commits_metadata(1, 1);
        story.sent(0).produce_as(1, 1, 9, 0, 0).replicate(1, 2).replicate(1, 3).hw(1, 1).produce_acked(1, 0);
        story.acked(0, 0).hw(2, 1).serve(2, 0).polled(0, 0);
        story.sent(1).produce_as(1, 1, 9, 0, 1).replicate(1, 2).crash(1).elect(2, &[2, 3]).replicate(2, 3);
        story.hw(2, 2).produce_acked(2, 1).acked(1, 1).hw(3, 2).serve(2, 1).polled(1, 1);
        story.restart(1, 2).follows(1).settle().hw(1, 1).hw(1, 2).isr(2, &[1, 2, 3]);
        story.sent(2).produce_as(2, 1, 9, 0, 2).replicate(2, 1).replicate(2, 3).hw(2, 3).produce_acked(2, 2);
        story.list(2, -1, 3).clean(2, 1);
        story
            .acked(2, 2)
            .serve(2, 2)
            .polled(2, 2)
            .processes("a", 0)
            .processes("a", 1)
            .processes("a", 2)
            .commits("a", 1, 3)
            .wait(60)
            .verify()
            .wants("redelivery");
        story.scan_all().read(&[(0, 0), (1, 1), (2, 2)]);
        story
    }

    #[test]
    fn a_good_day_is_judged_by_every_oracle_and_satisfies_it() {
        a_good_day().healthy();
    }

    #[test]
    fn a_finding_names_its_event_its_evidence_and_its_place() {
        let mut story = Story::of("lost-write");
        story.sent(0).produce(1, 1).acked(0, 0).crash(1).elect(2, &[2, 3]).read(&[]);
        let findings = story.findings();
        let lost = findings.iter().find(|finding| finding.oracle == "lost-write").expect("a lost write");
        assert_eq!(lost.signature, "lost-write/acked-all/after-election");
        assert_eq!(lost.partition, Some(Partition::new("email", 0)));
        assert_eq!(lost.evidence.len(), 2, "sent and acknowledged");
        assert!(lost.event > lost.evidence[1], "committed by the election that followed");
        assert!(lost.summary.contains("record 0") && lost.summary.contains("broker 2"), "{}", lost.summary);
    }

    #[test]
    fn many_violations_of_one_kind_are_counted_and_a_few_told() {
        let mut story = Story::of("lost-write");
        (0..9).for_each(|n| {
            story.sent(n).polled(n as i64, n).polled(n as i64, n);
        });
        let findings = story.findings();
        let back = findings.iter().filter(|finding| finding.oracle == "nonmonotonic-poll").count();
        assert_eq!(back, 3);
    }

    #[test]
    fn an_oracle_that_saw_nothing_is_vacuous() {
        let judge = Judge::new(Context::default(), &SLUGS);
        assert_eq!(
            judge.report().len(),
            SLUGS.len() - GROUP_ORACLES.len() - TRANSACTION_ORACLES.len() - 2,
            "no client is in a group or works in transactions, no topic is cleaned, and there are no controllers"
        );
        assert!(judge.report().iter().all(|report| report.vacuous && report.facts == 0));
    }
}
