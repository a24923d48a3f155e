//! Tests that an order over the management API covers only the removals that it has caused.

use DeadLetter::{AtMostOnce, No};
use RemovalReason::{Acked, DeliveryLimit, Expired, MaxLength, Purged, Rejected};

use super::*;

const TTL: (&str, &str) = ("x-message-ttl", "1000");
const NO_ROOM: (&str, &str) = ("x-max-length", "0");
const DEAD_KEY: (&str, &str) = ("x-dead-letter-routing-key", "dead");

/// A run with a program, in which `mail` has these arguments.
fn start(arguments: &str) -> TestRun {
    TestRun::with(&format!("arguments = {{ {arguments} }}"), "", r#"command = ["mailer"]"#)
}

impl TestRun {
    fn order(&mut self, operation: &str, message: u64) -> &mut TestRun {
        let (peer, operation) = (Name::new("mailer-0"), Name::new(operation));
        self.emit("broker-1", K::ManagementRequested { peer, operation, queue: self.queue, message })
    }

    /// Changes arguments in the metadata's entry `index`. The value `-` removes one.
    fn change(&mut self, index: u64, arguments: &[(&str, &str)]) -> &mut TestRun {
        for (argument, value) in arguments {
            let (queue, argument, is_set, value) = (self.queue, Name::new(argument), *value != "-", Name::new(value));
            self.emit("broker-1", K::QueueArgumentChanged { queue, argument, is_set, value, index });
        }
        self
    }

    /// Removes the messages at one instant.
    fn purge(&mut self, messages: &[u64]) -> &mut TestRun {
        for message in messages {
            self.remove(*message, Purged, No).now -= 1_000;
        }
        self.wait(1)
    }

    fn delete(&mut self, index: u64) -> &mut TestRun {
        self.emit("broker-1", K::QueueDeleted { queue: self.queue, reason: Name::new("client"), index })
    }

    fn declare_again(&mut self, index: u64) -> &mut TestRun {
        let (queue_type, members) = (QueueType::Quorum, BrokerList::new([1, 2, 3]));
        self.emit("broker-1", K::QueueDeclared { queue: self.queue, queue_type, durable: true, members, index })
    }

    /// Asserts the signature of the only loss after a final read that finds these messages; an empty one for no loss.
    #[track_caller]
    fn assert_loss(&mut self, found: &[(&str, u64)], kind: &str) {
        match kind {
            "" => self.drain(found).assert_passes("lost-write"),
            _ => self.drain(found).assert_fires(&format!("lost-write/{kind}")),
        };
    }
}

#[test]
fn a_changed_policy_covers_only_its_queue_its_keys_and_its_values() {
    let limited = |arguments: &[_]| {
        let mut run = start("");
        run.change(10, arguments).store(0).remove(0, MaxLength, No).store(1);
        run
    };
    limited(&[NO_ROOM]).assert_loss(&[("mail", 1)], "");
    limited(&[NO_ROOM]).remove(1, Expired, No).assert_loss(&[], "removed/expired");
    limited(&[NO_ROOM]).remove(1, DeliveryLimit, No).assert_loss(&[], "removed/delivery-limit");
    limited(&[NO_ROOM, TTL]).wait(1).remove(1, Expired, No).assert_loss(&[], "");
    limited(&[NO_ROOM, TTL]).remove(1, Expired, No).assert_loss(&[], "expired-early");
    limited(&[("x-max-length", "5")]).assert_loss(&[("mail", 1)], "removed/max-length");
    let mut other = start("");
    other.in_queue("dead").change(10, &[NO_ROOM]).in_queue("mail");
    other.store(0).remove(0, MaxLength, No).assert_loss(&[], "removed/max-length");
}

#[test]
fn a_changed_policy_covers_only_the_time_in_which_the_queue_has_it() {
    start("").store(0).remove(0, MaxLength, No).change(10, &[NO_ROOM]).assert_loss(&[], "removed/max-length");
    let cleared = || {
        let mut run = start("");
        run.change(10, &[NO_ROOM, TTL]).store(0).change(11, &[("x-max-length", "-"), ("x-message-ttl", "-")]);
        run
    };
    cleared().remove(0, MaxLength, No).assert_loss(&[], "");
    cleared().wait(10).remove(0, Expired, No).assert_loss(&[], "");
    cleared().wait(10).remove(0, MaxLength, No).assert_loss(&[], "removed/max-length");
    // A new leader of the metadata repeats the earlier change.
    cleared().wait(10).change(10, &[NO_ROOM]).remove(0, MaxLength, No).assert_loss(&[], "removed/max-length");
    let mut run = start("");
    run.change(10, &[NO_ROOM]).delete(11).declare_again(12).wait(10);
    run.store(0).remove(0, MaxLength, No).assert_loss(&[], "removed/max-length");
}

#[test]
fn the_dead_letters_of_a_changed_policy_are_followed() {
    let expired = |declared, exchange| {
        let mut run = start(declared);
        run.change(10, &[TTL, ("x-dead-letter-exchange", exchange), DEAD_KEY]);
        run.store(0).wait(1).remove(0, Expired, AtMostOnce);
        run
    };
    expired("", "").in_queue("dead").enqueue(0).assert_loss(&[("dead", 0)], "");
    expired("", "").in_queue("dead").enqueue(0).assert_loss(&[], "confirmed/unexplained");
    expired("", "typo").assert_loss(&[], "dead-letter-dropped/unroutable");
    expired(TO_DEAD, "typo").assert_loss(&[], "dead-letter-dropped/unroutable");
    // The queue has not applied the change yet.
    expired(TO_DEAD, "typo").in_queue("dead").enqueue(0).assert_loss(&[("dead", 0)], "");
    expired(TO_DEAD, "-").in_queue("dead").enqueue(0).assert_loss(&[], "confirmed/unexplained");
}

#[test]
fn a_request_to_purge_covers_one_purge_of_its_queue_until_it_ends() {
    start("").store(0).store(1).order("purge", 0).purge(&[0, 1]).order("end", 0).assert_loss(&[], "");
    start("").store(0).order("purge", 0).purge(&[0]).store(1).purge(&[1]).assert_loss(&[], "removed/purged");
    start("").order("purge", 0).order("end", 0).store(0).purge(&[0]).assert_loss(&[], "removed/purged");
    start("")
        .store(0)
        .in_queue("dead")
        .order("purge", 0)
        .in_queue("mail")
        .purge(&[0])
        .assert_loss(&[], "removed/purged");
}

#[test]
fn a_request_to_delete_covers_one_deletion_unless_it_is_refused() {
    let deleted = || {
        let mut run = start("");
        run.store(0).order("delete", 0).delete(10).declare_again(11);
        run
    };
    deleted().assert_loss(&[], "");
    deleted().store(1).delete(12).assert_loss(&[], "queue-deleted");
    start("").store(0).order("delete", 0).order("end", 0).delete(10).assert_loss(&[], "queue-deleted");
}

#[test]
fn a_fetch_covers_only_the_removal_of_its_own_delivery() {
    let assigned = || {
        let mut run = start("");
        run.store(0).assign(0, 7);
        run
    };
    assigned().order("get", 0).remove(0, Acked, No).assert_loss(&[], "");
    assigned().remove(0, Acked, No).order("get", 0).assert_loss(&[], "");
    assigned().order("get", 0).remove(0, Rejected, No).assert_loss(&[], "removed/rejected");
    assigned().order("get", 0).requeue(0).assign(0, 1).remove(0, Acked, No).assert_loss(&[], "removed/acked");
    assigned().order("get", 0).remove(0, Acked, No).store(1).remove(1, Acked, No).assert_loss(&[], "removed/acked");
}

#[test]
fn the_dead_letter_of_a_rejecting_fetch_is_followed() {
    let rejected = |arguments, dead_letter| {
        let mut run = start(arguments);
        run.store(0).assign(0, 7).order("reject", 0).remove(0, Rejected, dead_letter);
        run
    };
    rejected("", No).assert_loss(&[], "");
    rejected(TO_DEAD, AtMostOnce).in_queue("dead").enqueue(0).assert_loss(&[("dead", 0)], "");
    rejected(TO_DEAD, AtMostOnce).in_queue("dead").enqueue(0).assert_loss(&[], "confirmed/unexplained");
}

#[test]
fn a_dead_letter_can_enter_only_the_queues_to_which_a_policy_has_led() {
    let leads_to = |declared, key, target| {
        let mut run = start(declared);
        run.change(10, &[("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", key)]).store(0);
        let mut ledger = crate::ledger::Ledger::new(run.context.queues.as_ref().unwrap());
        run.events.iter().for_each(|event| ledger.observe(event));
        crate::rules::may_dead_letter_to(
            &ledger,
            ledger.messages.values().next().unwrap(),
            run.queue,
            Name::new(target),
        )
    };
    assert!(leads_to("", "dead", "dead"));
    assert!(!leads_to("", "dead", "mail"));
    assert!(leads_to(TO_DEAD, "mail", "mail"));
    // The queue may not have applied the change yet.
    assert!(leads_to(TO_DEAD, "mail", "dead"));
}
