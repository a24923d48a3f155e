//! Compares the outages and the counts of messages in the two runs.

use plan::{Plan, Producer, Queue};
use sim::Outcome;
use trace::Event;

use super::Labels;
use super::measure::{self, confirm_pause, delivery_pause, is_serving};
use crate::outage::{Interval, startup_seconds};
use crate::row::{Row, count_row, is_same_duration, outage_row, outages, strict_count_row};

/// The rows for the pauses and the counts that the services saw.
pub fn client_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome, labels: &Labels) -> Vec<Row> {
    let mut rows: Vec<Row> = pauses(plan, ours, theirs, labels).iter().map(|pause| pause.row(labels)).collect();
    rows.extend(count_rows(plan, ours, theirs, labels));
    rows
}

/// A time without progress in both runs, in seconds.
pub(super) struct Pause {
    what: String,
    ours: f64,
    theirs: f64,
    /// The time that the real run spent longer than the simulated one in waiting for a broker to start.
    pub startup: f64,
}

impl Pause {
    fn new(what: String, runs: [&[Event]; 2], find: &dyn Fn(&[Event]) -> Option<Interval>) -> Pause {
        let [(ours, our_startup), (theirs, their_startup)] = runs.map(|events| {
            let interval = find(events);
            (interval.map_or(0.0, |(from, to)| (to - from) as f64 / 1e9), startup_seconds(events, interval, is_serving))
        });
        Pause { what, ours, theirs, startup: their_startup - our_startup }
    }

    pub fn row(&self, labels: &Labels) -> Row {
        outage_row(self.what.clone(), self.ours, self.theirs, self.startup, labels.process)
    }

    /// Whether the pauses agree only because the start of a broker is left out.
    pub fn is_prolonged_by_startup(&self, labels: &Labels) -> bool {
        self.row(labels).agrees && !is_same_duration(self.ours, self.theirs)
    }
}

/// The outage of each queue, and the longest pause of each producer's confirms and of each queue's deliveries.
pub(super) fn pauses(plan: &Plan, ours: &Outcome, theirs: &Outcome, labels: &Labels) -> Vec<Pause> {
    let (runs, mut pauses) = ([&*ours.events, &*theirs.events], Vec::new());
    let producers_of = |queue: &str| -> Vec<&Producer> {
        plan.producers.iter().filter(|it| plan.queues_of(it).contains(&queue)).collect()
    };
    for (queue, simulated, real) in outages(ours, theirs) {
        let pause = Pause::new(format!("{queue}: longest outage"), runs, &|events| {
            confirm_pause(plan, events, &producers_of(queue))
        });
        pauses.push(Pause { ours: simulated, theirs: real, ..pause });
    }
    for producer in &plan.producers {
        let what = format!("{}: longest pause of {}", producer.name, labels.confirms);
        pauses.push(Pause::new(what, runs, &|events| confirm_pause(plan, events, &[producer])));
    }
    // Dead letters arrive at random times, so a queue without a producer has no such row.
    for queue in plan.queueing().queues.iter().filter(|queue| !producers_of(&queue.name).is_empty()) {
        let what = format!("{}: longest pause of deliveries", queue.name);
        pauses.push(Pause::new(what, runs, &|events| delivery_pause(events, &queue.name)));
    }
    pauses
}

fn count_rows(plan: &Plan, ours: &Outcome, theirs: &Outcome, labels: &Labels) -> Vec<Row> {
    let Labels { confirmed, nacked, .. } = labels;
    let (a, b) = (&ours.record.records, &theirs.record.records);
    let mut rows = vec![
        strict_count_row(&format!("messages {confirmed}"), a.acked, b.acked),
        strict_count_row(&format!("{confirmed} and lost"), a.lost, b.lost),
        strict_count_row(&format!("{confirmed} and unreadable"), a.unreadable, b.unreadable),
        count_row("messages delivered", a.delivered, b.delivered),
        count_row("redelivered", measure::redelivered(&ours.events), measure::redelivered(&theirs.events)),
        count_row("stored more than once", a.duplicated, b.duplicated),
        count_row("delivered out of order", a.out_of_order, b.out_of_order),
        count_row(nacked, measure::nacked(&ours.events), measure::nacked(&theirs.events)),
        count_row("failed", a.failed, b.failed),
        count_row("of unknown outcome", a.unknown, b.unknown),
    ];
    for Queue { name, .. } in &plan.queueing().queues {
        let [ours, theirs] = [ours, theirs].map(|run| measure::left_in(&run.events, name));
        rows.push(strict_count_row(&format!("{name}: messages at the end"), ours, theirs));
    }
    rows.into_iter().flatten().collect()
}
