//! Ends a run: has the final checks made, stops the world, and collects the [`Recording`].

use judge::{EndOfRun, FreshRead};
use trace::{EventId, EventKind};

use super::Driver;
use crate::conclude::final_checks::{self, FinalEvidence};
use crate::conclude::{ComponentRecords, Recording};
use crate::context::RunContext;

impl Driver {
    pub(super) fn record(&self, reads: Vec<FreshRead>) -> Recording {
        let Driver { run, judge, external, .. } = self;
        let RunContext { world, plan, state, .. } = run;
        let (cluster, topology) = (self.components.cluster(), self.components.subject().cluster);
        external.iter().for_each(|external| external.on_end(run));
        let last_event = world.emit(EventId::ROOT, EventKind::RunEnded);
        judge.catch_up();
        let mut meter = judge.folds().meter.take();
        meter.iter_mut().for_each(|meter| meter.observe_reads(&reads));
        let disks = external.as_ref().and_then(|external| external.scan_disks(run));
        let disks = disks.or_else(|| Some(cluster?.scan_disks(run))).unwrap_or_default();
        let (now, abort, setup_error) = (world.now_ns(), state.abort.get().cloned(), state.setup_error.take());
        let (mut components, mut settle) = (ComponentRecords::default(), self.settle.take());
        self.components.iter().for_each(|component| component.record(run, &mut components));

        let is_judged = setup_error.is_none() || topology.is_some_and(|it| it.is_judged_after_failed_setup());
        if let Some(violation) = abort.as_ref().and_then(|abort| abort.finding(now)) {
            // A protocol error has a fix, and may be the reason why its program exits.
            judge.finish_early(components.findings().chain([violation]).collect());
        } else if abort.is_none() && is_judged {
            let evidence = FinalEvidence {
                end: EndOfRun { now, disks, reads, last_event },
                changed_bodies: state.changed_bodies.take(),
                contents: &state.contents,
                failing: &state.failing_records,
                steps: &state.steps.log.borrow(),
                components: &mut components,
                inventory: &mut state.inventory.borrow_mut(),
                reference: run.reference.as_deref(),
            };
            settle.needed = judge.finish(|folds| final_checks::check(plan, topology, folds, evidence));
        }

        let results = judge.folds().take_results(plan);
        let (effects, steps) = (self.injector.effects(), state.steps.counts.borrow_mut().take());
        let finished = world.clone().finish();
        let logged_errors = || external.as_ref().map(|external| external.quote_errors(run)).unwrap_or_default();
        Recording {
            measures: meter.map(|mut meter| meter.finish(plan, topology, &results.fates)),
            setup_error: setup_error.map(|error| error + &logged_errors()),
            user_services: run.user_services.services.keys().cloned().collect(),
            services: state.record_services(),
            events: finished.events,
            event_count: finished.event_count,
            fingerprint: Some(finished.fingerprint),
            simulated_ns: now,
            components,
            effects,
            abort,
            steps,
            settle,
            ..Recording::new(results)
        }
    }
}
