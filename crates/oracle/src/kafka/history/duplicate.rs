//! duplicate: a record of an idempotent producer is at more than one offset.
//!
//! From: Jepsen's Kafka workload; KIP-98. The signature tells whether the copies were polled or read at the end. `forgotten` stands before it
//! where a leader had restarted since it stored the first copy. Kafka's brokers remember only each producer's last batch then, refuse the retry
//! of an earlier one, and the producer sends it again under its next epoch (KIP-360).
//! Legal: without idempotence retries may duplicate (the tally counts it), unless the scenario expects this very violation; polling one offset twice is redelivery, no duplicate.
//! Not checked: that an application sent the same thing twice, as two records (H13), except a scenario's producer with `resends`; records
//! that were sent before their topic was deleted (brokers forget their producers with it, so that a retry may reach the next topic of that name).

use trace::{EventKind, Name, Partition};

use super::sightings::Sightings;
use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fold::{Held, World};
use crate::kafka::records::Record;
use crate::kafka::stored::Found;
use crate::sparse::Table;
use crate::traffic::Traffic;

#[derive(Default)]
pub(crate) struct Duplicate {
    /// By producer and partition: a record that a service sent again itself may be in two.
    seen: Table<(Name, Partition), Sightings>,
    /// By partition, producer id and producer epoch: up to where the leader had the log from before its start when that epoch began.
    before_start: Table<(Partition, i64, i16), i64>,
}

impl Duplicate {
    fn note_epoch(&mut self, moment: &Moment) {
        let EventKind::Appended { leading: true, partition, producer_id, producer_epoch, sequence: 0, .. } =
            &moment.event.kind
        else {
            return;
        };
        let replica = moment.place.and_then(|place| moment.world.replica(place, moment.event.node));
        if let Some(replica) = replica.filter(|_| *producer_epoch > 0) {
            self.before_start.insert((*partition, *producer_id, *producer_epoch), replica.opened_at);
        }
    }

    /// The signature of a record that is at both offsets, and what to add to the sentence about it.
    fn why(&self, world: &World, partition: Partition, offsets: (i64, i64), seen: &str) -> (String, &'static str) {
        let (first, second) = (offsets.0.min(offsets.1), offsets.0.max(offsets.1));
        let replicas = world.partition(partition).map_or(&[][..], |fold| &fold.replicas);
        let held = replicas.iter().find_map(|replica| match replica.log.at(second) {
            Held::Batch(batch) => Some((partition, batch.producer_id, batch.producer_epoch)),
            _ => None,
        });
        let opened_at = held.and_then(|epoch| self.before_start.get(&epoch));
        if opened_at.is_some_and(|end| first < *end) {
            let why = "; its leader had restarted in between, and knew only the last batch of each producer";
            (format!("forgotten/{seen}"), why)
        } else {
            (seen.to_owned(), "")
        }
    }
}

impl Oracle for Duplicate {
    fn looks_at(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Appended)
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        self.note_epoch(moment);
        let EventKind::RecordPolled { partition, producer, .. } = &moment.event.kind else { return };
        if !moment.records.promises(*producer).unique {
            return;
        }
        let key = (*producer, *partition);
        if !moment.world.has_formers() && self.seen.entry(key).or_default().take(moment.range) {
            return findings.facts(moment.range.count());
        }
        let is_former = |record: &Record| moment.world.is_former(*partition, record.sent);
        for (event, offset, sequence) in moment.range.records() {
            if moment.records.record(*producer, sequence).is_some_and(is_former) {
                continue;
            }
            findings.fact();
            let (before, first) = self.seen.entry(key).or_default().first(sequence, (offset, event));
            if before == offset {
                continue;
            }
            let (kind, why) = self.why(moment.world, *partition, (before, offset), "polled");
            let summary = format!(
                "{partition}: {producer}'s record {sequence} was polled at offset {offset}, and before at offset {before}{why}"
            );
            findings.raise(Charge::at(moment.event, Some(*partition), kind, summary).against(event).proven_by([first]));
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for read in ending.stored {
            if read.survey.ascends && !ending.world.has_formers() {
                findings.facts(read.survey.count(|producer| ending.records.promises(producer).unique));
                continue;
            }
            let mut first: Table<(Name, u64), i64> = Table::default();
            for Found { offset, producer, sequence, promises, record } in read.found() {
                let is_former = record.is_some_and(|record| ending.world.is_former(read.partition, record.sent));
                if !promises.unique || is_former {
                    continue;
                }
                findings.fact();
                let known = *first.entry((*producer, *sequence)).or_insert(*offset);
                if known != *offset {
                    let (kind, why) = self.why(ending.world, read.partition, (known, *offset), "stored");
                    let summary = format!(
                        "{}: {producer}'s record {sequence} is at offset {known} and at offset {offset}{why}",
                        read.partition
                    );
                    let sent = record.map(|record| record.sent);
                    let charge = Charge::late(ending.end, Some(read.partition), kind, summary);
                    findings.raise(charge.proven_by(sent));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        Story::of("duplicate")
    }

    #[test]
    fn a_record_at_one_offset_is_none_even_if_it_is_delivered_twice() {
        story().sent(0).polled(0, 0).polled(0, 0).read(&[(0, 0)]).quiet();
    }

    #[test]
    fn a_record_at_two_offsets_is_found_in_polls_and_in_the_log() {
        story().sent(0).polled(0, 0).polled(4, 0).fires(&["polled"]);
        story().sent(0).read(&[(0, 0), (4, 0)]).fires(&["stored"]);
    }

    #[test]
    fn a_copy_that_the_leader_forgot_at_its_restart_has_a_signature_of_its_own() {
        let again = |restarts: bool| {
            let mut story = story();
            story.sent(0).sent(1).produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 0, 1);
            if restarts {
                story.crash(1).restart(1, 2).elect(1, &[1]);
            }
            story.produce_as(1, 1, 9, 1, 0);
            story
        };
        again(true).read(&[(0, 0), (1, 1), (2, 0)]).fires(&["forgotten/stored"]);
        again(true).polled(0, 0).polled(2, 0).fires(&["forgotten/polled"]);
        again(false).read(&[(0, 0), (1, 1), (2, 0)]).fires(&["stored"]);
    }

    #[test]
    fn without_idempotence_retries_may_duplicate() {
        story().not_idempotent().sent(0).polled(0, 0).polled(4, 0).read(&[(0, 0), (4, 0)]).vacuous();
    }

    #[test]
    fn a_hazard_scenario_is_shown_what_its_configuration_permits() {
        // H5.
        story().not_idempotent().expect("duplicate").sent(0).read(&[(0, 0), (4, 0)]).fires(&["stored"]);
    }
}
