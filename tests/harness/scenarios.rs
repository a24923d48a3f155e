//! Checks that every shipped scenario passes with its pinned seeds, and that its run matches the snapshot.
//!
//! `snapshots/` is the folder of `odradek test`. The runs that only these tests make have theirs in `tests/snapshots/`.

use std::collections::BTreeSet;
use std::path::Path;

use ::plan::Plan;
use outcome::Verdict;
use scenario::Options;
use sim::{Outcome, RunRequest};

use crate::support::{assert_signatures_are_listed, file, plan, read_file, run, take};

/// The pinned seeds. Without `ODRADEK_ALL_SEEDS`, only the first runs, with its default schedule.
const SEEDS: [u64; 2] = [1, 2];
/// Further schedule seeds, which must not change a digest.
const SCHEDULES: [u64; 4] = [101, 102, 103, 104];

/// Scenarios without a snapshot. Their digest depends on the schedule, through exact timing or the choice of
/// controller; their verdict does not. `snapshots/verdict-only.txt` lists them too.
const SCHEDULE_DEPENDENT: [&str; 11] = [
    "capacity/reassignment-fills-network",
    "capacity/replace-broker",
    "capacity/retention-saves-disk",
    "capacity/saturated-network",
    "mail-on-three-brokers",
    "exactly-once",
    "rolling-update-with-reassignment",
    "throttled-reassignment",
    "client-libraries",
    "flaws/epoch-not-cached-on-election",
    "flaws/aborted-list-misfilter",
];

/// Scenarios that depend on a race between single records or requests, or on the broker that gets an internal topic. They have snapshots,
/// but under another schedule only the verdict must stay the same.
const RACES: [&str; 6] = [
    "share-group-or-queue",
    "flaws/same-leader-skip-truncate",
    "flaws/verify-then-append-race",
    "flaws/stale-generation-commit",
    "flaws/eos-zombie-by-rebalance",
    "static-member-killed",
];

const QUEUE_CHAOS: [&str; 2] = ["rabbitmq/chaos", "activemq/chaos"];

/// A scenario's variants, or the scenario itself if it has none.
fn variants(name: &str) -> Vec<Option<String>> {
    let text = read_file(&format!("scenarios/{name}.toml"));
    let scenario =
        scenario::Scenario::parse(name, &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let variants: Vec<_> = scenario.variants.iter().map(|variant| Some(variant.name.clone())).collect();
    if variants.is_empty() { vec![None] } else { variants }
}

fn run_variant(plan: &Plan, variant: Option<String>) -> Outcome {
    sim::run(plan, RunRequest { variant, ..RunRequest::default() }).unwrap_or_else(|error| panic!("{error}"))
}

fn assert_variants_match_snapshots(name: &str) {
    let variants = variants(name);
    let count = variants.len();
    for (index, variant) in variants.into_iter().enumerate() {
        // The schedules are divided among a scenario's variants.
        let schedules = take(SCHEDULES, 0).skip(index % SCHEDULES.len()).step_by(count);
        assert_variant_matches_snapshots(name, variant, schedules);
    }
}

fn assert_variant_matches_snapshots(name: &str, variant: Option<String>, schedules: impl Iterator<Item = u64>) {
    let run = |seed, schedule| {
        let plan = plan(name, seed, schedule, &Options { variant: variant.clone(), ..Options::default() });
        let outcome = run_variant(&plan, variant.clone());
        (plan, outcome)
    };
    let (is_schedule_dependent, is_race) = (SCHEDULE_DEPENDENT.contains(&name), RACES.contains(&name));
    let scenario = name;
    let name = variant.as_ref().map_or(name.to_owned(), |variant| format!("{name}/{variant}"));
    // One run of a large cluster costs as much as a hundred others.
    let is_large = name.contains("/thousand-");
    let mut digests = Vec::new();
    for seed in take(SEEDS, 1).take(if is_large { 1 } else { SEEDS.len() }) {
        let (plan, outcome) = run(seed, None);
        let digest = outcome.digest().render(false);
        assert_eq!(outcome.record.verdict, Verdict::Pass, "{name}, seed {seed}: {}\n{digest}", outcome.record.reason);
        let folder = (seed != SEEDS[0]).then(|| format!("seed-{seed}"));
        assert_matches_snapshot(scenario, folder.as_deref(), &plan, &outcome);
        digests.push(digest);
    }
    if is_large {
        return;
    }
    for schedule in schedules {
        let outcome = run(SEEDS[0], Some(schedule)).1;
        if is_schedule_dependent || is_race {
            assert_eq!(outcome.record.verdict, Verdict::Pass, "{name}, {schedule}: {}", outcome.record.reason);
            continue;
        }
        let digest = outcome.digest().render(false);
        assert_eq!(digest, digests[0], "{name}: the digest depends on the schedule (schedule seed {schedule})");
    }
}

/// Compares a run with its snapshot in `snapshots/`, or in this folder of `tests/snapshots/`.
fn assert_matches_snapshot(name: &str, folder: Option<&str>, plan: &Plan, outcome: &Outcome) {
    let digest = outcome.digest().render(false);
    let is_short = digest.lines().count() <= 40;
    assert!(is_short || SCHEDULE_DEPENDENT.contains(&name), "{name}: a digest has at most 40 lines\n{digest}");
    let (scenario, folder) =
        (file(&format!("scenarios/{name}.toml")), folder.map(|it| file("tests/snapshots").join(it)));
    if let Err(difference) = cli_ui::check_snapshot(&scenario, folder.as_deref(), plan, outcome) {
        panic!("{difference}\nhelp: if this is intended, see \"Snapshots\" in tests/README.md");
    }
}

/// Scenarios that already use KRaft in at least one variant, or that are about ZooKeeper.
const NOT_RERUN_WITH_KRAFT: [&str; 13] = [
    "history/hanging-transaction",
    "history/stray-replica",
    "migrate-to-consumer-protocol",
    "static-member-killed",
    "poison-record",
    "share-group-or-queue",
    "flows",
    "mail-on-three-brokers",
    "zookeeper-quorum-lost",
    "zookeeper-or-kraft",
    "eligible-leaders",
    "exactly-once",
    "duplicates-after-restart",
];

#[test]
#[ignore = "slow"]
fn scenarios_that_do_not_depend_on_zookeeper_pass_with_kraft() {
    let of_kafka =
        PLAIN.iter().filter(|name| !["rabbitmq/", "activemq/", "capacity/"].iter().any(|it| name.starts_with(it)));
    for name in take(of_kafka.filter(|name| !NOT_RERUN_WITH_KRAFT.contains(name)), 3) {
        for variant in variants(name) {
            if plan(name, 1, None, &Options { variant: variant.clone(), ..Options::default() }).system()
                != ::plan::System::Kafka
            {
                continue;
            }
            let label = variant.as_ref().map_or_else(|| (*name).to_owned(), |variant| format!("{name}/{variant}"));
            let set = vec!["cluster.controllers=3".to_owned()];
            let plan = plan(name, 1, None, &Options { variant: variant.clone(), set, ..Options::default() });
            let outcome = run_variant(&plan, variant);
            assert_signatures_are_listed(&plan, &outcome);
            let digest = outcome.digest().render(false);
            assert_eq!(outcome.record.verdict, Verdict::Pass, "{label}: {}\n{digest}", outcome.record.reason);
            assert_matches_snapshot(name, Some("kraft"), &plan, &outcome);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_scenario_passes_with_combined_brokers_and_controllers() {
    let set = vec![r#"cluster.controllers="combined""#.to_owned()];
    let plan = plan("broker-outage-is-invisible", 1, None, &Options { set, ..Options::default() });
    let outcome = run_variant(&plan, None);
    let digest = outcome.digest().render(false);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}\n{digest}", outcome.record.reason);
    assert_matches_snapshot("broker-outage-is-invisible", Some("combined"), &plan, &outcome);
}

#[test]
#[ignore = "slow"]
fn with_transactions_version_2_no_late_record_leaves_a_transaction_hanging() {
    let violations = |set: &[&str]| {
        let set = set.iter().map(|it| (*it).to_owned()).collect();
        run(&plan("flaws/hanging-txn", 1, None, &Options { set, ..Options::default() })).record.violations.len()
    };
    assert!(violations(&[]) > 0);
    assert_eq!(violations(&["cluster.controllers=3"]), 0, "each transaction has its own epoch (KIP-890)");
}

/// Asserts that the scenario passes without its flaws. Runs only with `ODRADEK_ALL_SEEDS`.
fn assert_control_runs_are_clean(name: &str) {
    for seed in take(SEEDS, 0) {
        let options = Options { without_flaws: true, ..Options::default() };
        let outcome = run(&plan(name, seed, None, &options));
        assert!(outcome.record.violations.is_empty(), "{name}, seed {seed}: {}", outcome.record.reason);
        assert_eq!(outcome.record.verdict, Verdict::Pass, "{name}, seed {seed}: {}", outcome.record.reason);
    }
}

macro_rules! scenarios {
    ($($(#[$attribute:meta])* $test:ident: $name:literal,)*) => {
        $(#[test]
        $(#[$attribute])*
        fn $test() {
            assert_variants_match_snapshots($name);
        })*

        const PLAIN: &[&str] = &[$($name),*];
    };
}

/// Defines tests for scenarios that expect a violation: the digest must match, and the control run must have no
/// violation.
macro_rules! caught {
    ($($(#[$attribute:meta])* $test:ident: $name:literal,)*) => {
        $(#[test]
        $(#[$attribute])*
        fn $test() {
            assert_variants_match_snapshots($name);
            assert_control_runs_are_clean($name);
        })*

        const CAUGHT: &[&str] = &[$($name),*];
    };
}

scenarios! {
    #[ignore = "slow"]
    mail: "mail",
    #[ignore = "slow"]
    mail_on_three_brokers: "mail-on-three-brokers",
    #[ignore = "slow"]
    broker_outage_is_invisible: "broker-outage-is-invisible",
    #[ignore = "slow"]
    broker_outage_outlasts_delivery_timeout: "broker-outage-outlasts-delivery-timeout",
    #[ignore = "slow"]
    zookeeper_quorum_lost: "zookeeper-quorum-lost",
    #[ignore = "slow"]
    zookeeper_or_kraft: "zookeeper-or-kraft",
    #[ignore = "slow"]
    eligible_leaders: "eligible-leaders",
    #[ignore = "slow"]
    split_brain: "split-brain",
    #[ignore = "slow"]
    acks_all_loses_nothing: "acks-all-loses-nothing",
    acks_one_loses: "acks-one-loses",
    #[ignore = "slow"]
    acks_compared: "acks-compared",
    #[ignore = "slow"]
    power_loss_of_all_replicas: "power-loss-of-all-replicas",
    #[ignore = "slow"]
    power_loss_with_flush: "power-loss-with-flush",
    #[ignore = "slow"]
    queue: "queue",
    #[ignore = "slow"]
    basics: "basics",
    #[ignore = "slow"]
    broadcast: "broadcast",
    #[ignore = "slow"]
    multicast: "multicast",
    #[ignore = "slow"]
    direct_call: "direct-call",
    #[ignore = "slow"]
    offset_jumped_back: "offset-jumped-back",
    #[ignore = "slow"]
    rebalance_storm: "rebalance-storm",
    #[ignore = "slow"]
    migrate_to_consumer_protocol: "migrate-to-consumer-protocol",
    #[ignore = "slow"]
    static_member_killed: "static-member-killed",
    #[ignore = "slow"]
    poison_record: "poison-record",
    #[ignore = "slow"]
    share_group_or_queue: "share-group-or-queue",
    #[ignore = "slow"]
    compaction: "compaction",
    #[ignore = "slow"]
    commit_modes: "commit-modes",
    #[ignore = "slow"]
    nearest_replica: "nearest-replica",
    #[ignore = "slow"]
    exactly_once: "exactly-once",
    #[ignore = "slow"]
    flows: "flows",
    #[ignore = "slow"]
    duplicates_after_restart: "duplicates-after-restart",
    #[ignore = "slow"]
    rabbitmq_mirrored_split_brain: "rabbitmq/mirrored-split-brain",
    #[ignore = "slow"]
    more_partitions: "more-partitions",
    #[ignore = "slow"]
    new_address: "new-address",
    #[ignore = "slow"]
    disk_fails: "disk-fails",
    #[ignore = "slow"]
    rolling_update_with_reassignment: "rolling-update-with-reassignment",
    #[ignore = "slow"]
    throttled_reassignment: "throttled-reassignment",
    #[ignore = "slow"]
    idle_connection: "capacity/idle-connection",
    #[ignore = "slow"]
    reassignment_fills_network: "capacity/reassignment-fills-network",
    #[ignore = "slow"]
    replace_broker: "capacity/replace-broker",
    #[ignore = "slow"]
    retention_saves_disk: "capacity/retention-saves-disk",
    #[ignore = "slow"]
    saturated_network: "capacity/saturated-network",
    #[ignore = "slow"]
    client_libraries: "client-libraries",
    #[ignore = "slow"]
    rabbitmq_mail: "rabbitmq/mail",
    #[ignore = "slow"]
    rabbitmq_classic_or_quorum: "rabbitmq/classic-or-quorum",
    #[ignore = "slow"]
    rabbitmq_confirms: "rabbitmq/confirms",
    #[ignore = "slow"]
    rabbitmq_poison_message: "rabbitmq/poison-message",
    #[ignore = "slow"]
    rabbitmq_retry_loop: "rabbitmq/retry-loop",
    #[ignore = "slow"]
    rabbitmq_minority_side: "rabbitmq/minority-side",
    #[ignore = "slow"]
    rabbitmq_work_queue: "rabbitmq/work-queue",
    #[ignore = "slow"]
    rabbitmq_fanout: "rabbitmq/fanout",
    #[ignore = "slow"]
    rabbitmq_topic_routing: "rabbitmq/topic-routing",
    rabbitmq_disk_alarm: "rabbitmq/disk-alarm",
    #[ignore = "slow"]
    activemq_mail: "activemq/mail",
    #[ignore = "slow"]
    activemq_frozen_primary: "activemq/frozen-primary",
    #[ignore = "slow"]
    activemq_amqp_or_jms: "activemq/amqp-or-jms",
    #[ignore = "slow"]
    activemq_poison_message: "activemq/poison-message",
    #[ignore = "slow"]
    activemq_persistence: "activemq/persistence",
    activemq_durable_subscription: "activemq/durable-subscription",
    #[ignore = "slow"]
    activemq_virtual_topic: "activemq/virtual-topic",
    #[ignore = "slow"]
    activemq_prefetch: "activemq/prefetch",
    #[ignore = "slow"]
    activemq_flow_control: "activemq/flow-control",
    hanging_transaction: "history/hanging-transaction",
    stray_replica: "history/stray-replica",
}

caught! {
    #[ignore = "slow"]
    hw_truncation_loss: "flaws/hw-truncation-loss",
    #[ignore = "slow"]
    fast_failover_divergence: "flaws/fast-failover-divergence",
    #[ignore = "slow"]
    hw_truncation_divergence: "flaws/hw-truncation-divergence",
    #[ignore = "slow"]
    same_leader_skip_truncate: "flaws/same-leader-skip-truncate",
    #[ignore = "slow"]
    epoch_not_cached_on_election: "flaws/epoch-not-cached-on-election",
    #[ignore = "slow"]
    unfenced_fetch: "flaws/unfenced-fetch",
    #[ignore = "slow"]
    stale_epoch_response: "flaws/stale-epoch-response",
    #[ignore = "slow"]
    isr_join_before_epoch_start: "flaws/isr-join-before-epoch-start",
    #[ignore = "slow"]
    hw_backward_listoffsets: "flaws/hw-backward-listoffsets",
    #[ignore = "slow"]
    hw_before_truncate: "flaws/hw-before-truncate",
    #[ignore = "slow"]
    diverging_fetch_counts: "flaws/diverging-fetch-counts",
    #[ignore = "slow"]
    isr_blind_write: "flaws/isr-blind-write",
    #[ignore = "slow"]
    no_dir_fsync: "flaws/no-dir-fsync",
    #[ignore = "slow"]
    ack_after_term_change: "flaws/ack-after-term-change",
    #[ignore = "slow"]
    zombie_controller_zk_write: "flaws/zombie-controller-zk-write",
    #[ignore = "slow"]
    stale_leaderandisr: "flaws/stale-leaderandisr",
    #[ignore = "slow"]
    bounced_broker_control_request: "flaws/bounced-broker-control-request",
    #[ignore = "slow"]
    future_epoch_reject: "flaws/future-epoch-reject",
    #[ignore = "slow"]
    ephemeral_conflict: "flaws/ephemeral-conflict",
    #[ignore = "slow"]
    optimistic_isr_hw: "flaws/optimistic-isr-hw",
    #[ignore = "slow"]
    hw_advances_under_min_isr: "flaws/hw-advances-under-min-isr",
    #[ignore = "slow"]
    clean_shutdown_marker_late_delete: "flaws/clean-shutdown-marker-late-delete",
    #[ignore = "slow"]
    epoch_zero_lost_in_recovery: "flaws/epoch-zero-lost-in-recovery",
    #[ignore = "slow"]
    halt_on_ahead_follower: "flaws/halt-on-ahead-follower",
    #[ignore = "slow"]
    no_dedup_epoch_bump: "flaws/no-dedup-epoch-bump",
    metadata_blip_resets_seq: "flaws/metadata-blip-resets-seq",
    #[ignore = "slow"]
    load_stale_cache: "flaws/load-stale-cache",
    #[ignore = "slow"]
    offsets_expire_while_live: "flaws/offsets-expire-while-live",
    #[ignore = "slow"]
    static_duplicate_instance: "flaws/static-duplicate-instance",
    #[ignore = "slow"]
    static_rejoin_not_persisted: "flaws/static-rejoin-not-persisted",
    #[ignore = "slow"]
    static_join_during_completing: "flaws/static-join-during-completing",
    #[ignore = "slow"]
    sticky_double_ownership: "flaws/sticky-double-ownership",
    #[ignore = "slow"]
    sync_never_arrives: "flaws/sync-never-arrives",
    #[ignore = "slow"]
    fetch_during_revocation_commit: "flaws/fetch-during-revocation-commit",
    #[ignore = "slow"]
    store_offset_after_revoke: "flaws/store-offset-after-revoke",
    #[ignore = "slow"]
    assignment_not_resent: "flaws/assignment-not-resent",
    #[ignore = "slow"]
    rejoin_refused: "flaws/rejoin-refused",
    #[ignore = "slow"]
    static_upgrade_refused: "flaws/static-upgrade-refused",
    #[ignore = "slow"]
    share_gaps_skipped: "flaws/share-gaps-skipped",
    #[ignore = "slow"]
    share_lock_lost_in_rollback: "flaws/share-lock-lost-in-rollback",
    share_acknowledge_by_anyone: "flaws/share-acknowledge-by-anyone",
    #[ignore = "slow"]
    reset_on_transient_error: "flaws/reset-on-transient-error",
    #[ignore = "slow"]
    topic_recreated_same_name: "flaws/topic-recreated-same-name",
    #[ignore = "slow"]
    commit_acked_unreplicated: "flaws/commit-acked-unreplicated",
    #[ignore = "slow"]
    former_generation_commits: "flaws/former-generation-commits",
    #[ignore = "slow"]
    buffer_memory_leak: "flaws/buffer-memory-leak",
    #[ignore = "slow"]
    offline_not_elected_on_return: "flaws/offline-not-elected-on-return",
    #[ignore = "slow"]
    keeps_former_leader: "flaws/keeps-former-leader",
    #[ignore = "slow"]
    snapshot_ahead_of_its_tree: "flaws/snapshot-ahead-of-its-tree",
    #[ignore = "slow"]
    controller_blind_write: "flaws/controller-blind-write",
    #[ignore = "slow"]
    torn_batch_kept: "flaws/torn-batch-kept",
    #[ignore = "slow"]
    fenced_joins_isr: "flaws/fenced-joins-isr",
    #[ignore = "slow"]
    stale_broker_epoch_isr: "flaws/stale-broker-epoch-isr",
    #[ignore = "slow"]
    concurrent_expirations: "flaws/concurrent-expirations",
    #[ignore = "slow"]
    isolated_controller_stays: "flaws/isolated-controller-stays",
    #[ignore = "slow"]
    lone_controller_resigns: "flaws/lone-controller-resigns",
    #[ignore = "slow"]
    unclean_stop_stays_eligible: "flaws/unclean-stop-stays-eligible",
    #[ignore = "slow"]
    created_with_fenced: "flaws/created-with-fenced",
    #[ignore = "slow"]
    stray_of_recreated_topic: "flaws/stray-of-recreated-topic",
    #[ignore = "slow"]
    hanging_txn: "flaws/hanging-txn",
    #[ignore = "slow"]
    verify_then_append_race: "flaws/verify-then-append-race",
    #[ignore = "slow"]
    timeout_abort_without_bump: "flaws/timeout-abort-without-bump",
    #[ignore = "slow"]
    duplicate_completion: "flaws/duplicate-completion",
    #[ignore = "slow"]
    lso_off_by_one: "flaws/lso-off-by-one",
    #[ignore = "slow"]
    eos_zombie_by_rebalance: "flaws/eos-zombie-by-rebalance",
    #[ignore = "slow"]
    stale_generation_commit: "flaws/stale-generation-commit",
    #[ignore = "slow"]
    aborted_list_misfilter: "flaws/aborted-list-misfilter",
    #[ignore = "slow"]
    seq_reuse_across_abort: "flaws/seq-reuse-across-abort",
    late_produce_joins_next_txn: "flaws/late-produce-joins-next-txn",
    #[ignore = "slow"]
    delayed_endtxn: "flaws/delayed-endtxn",
    #[ignore = "slow"]
    producer_expiry_reverts_coordinator_epoch: "flaws/producer-expiry-reverts-coordinator-epoch",
    #[ignore = "slow"]
    partial_become_follower: "flaws/partial-become-follower",
    #[ignore = "slow"]
    mid_txn_epoch_bump: "flaws/mid-txn-epoch-bump",
    #[ignore = "slow"]
    epoch_exhaustion: "flaws/epoch-exhaustion",
    #[ignore = "slow"]
    late_end_of_transaction: "hazards/late-end-of-transaction",
    #[ignore = "slow"]
    read_uncommitted: "hazards/read-uncommitted",
    #[ignore = "slow"]
    shared_transactional_id: "hazards/shared-transactional-id",
    #[ignore = "slow"]
    min_insync_one: "hazards/min-insync-one",
    #[ignore = "slow"]
    retries_without_idempotence: "hazards/retries-without-idempotence",
    #[ignore = "slow"]
    replication_factor_one: "hazards/replication-factor-one",
    #[ignore = "slow"]
    last_replica_standing: "hazards/last-replica-standing",
    #[ignore = "slow"]
    metadata_lost: "hazards/metadata-lost",
    #[ignore = "slow"]
    unflushed_voter: "hazards/unflushed-voter",
    #[ignore = "slow"]
    stale_broker_epoch_isr_with_zookeeper: "hazards/stale-broker-epoch-isr",
    #[ignore = "slow"]
    static_restart_orphans_partition: "hazards/static-restart-orphans-partition",
    #[ignore = "slow"]
    producer_id_expires: "hazards/producer-id-expires",
    #[ignore = "slow"]
    service_resends: "hazards/service-resends",
    #[ignore = "slow"]
    unclean_election_aborts_committed: "hazards/unclean-election-aborts-committed",
    #[ignore = "slow"]
    auto_commit: "hazards/auto-commit",
    #[ignore = "slow"]
    slow_poll: "hazards/slow-poll",
    #[ignore = "slow"]
    offsets_expire: "hazards/offsets-expire",
    #[ignore = "slow"]
    clock_jump_expires_records: "hazards/clock-jump-expires-records",
    #[ignore = "slow"]
    activemq_lost_lock_not_checked: "flaws/lost-lock-not-checked",
    activemq_no_producer_audit: "flaws/no-producer-audit",
    #[ignore = "slow"]
    activemq_redelivery_taken_for_duplicate: "flaws/redelivery-taken-for-duplicate",
    rabbitmq_publish_not_resent: "flaws/publish-not-resent",
    #[ignore = "slow"]
    rabbitmq_exclusive_queue_deleted_in_partition: "flaws/exclusive-queue-deleted-in-partition",
    #[ignore = "slow"]
    rabbitmq_no_reconnect_after_partition: "flaws/no-reconnect-after-partition",
    #[ignore = "slow"]
    rabbitmq_cleanup_deletes_new_queue: "flaws/cleanup-deletes-new-queue",
    #[ignore = "slow"]
    rabbitmq_recovered_journal_not_written: "flaws/recovered-journal-not-written",
    #[ignore = "slow"]
    rabbitmq_flow_control_not_released: "flaws/flow-control-not-released",
    #[ignore = "slow"]
    rabbitmq_raft_log_divergence: "flaws/raft-log-divergence",
    rabbitmq_message_as_lock: "hazards/message-as-lock",
}

#[test]
fn every_shipped_scenario_is_covered_here() {
    let mut shipped = BTreeSet::new();
    collect(&file("scenarios"), "", &mut shipped);
    // The test of chaos scenarios runs these.
    shipped.retain(|name| !QUEUE_CHAOS.contains(&name.as_str()));
    let covered: BTreeSet<String> = PLAIN.iter().chain(CAUGHT).map(|name| (*name).to_owned()).collect();
    assert_eq!(shipped, covered);
}

#[test]
fn every_flaw_of_a_queue_broker_has_a_scenario_that_switches_it_on_and_expects_its_oracle() {
    let systems = [::plan::System::RabbitMq, ::plan::System::ActiveMq];
    for flaw in systems.iter().flat_map(|system| system.catalogue().flaws) {
        let plan = plan(&format!("flaws/{}", flaw.name), 1, None, &Options::default());
        assert_eq!(plan.machines().flaws, [flaw.name]);
        assert!(plan.expect.violation.iter().any(|it| it.starts_with(flaw.caught_by)), "{}", flaw.name);
    }
}

fn collect(folder: &Path, prefix: &str, names: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(folder).expect("scenarios/ can be listed") {
        let path = entry.expect("scenarios/ can be listed").path();
        let stem = path.file_stem().expect("every entry has a name").to_string_lossy().into_owned();
        if path.is_dir() {
            // Regression plans and chaos scenarios have separate tests.
            if !["regressions", "chaos", "search"].contains(&stem.as_str()) {
                collect(&path, &format!("{prefix}{stem}/"), names);
            }
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            names.insert(format!("{prefix}{stem}"));
        }
    }
}

/// Runs only a few seeds of each scenario; sweeps run thousands.
#[test]
#[ignore = "slow"]
fn every_chaos_scenario_passes_on_its_first_seeds() {
    let mut names = BTreeSet::new();
    collect(&file("scenarios/chaos"), "chaos/", &mut names);
    collect(&file("scenarios/search"), "search/", &mut names);
    assert!(names.len() >= 3, "{names:?}");
    names.extend(QUEUE_CHAOS.map(str::to_owned));
    for name in names {
        for seed in take([0, 1], 1) {
            let outcome = run(&plan(&name, seed, None, &Options::default()));
            assert_eq!(outcome.record.verdict, Verdict::Pass, "{name}, seed {seed}: {}", outcome.record.reason);
        }
    }
}

#[test]
#[ignore = "slow"]
fn every_regression_plan_passes() {
    let folder = file("scenarios/regressions");
    let entries = std::fs::read_dir(&folder).into_iter().flatten();
    for path in entries.map(|entry| entry.expect("the folder can be listed").path()) {
        if path.extension().is_none_or(|extension| extension != "toml") {
            continue;
        }
        let text = std::fs::read_to_string(&path).expect("a plan can be read");
        let plan = scenario::parse_plan(&path.display().to_string(), &text).unwrap_or_else(|error| panic!("{error}"));
        let outcome = run(&plan);
        assert_eq!(outcome.record.verdict, Verdict::Pass, "{}: {}", path.display(), outcome.record.reason);
    }
}
