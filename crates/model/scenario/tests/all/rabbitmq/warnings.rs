//! Warnings about legal but probably unintended input.

use super::{fault, plan};
use crate::support::summarize;

/// Asserts that there is one warning, and that it contains `part`.
#[track_caller]
fn assert_warns(extra: &str, set: &[&str], part: &str) {
    let found = summarize(&odradek_scenario::warnings(&plan(extra, set)));
    assert!(matches!(found.as_slice(), [only] if only.contains(part)), "{found:#?}");
}

const TO_RETRY: &str = "queue.mail.arguments={ x-dead-letter-exchange = '', x-dead-letter-routing-key = 'mail.retry' }";

#[test]
fn a_routing_key_without_a_binding_is_named() {
    assert_warns(
        "",
        &["binding.0.routing_key=order.0"],
        "with routing key \"order.1\" reach no queue through `orders`",
    );
}

#[test]
fn the_beginning_of_a_signature_is_allowed_without_a_warning() {
    assert_eq!(
        odradek_scenario::warnings(&plan("", &["expect.allow=['lost-write/removed', 'lost-write/unconfirmed']"])),
        []
    );
}

#[test]
fn dead_letter_arguments_that_do_not_work_are_reported() {
    let at_least_once = "queue.mail.arguments.x-dead-letter-strategy=at-least-once";
    assert_warns("", &[TO_RETRY, at_least_once], "`mail` falls back to at-most-once");
    assert_eq!(
        odradek_scenario::warnings(&plan(
            "",
            &[TO_RETRY, at_least_once, "queue.mail.arguments.x-overflow=reject-publish"]
        )),
        []
    );
    assert_warns("", &["queue.mail.arguments.x-dead-letter-exchange=dead"], "`dead` of `mail` is not declared");
    assert_warns("", &["queue.mail.arguments.x-dead-letter-exchange=amq.fanout"], "of `mail` reach no queue");
    assert_warns("", &[TO_RETRY, "queue.mail.arguments.x-dead-letter-routing-key=retry"], "of `mail` reach no queue");
    assert_warns("", &["queue.mail.arguments.x-overflow=reject-publish-dlx"], "as drop-head");
}

#[test]
fn a_check_on_a_queue_is_vacuous_only_if_no_route_leads_there() {
    let never = "expect.never=['depth(mail.retry) > 0']";
    assert_warns("", &[never], "checks nothing: it is about `mail.retry`, which no message of the scenario reaches");
    assert_eq!(odradek_scenario::warnings(&plan("", &[never, TO_RETRY])), []);
    assert_warns("", &["expect.never=['dead-letters(mail) > 0']"], "`mail` has no dead-letter exchange");
    assert_warns("", &["consumer.mailer.queues=['mail.retry']"], "`mailer` reads only `mail.retry`");
}

#[test]
fn pause_minority_is_reported_only_for_version_4() {
    let setting = "cluster.config.cluster_partition_handling=pause_minority";
    assert_warns("", &[setting], "RabbitMQ 4.2 does not pause a minority");
    assert_eq!(odradek_scenario::warnings(&plan("", &[setting, "cluster.version=3.10"])), []);
}

#[test]
fn options_of_services_that_cannot_work_are_reported() {
    assert_warns("", &["consumer.mailer.fails=5%", "consumer.mailer.ack=auto"], "cannot requeue a message that fails");
    assert_warns("", &["consumer.mailer.fails=[5000]"], "no producer node publishes more than 2000");
    assert_warns("", &["cluster.config.max_message_size=99"], "have 100B, and max_message_size is 99B");
}

#[test]
fn a_partition_of_about_one_net_tick_needs_another_to_recover() {
    let cut = fault("kind = 'isolate'; node = 'leader(mail)'");
    assert_warns(&cut, &["phases.settle=20s"], "isolate lasts 55s and the run ends 20s later, but net_ticktime is 60s");
    assert_eq!(odradek_scenario::warnings(&plan(&cut, &[])), []);
    assert_eq!(odradek_scenario::warnings(&plan(&cut, &["phases.settle=20s", "cluster.config.net_ticktime=10"])), []);
    assert_eq!(odradek_scenario::warnings(&plan(&cut, &["phases.settle=20s", "phases.chaos=90s"])), []);
}

#[test]
fn a_follower_of_a_classic_queue_is_reported() {
    assert_warns(&fault("kind = 'crash'; node = 'follower(mail.retry)'"), &[], "`mail.retry` has no follower");
}
