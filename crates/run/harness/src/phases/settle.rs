//! Decides when the two halves of settle end: as planned, sooner with `ends_early`, or later if evidence is missing.
//!
//! Callers are judged while the run goes on. Flows are known only after the final read, which ends the run, so a run whose
//! flows need more time is repeated with an [`Extension`].

use plan::Duration;
use trace::Name;

use super::Driver;
use super::quiescence::{IDLE_TIME, POLL_INTERVAL};
use crate::conclude::recovery::fault_period;
use crate::conclude::{Extension, SettleRecord};
use crate::context::RunContext;
use crate::topology::nodes_of;

/// The least time for which producers send after the healing.
const MIN_INPUT_TIME: Duration = Duration::from_secs(5);
/// The number of events after which the extension of one half ends, so that a program in a request loop still gets its verdict.
const MAX_EXTENSION_EVENTS: u64 = 1_000_000;

impl Driver {
    /// Waits from the start of settle until the producers must stop.
    pub(super) async fn wait_for_end_of_inputs(&self) {
        let Driver { run: RunContext { world, plan, state, .. }, judge, components, .. } = self;
        let [settle, planned] = [plan.phases.settle_starts(), plan.phases.producers_stop()]
            .map(|at| at.nanos() + state.settle_delay_ns.get());
        if !plan.has_application() {
            if self.wait_for_recovery(planned).await {
                judge.set_input_time(world.now_ns() - settle);
            }
            return;
        }
        let (period, at_settle) = (judge.view(fault_period), self.acknowledged_counts());
        let has_evidence = || {
            world.now_ns() >= settle + MIN_INPUT_TIME.nanos()
                && components.iter().all(|component| component.has_recovered(plan, period))
                && self.acknowledged_counts().iter().zip(&at_settle).all(|(now, before)| now > before)
                && !judge.awaits_condition()
        };
        let is_early = self.wait(planned, has_evidence).await;
        let is_granted = self.settle.borrow().granted.contains(&Extension::BothHalves);
        let is_needed = || is_granted || components.iter().any(|component| component.needs_more_time(plan, period));
        self.extend(plan.max_extension(), is_needed).await;
        components.iter().for_each(|component| component.note_recovery(period));
        if is_early || self.settle.borrow().added_ns > 0 {
            judge.set_input_time(world.now_ns() - settle);
        }
    }

    /// Waits until `deadline`, or until the cluster has been healthy for [`MIN_INPUT_TIME`], in which each producer has had an
    /// acknowledgement and the clients have kept up. Returns true in the second case.
    async fn wait_for_recovery(&self, deadline: u64) -> bool {
        let polls = (MIN_INPUT_TIME.nanos() / POLL_INTERVAL.nanos()) as usize;
        let mut healthy_polls = Vec::new();
        let has_recovered = || {
            let Some(unfinished) = self.unfinished_records() else {
                healthy_polls.clear();
                return false;
            };
            healthy_polls.push((self.activity().sent, self.acknowledged_counts()));
            let Some([(sent_before, acked_before), .., (sent, acked)]) = healthy_polls.windows(polls + 1).last() else {
                return false;
            };
            unfinished <= sent - sent_before
                && acked.iter().zip(acked_before).all(|(now, before)| now > before)
                && !self.judge.awaits_condition()
        };
        self.wait(deadline, has_recovered).await
    }

    /// Whether the plan has `ends_early`, and nothing that it expects or limits needs the whole time.
    fn may_end_early(&self) -> bool {
        let plan = &self.run.plan;
        let needs_whole_time = || {
            !self.has_only_built_in_clients()
                || !plan.expect.violation.is_empty()
                || plan.has_limited_machines()
                || self.components.cluster().is_some_and(|cluster| cluster.has_expiry(plan))
        };
        plan.phases.ends_early && (plan.has_application() || !needs_whole_time())
    }

    /// Waits until the final read must begin.
    pub(super) async fn wait_for_end_of_settle(&self) {
        let Driver { run: RunContext { world, plan, state, .. }, judge, components, .. } = self;
        let (began, first_event) = (world.now_ns(), world.last_event().0);
        let mut busy_at = began;
        let mut activity = self.activity();
        let is_idle = || {
            judge.catch_up();
            if !plan.has_application() && !self.is_quiescent(std::mem::replace(&mut activity, self.activity())) {
                busy_at = world.now_ns();
            }
            if components.iter().any(|component| component.is_busy())
                || self.awaits_cluster()
                || judge.view(|view| view.folds().any(|fold| fold.has_backlog(view)))
            {
                busy_at = world.now_ns();
            }
            world.now_ns() >= busy_at.max(state.steps.last_work.get()) + IDLE_TIME.nanos() && !judge.awaits_condition()
        };
        let SettleRecord { granted, added_ns, .. } = self.settle.borrow().clone();
        self.wait(plan.phases.end().nanos() + state.settle_delay_ns.get() + added_ns, is_idle).await;
        let limit = if granted.contains(&Extension::Wait) { plan.max_wait() } else { plan.max_extension() };
        self.extend(limit, || !granted.is_empty()).await;
        let elapsed_seconds = (world.now_ns() - began).div_ceil(1_000_000_000).max(1);
        self.settle.borrow_mut().events_per_second = (world.last_event().0 - first_event) / elapsed_seconds;
    }

    /// Whether a node of the cluster has not rejoined it yet.
    pub(super) fn awaits_cluster(&self) -> bool {
        let (plan, Some(cluster)) = (&self.run.plan, self.components.cluster()) else { return false };
        let mut nodes = cluster.node_groups(plan).into_iter().flat_map(|group| nodes_of(plan, group));
        self.judge.view(|view| nodes.any(|node| cluster.is_recovering(view.state, node)))
    }

    /// The number of acknowledged records of each node of the built-in producers.
    fn acknowledged_counts(&self) -> Vec<u64> {
        let plan = &self.run.plan;
        let producers = plan.producers.iter().filter(|it| it.program.is_none() && it.direct.is_none());
        let nodes = producers.flat_map(|producer| plan.first_nodes(&producer.name));
        self.judge
            .view(|view| nodes.map(|node| view.state.clients.get(&Name::new(&node)).map_or(0, |it| it.acked)).collect())
    }

    /// Waits until `deadline`, in nanoseconds. Returns true if settle may end early, and `is_done` ended the wait before that.
    async fn wait(&self, deadline: u64, mut is_done: impl FnMut() -> bool) -> bool {
        let RunContext { world, plan, .. } = &self.run;
        let may_end_early = self.may_end_early();
        while may_end_early && world.now_ns() + POLL_INTERVAL.nanos() < deadline {
            if is_done() {
                self.settle.borrow_mut().is_shortened |= !plan.has_application();
                return true;
            }
            world.sleep(POLL_INTERVAL.nanos()).await;
        }
        world.sleep_until(deadline).await;
        false
    }

    /// Waits while `is_needed` holds, within the limits of one extension.
    async fn extend(&self, limit: Duration, is_needed: impl Fn() -> bool) {
        let world = &self.run.world;
        let (began, last_event) = (world.now_ns(), world.last_event().0 + MAX_EXTENSION_EVENTS);
        let (limit, mut added) = (limit.nanos(), 0);
        while added < limit && world.last_event().0 < last_event && is_needed() {
            added = limit.min(added + POLL_INTERVAL.nanos());
            world.sleep_until(began + added).await;
        }
        self.settle.borrow_mut().added_ns += added;
    }
}
