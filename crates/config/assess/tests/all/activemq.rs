//! Tests of assessing ActiveMQ.

use odradek_assess::{Assessment, Effect, Failure, Rollout};

use crate::support::{assess_files, finding, ids};

const STANDBY: &str = "<locker><shared-file-locker/></locker>";

fn assess_broker(attributes: &str, store: &str, locker: &str, rest: &str) -> Assessment {
    let text = format!(
        "<broker xmlns=\"http://activemq.apache.org/schema/core\" {attributes}>\n\
         <persistenceAdapter><kahaDB {store}>{locker}</kahaDB></persistenceAdapter>\n{rest}</broker>"
    );
    assess_files(&[("activemq.xml", &text)])
}

fn policies(entries: &str) -> String {
    format!("<destinationPolicy><policyMap><policyEntries>{entries}</policyEntries></policyMap></destinationPolicy>")
}

/// Asserts that a failure has an effect because of a finding, whose fix lessens it.
#[track_caller]
fn assert_fixed(assessment: &Assessment, id: &str, failure: Failure, effect: Effect) {
    let evidence = &finding(assessment, id).evidence;
    assert!(evidence.iter().any(|it| it.before.failure == failure && it.before.effect == effect), "{evidence:#?}");
    assert!(evidence[0].after.as_ref().is_some_and(|cell| cell.effect < effect), "{evidence:#?}");
}

#[test]
#[ignore = "slow"]
fn a_primary_with_a_standby_has_only_limits() {
    let assessment = assess_broker("", "", STANDBY, &policies("<policyEntry topic=\">\"/>"));
    assert_eq!(assessment.findings, []);
    for limit in ["frozen-primary", "full-store"] {
        assert!(ids(&assessment.limits).contains(&limit), "{limit}");
    }
}

#[test]
#[ignore = "slow"]
fn a_single_broker_lacks_only_a_standby() {
    let assessment = assess_broker("", "", "", "");
    assert_eq!(ids(&assessment.findings), ["no-standby"]);
    assert_fixed(&assessment, "no-standby", Failure::Crash, Effect::Stops);
}

#[test]
#[ignore = "slow"]
fn a_container_without_a_volume_loses_messages_when_it_is_replaced() {
    let assessment = assess_files(&[("compose.yml", "services:\n  amq:\n    image: apache/activemq-classic\n")]);
    assert_eq!(ids(&assessment.findings), ["storage", "no-standby"]);
    assert_fixed(&assessment, "storage", Failure::Recreate, Effect::Lost);
}

#[test]
#[ignore = "slow"]
fn settings_that_erase_the_store_lose_messages() {
    let assessment =
        assess_broker("deleteAllMessagesOnStartup=\"true\"", "enableJournalDiskSyncs=\"false\"", STANDBY, "");
    assert_fixed(&assessment, "delete-on-startup", Failure::Crash, Effect::Lost);
    assert_fixed(&assessment, "unsynced-journal", Failure::PowerLoss, Effect::Lost);
    // The restart that a change needs would itself empty the store.
    for id in ["delete-on-startup", "unsynced-journal"] {
        assert!(matches!(finding(&assessment, id).fix.as_ref().unwrap().rollout, Rollout::Procedure { .. }), "{id}");
    }
    assert_eq!(assessment.findings.len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_weekend_reaches_the_limits_of_time_and_size() {
    let entries = r#"<policyEntry queue="a"><deadLetterStrategy><discarding/></deadLetterStrategy></policyEntry>
        <policyEntry queue="b" memoryLimit="1mb"><pendingQueuePolicy><vmQueueCursor/></pendingQueuePolicy></policyEntry>
        <policyEntry topic="c"/>"#;
    let assessment = assess_broker("offlineDurableSubscriberTimeout=\"3600000\"", "", STANDBY, &policies(entries));
    assert_fixed(&assessment, "no-dead-letters/a", Failure::PoisonMessage, Effect::Lost);
    assert_eq!(finding(&assessment, "no-dead-letters/a").fix.as_ref().unwrap().rollout, Rollout::InPlace);
    assert_fixed(&assessment, "subscription-timeout", Failure::Weekend, Effect::Lost);
    assert_eq!(assessment.findings.len(), 2);
    assert!(ids(&assessment.limits).contains(&"memory-cursor/b"));
}

#[test]
#[ignore = "slow"]
fn expired_messages_are_lost_only_where_they_are_discarded() {
    let entries = r#"<policyEntry queue="kept"/><policyEntry queue="a">
        <deadLetterStrategy><sharedDeadLetterStrategy processExpired="false"/></deadLetterStrategy></policyEntry>"#;
    let plugin = r#"<plugins><timeStampingBrokerPlugin zeroExpirationOverride="86400000"/></plugins>"#;
    let slow = "<locker><shared-file-locker lockAcquireSleepInterval=\"3600000\"/></locker>";
    let assessment = assess_broker("", "", slow, &(policies(entries) + plugin));
    assert_fixed(&assessment, "message-ttl/a", Failure::Weekend, Effect::Lost);
    assert_fixed(&assessment, "slow-takeover", Failure::Crash, Effect::Stops);
    assert_eq!(assessment.findings.len(), 2);
}
