//! Warnings about legal but probably unintended input.

use super::{fault, plan};
use crate::support::summarize;

/// Asserts that there is one warning, and that it contains `part`.
#[track_caller]
fn assert_warns(extra: &str, set: &[&str], part: &str) {
    let found = summarize(&odradek_scenario::warnings(&plan(extra, set)));
    assert!(matches!(found.as_slice(), [only] if only.contains(part)), "{found:#?}");
}

#[test]
fn a_topic_without_a_subscription_and_a_consumer_queue_without_its_topic_are_named() {
    let unheard = "[[topic]]\nname = 'news'\n[[producer]]\nname = 'desk'\ntopic = 'news'\nrate = '1/s'\n";
    assert_warns(unheard, &[], "`news` has no subscription");
    assert_warns("[[queue]]\nname = 'Consumer.A.VirtualTopic.V'\n", &[], "`VirtualTopic.V`, which is not declared");
}

#[test]
fn a_list_of_brokers_that_omits_a_possible_primary_is_reported() {
    assert_warns("", &["producer.shop.brokers=[1]"], "`shop` has no connection while broker-2 is the primary");
    assert_warns("", &["consumer.mailer.brokers=[2]"], "`mailer` has no connection while broker-1 is the primary");
    assert_eq!(odradek_scenario::warnings(&plan("", &["producer.shop.brokers=[2, 1]"])), []);
}

#[test]
fn a_selector_that_matches_no_message_is_explained() {
    assert_warns("", &["consumer.mailer.selector=\"regio = 'eu'\""], "no producer sets `regio`");
    assert_warns("", &["consumer.mailer.selector=\"region = 1\""], "a header is a string");
    assert_warns("", &["consumer.audit.selector=\"shelf = 's4'\""], "matches no message");
    assert_eq!(odradek_scenario::warnings(&plan("", &["consumer.audit.selector=\"shelf = 's3'\""])), []);
}

#[test]
fn a_setting_or_a_delay_that_no_service_notices_is_reported() {
    let audit = "cluster.config.maxFailoverProducersToTrack=0";
    assert_warns("", &[audit], "has no producer with client = \"jms\"");
    assert_eq!(odradek_scenario::warnings(&plan("", &[audit, "producer.shop.client=jms"])), []);
    let delay = ["consumer.mailer.client=jms", "consumer.mailer.redelivery_delay=5s"];
    assert_warns("", &delay, "`redelivery_delay` has no effect");
}

#[test]
fn a_fault_without_an_effect_is_reported_and_its_counterpart_on_the_store_is_not() {
    assert_warns(&fault("kind = 'full-disk'; node = 'primary'"), &[], "only the store keeps data");
    assert_warns(&fault("kind = 'partition'; from = 'primary'; to = 'other(brokers)'"), &[], "have no connection");
    assert_warns(&fault("kind = 'partition'; from = 'clients'; to = 'store'"), &[], "have no connection");
    assert_warns(&fault("kind = 'crash'; node = 'standby'"), &["cluster.brokers=1"], "has no standby");
    let crash = fault("kind = 'crash'; node = 'primary'");
    assert_warns(&crash, &["cluster.config.lockAcquireSleepInterval=10m"], "none takes over");
    let faults = ["kind = 'full-disk'; node = 'store'", "kind = 'partition'; from = 'store-1'; to = 'leader(mail)'"];
    assert_eq!(odradek_scenario::warnings(&plan(&faults.map(fault).concat(), &[])), []);
}
