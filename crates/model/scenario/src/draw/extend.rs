//! Continues a drawn plan from an instant of its run, for the guided search.
//!
//! A run is deterministic, so a plan that keeps the faults before the instant reaches the same state again. Further
//! faults then hit that state. The scenario's own faults and the seed's settings are never changed.

use std::fmt;
use std::str::FromStr;

use plan::random::Stream;
use plan::{Chaos, Duration, Fault, FaultKind, FaultType, Plan, Selector, Trigger, limits};

use super::dialect::Drawing;
use super::{draw_further, gap};

/// A change that aims at an instant concerns one of this many faults that began last before it.
const RECENT_FAULTS: usize = 3;

/// One random change to a plan, aimed at an instant of its run. Written `SEED@TIME`, as in `81@12345ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Continuation {
    /// The seed from which the change is drawn.
    pub seed: u64,
    /// The instant, in milliseconds from the start of chaos.
    pub at_ms: u32,
}

impl fmt::Display for Continuation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}ms", self.seed, self.at_ms)
    }
}

impl FromStr for Continuation {
    type Err = String;

    fn from_str(text: &str) -> Result<Continuation, String> {
        let parse = || {
            let (seed, at_ms) = text.strip_suffix("ms")?.split_once('@')?;
            Some(Continuation { seed: seed.parse().ok()?, at_ms: at_ms.parse().ok()? })
        };
        parse().ok_or_else(|| format!("invalid continuation `{text}`: expected SEED@TIME in ms, such as 81@12345ms"))
    }
}

/// Applies one continuation to a plan.
struct Editor<'a> {
    dialect: &'a dyn Drawing,
    chaos: &'a Chaos,
    plan: &'a mut Plan,
    /// The number of the scenario's own faults, which precede the drawn ones.
    scripted: usize,
    stream: Stream,
    /// The common prefix of the ids of new faults. An id also names the fault's random stream.
    id: String,
    draws: usize,
    /// The end of the last long outage among the new faults.
    outage_ends: Duration,
}

impl Editor<'_> {
    fn apply(&mut self, at: Duration) {
        let end = self.plan.phases.chaos;
        // No fault can start during settle, so a state of that phase is varied through the faults that led to it.
        if at >= end || self.stream.one_in(4) {
            let recent = self.recent_faults(at, if at >= end { usize::MAX } else { RECENT_FAULTS });
            if !recent.is_empty() {
                let (start, index) = *self.stream.pick(&recent);
                return self.change(index, start, at);
            }
        }
        let at = if at < end { at } else { Duration::from_millis(self.stream.below(end.millis().max(1))) };
        self.branch(at);
    }

    /// Replaces the drawn faults after `at` with a few that follow `at` closely, and mostly with others up to the end of chaos.
    fn branch(&mut self, at: Duration) {
        let drawn = self.plan.faults.split_off(self.scripted);
        // Without its fault, a topic would exist from the start of the run.
        let stays = |fault: &Fault| earliest_start(fault) <= at || fault.kind.fault_type() == FaultType::CreateTopic;
        self.plan.faults.extend(drawn.into_iter().filter(stays));
        // `at` is rounded down, so the state exists one millisecond later.
        let mut next = at.plus(if self.stream.one_in(2) { Duration::from_millis(1) } else { self.short_delay() });
        for _ in 0..self.stream.between(1, 3) {
            self.draw(next);
            next = next.plus(self.short_delay());
        }
        // A quiet rest of the run lets slow consequences appear.
        if self.stream.one_in(4) {
            return;
        }
        let gap_factor = *self.stream.pick(&[1, 2, 4, 8]);
        while next < self.plan.phases.chaos && self.draws < limits::DRAWN_FAULTS {
            next = next.plus(gap(self.chaos.gap, gap_factor, &mut self.stream));
            self.draw(next);
        }
    }

    /// Shifts, lengthens, ends or retargets the fault that begins at `start`. Replaces it if the drawn change does not apply.
    fn change(&mut self, index: usize, start: Duration, at: Duration) {
        let (end, delay) = (self.plan.phases.chaos, self.short_delay());
        let mut fault = self.plan.faults[index].clone();
        let lasts = fault.kind.lasts().filter(|lasts| *lasts > Duration::ZERO);
        match (self.stream.below(5), lasts) {
            (0, _) if start.plus(delay) < end => fault.trigger = Trigger::At(start.plus(delay)),
            (1, _) => fault.trigger = Trigger::At(Duration::from_nanos(start.nanos().saturating_sub(delay.nanos()))),
            (2, Some(lasts)) if start.plus(lasts) < end => {
                let longer = Duration::from_nanos(lasts.nanos().saturating_mul(self.stream.between(2, 8)));
                fault.kind.set_lasts(longer.min(end));
            }
            (3, Some(_)) if at < end => {
                fault.kind.set_lasts(Duration::from_nanos(at.nanos() - start.nanos()).plus(delay))
            }
            _ => self.retarget(&mut fault.kind),
        }
        if fault == self.plan.faults[index] {
            self.plan.faults.remove(index);
            self.draw(start);
        } else {
            self.plan.faults[index] = fault;
        }
    }

    /// Moves a fault on a named node to another node of the same group, for which the same `max_down` holds.
    fn retarget(&mut self, kind: &mut FaultKind) {
        use FaultKind::*;
        let (Crash { node, .. }
        | Shutdown { node, .. }
        | PowerLoss { node, .. }
        | Pause { node, .. }
        | Isolate { node, .. }) = kind
        else {
            return;
        };
        let Selector::Node(name) = node else { return };
        let groups = ["brokers", self.plan.quorum().nodes().group];
        let group = groups.iter().filter_map(|group| self.plan.group(group)).find(|nodes| nodes.contains(name));
        let others: Vec<String> = group.into_iter().flatten().filter(|other| other != name).collect();
        if !others.is_empty() {
            name.clone_from(self.stream.pick(&others));
        }
    }

    /// The start and index of the last `count` drawn faults that begin at a fixed time up to `at` and may be changed.
    fn recent_faults(&self, at: Duration, count: usize) -> Vec<(Duration, usize)> {
        // The target and times of a fault that destroys data were drawn so that a good copy stays. Actions that create,
        // grow and delete a topic depend on their order.
        use FaultType::{AddPartitions, CreateTopic, DeleteTopic};
        let is_fixed =
            |kind: FaultType| kind.destroys_data() || [CreateTopic, AddPartitions, DeleteTopic].contains(&kind);
        let drawn = self.plan.faults.iter().enumerate().skip(self.scripted);
        let mut recent: Vec<_> = drawn
            .filter_map(|(index, fault)| match fault.trigger {
                Trigger::At(start) if start <= at && !is_fixed(fault.kind.fault_type()) => Some((start, index)),
                _ => None,
            })
            .collect();
        recent.sort_unstable();
        recent.split_off(recent.len().saturating_sub(count))
    }

    fn draw(&mut self, at: Duration) {
        if at < self.plan.phases.chaos {
            self.draws += 1;
            draw_further(
                self.dialect,
                self.chaos,
                self.plan,
                &format!("{}-{}", self.id, self.draws),
                at,
                &mut self.outage_ends,
            );
        }
    }

    /// Draws a delay between the time of one request and that of an election.
    fn short_delay(&mut self) -> Duration {
        self.stream.duration(1, 3_000)
    }
}

/// The time from the start of chaos before which the fault cannot fire.
fn earliest_start(fault: &Fault) -> Duration {
    match &fault.trigger {
        Trigger::At(at) => *at,
        Trigger::When { condition, .. } => condition.as_events_at_least().map_or(Duration::ZERO, |(_, since, _)| since),
    }
}

/// Applies continuations, in order, to a plan whose first `scripted` faults are the scenario's own.
pub(crate) fn apply(
    dialect: &dyn Drawing,
    chaos: &Chaos,
    plan: &mut Plan,
    scripted: usize,
    continuations: &[Continuation],
) {
    for (depth, continuation) in continuations.iter().enumerate() {
        let mut stream = Stream::new(continuation.seed, &format!("chaos/continue/{}/{depth}", plan.seed));
        let id = format!("chaos-{:06x}", stream.below(1 << 24));
        let mut editor = Editor { dialect, chaos, plan, scripted, stream, id, draws: 0, outage_ends: Duration::ZERO };
        editor.apply(Duration::from_millis(continuation.at_ms.into()));
    }
    plan.derive_routes();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Scenario;

    const SCENARIO: &str = r#"schema = 1
name = "s"
intent = "i"
[cluster]
brokers = 3
zookeepers = 3
[[topic]]
name = "t"
partitions = 2
replication = 3
[phases]
chaos = "90s"
[[fault]]
id = "own"
at = "50s"
kind = "pause"
node = "broker-1"
for = "1s"
[chaos]
kinds = "1..2"
gap = "exp(5s)"
max_down = { brokers = 1, zookeepers = 1 }
weights = { crash = 2, partition = 2, power-loss = 2, replace-disk = 2 }
"#;

    /// Pairs of a seed's plan and its continuation at `at_ms`.
    fn continued(at_ms: u32) -> impl Iterator<Item = (Plan, Plan)> {
        let scenario =
            Scenario::parse("s.toml", SCENARIO, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        (0..60).map(move |seed| {
            let plan = scenario.resolve(seed, None).unwrap();
            let continued = scenario.continue_plan(plan.clone(), &[Continuation { seed: seed + 100, at_ms }]);
            (plan, continued.unwrap_or_else(|error| panic!("{error}")))
        })
    }

    #[test]
    fn a_continuation_changes_at_most_one_fault_before_its_instant_and_mostly_adds_one_soon_after() {
        let at = Duration::from_secs(30);
        let mut soon_after = 0;
        for (plan, continued) in continued(30_000) {
            let before = plan.faults.iter().filter(|fault| earliest_start(fault) <= at);
            assert!(before.filter(|fault| !continued.faults.contains(fault)).count() <= 1);
            let mut added = continued.faults.iter().filter(|fault| !plan.faults.contains(fault)).map(earliest_start);
            soon_after += usize::from(added.any(|start| start > at && start <= Duration::from_secs(33)));
            assert_eq!(continued.faults[0], plan.faults[0], "the scenario's own fault stays");
            assert_eq!(Plan { faults: plan.faults.clone(), ..continued }, plan, "only faults differ");
        }
        assert!(soon_after > 30, "{soon_after} of 60");
    }

    #[test]
    fn continued_plans_obey_the_weights_the_limits_and_the_flush_setting() {
        for (_, plan) in continued(0).chain(continued(30_000)).chain(continued(100_000)) {
            let mut replaced = Vec::new();
            for fault in &plan.faults[1..] {
                assert!(fault.optional && earliest_start(fault) < plan.phases.chaos, "{fault:?}");
                match &fault.kind {
                    FaultKind::Partition { .. } => continue,
                    FaultKind::Crash { .. } => {}
                    FaultKind::PowerLoss { .. } => assert!(plan.machines().config.gives("log.flush.interval.messages")),
                    FaultKind::ReplaceDisk { node, .. } => replaced.push(node),
                    other => panic!("{other:?} has no weight"),
                }
                assert_eq!(fault.max_down, Some(1), "{fault:?}");
            }
            assert!(replaced.windows(2).all(|pair| pair[0] == pair[1]), "one broker loses data: {replaced:?}");
        }
    }

    #[test]
    fn a_scenario_without_chaos_cannot_be_continued() {
        let scenario =
            Scenario::parse("s.toml", SCENARIO.split("[chaos]").next().unwrap(), &Default::default()).unwrap();
        let continued = scenario.continue_plan(scenario.resolve(1, None).unwrap(), &["1@0ms".parse().unwrap()]);
        assert!(continued.unwrap_err().to_string().contains("has [chaos]"));
    }

    #[test]
    fn a_continuation_is_read_back_from_its_text() {
        let continuation = Continuation { seed: 81, at_ms: 12_345 };
        assert_eq!(continuation.to_string().parse(), Ok(continuation));
        assert!(["", "81", "81@12", "81@-1ms", "@1ms"].iter().all(|text| text.parse::<Continuation>().is_err()));
    }
}
