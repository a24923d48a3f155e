//! Checks that a run does not pass on a vacuous check, which is one that could not have failed.

use ::outcome::Verdict;

use super::{assert_verdict, outcome, plan, try_plan};
use crate::support::{assert_contains, run};

const NOTHING: &str = "the run proved nothing";

fn warnings(plan: &::plan::Plan) -> String {
    scenario::warnings(plan).iter().map(ToString::to_string).collect()
}

#[test]
#[ignore = "slow"]
fn always_with_only_exclusions_keeps_the_other_oracles() {
    let outcome = outcome("always-minus", "", &[]);
    assert_verdict(&outcome, Verdict::Fail, &["lost-write"]);
    assert!(outcome.record.oracles.iter().all(|it| it.oracle != "duplicate"));
}

#[test]
fn always_without_an_oracle_is_refused() {
    for always in ["[]", "['duplicate', '-duplicate']"] {
        let error = try_plan("base", &format!("[expect]\nalways = {always}\n"), &[]).expect_err(always);
        assert!(error.to_string().contains("`always` leaves no oracle"), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_run_in_which_no_transaction_is_committed_fails() {
    let outcome = outcome("all-aborted", "", &[]);
    assert_verdict(&outcome, Verdict::Fail, &[NOTHING, "no transaction was committed"]);
    assert_eq!(outcome.record.signature().as_deref(), Some("vacuous/transactions"));
}

#[test]
#[ignore = "slow"]
fn a_fault_that_is_over_before_the_load_fails_the_run_unless_it_is_optional() {
    assert_verdict(&outcome("fault-before-topic", "", &[]), Verdict::Fail, &[NOTHING, "before the load began"]);
    let optional = outcome("fault-before-topic", "", &["fault.crash-1.optional=true"]);
    assert_eq!((optional.record.verdict, optional.record.faults), (Verdict::Pass, 0));
}

#[test]
#[ignore = "slow"]
fn conditions_about_a_topic_that_no_one_writes_give_warnings_and_fail_the_run() {
    let plan = plan("unwritten-topic", "", &[]);
    let warnings = warnings(&plan);
    assert_contains(
        &warnings,
        &["`c` reads only `u`", "`blocked(u) > 1s` checks nothing", "`lag(c) == 0` checks nothing"],
    );
    let outcome = run(&plan);
    assert_verdict(&outcome, Verdict::Fail, &[NOTHING, "never blocked(u) > 1s", "no record was sent to u"]);
    assert!(outcome.record.vacuous.iter().any(|it| it.starts_with("eventually lag(c) == 0")));
    assert!(!outcome.digest().render(false).contains("none vacuous"));
}

#[test]
#[ignore = "slow"]
fn a_condition_that_can_fail_by_another_part_or_without_records_is_not_vacuous() {
    let set = [
        "expect.never=['leaderless(u) > 30s', 'blocked(u) > 30s or blocked(t) > 30s']",
        "expect.eventually.0.that='lag(c) == 0 and lag(a) == 0'",
        "expect.eventually.0.within='50s'",
    ];
    assert_verdict(&outcome("unwritten-topic", "", &set), Verdict::Pass, &[]);
}

#[test]
#[ignore = "slow"]
fn a_condition_about_a_partition_that_gets_no_record_fails_the_run() {
    let never = "[expect]\nnever = ['blocked(t/0) > 30s', 'blocked(t/1) > 30s', 'blocked(t/2) > 30s']\n";
    let outcome = outcome("base", never, &["producer.p.keys=1"]);
    assert_verdict(&outcome, Verdict::Fail, &[NOTHING, "no record was sent to t/"]);
    assert_eq!(outcome.record.vacuous.iter().filter(|it| it.starts_with("never")).count(), 2);
}

#[test]
#[ignore = "slow"]
fn a_bound_that_no_value_can_meet_gives_a_warning_and_fails_the_run() {
    let expect = "[expect]
        never = ['blocked(t) > 1h', 'isr(t/0) < 0', 'isr(t/*) > 3', 'sessions() > 5', 'not leader-epoch(t/1) >= 0', 'in-sync() == 2']
        eventually = [{ that = 'acked(p) >= 0', within = '5s' }, { that = 'isr(t/*) <= 3 or acked(p) > 5', within = '5s' }]\n";
    let plan = plan("base", expect, &["cluster.controllers=3"]);
    let (warnings, outcome) = (warnings(&plan), run(&plan));
    assert_eq!(warnings.matches("checks nothing").count(), 8, "{warnings}");
    assert_verdict(&outcome, Verdict::Fail, &[NOTHING, "never blocked(t) > 3600s", "durations lie between 0s and"]);
    let vacuous = outcome.record.vacuous.join("\n");
    assert_eq!(vacuous.matches("it cannot fail").count(), 8, "{vacuous}");
    assert_contains(&vacuous, &["the ISR has 0 to 3 members", "no ZooKeeper sessions", "never negative", "0 or 1"]);
}

#[test]
#[ignore = "slow"]
fn a_bound_that_some_value_meets_is_not_vacuous() {
    let expect = "[expect]
        never = ['isr(t/0) == 0', 'sessions() > 5', 'blocked(t) > 30s']
        eventually = [{ that = 'hw(t/0) >= 0', within = '5s' }, { that = 'acked(p) > 0', within = '5s' }]\n";
    let plan = plan("base", expect, &[]);
    assert!(!warnings(&plan).contains("checks nothing"));
    assert_verdict(&run(&plan), Verdict::Pass, &[]);
}

#[test]
#[ignore = "slow"]
fn never_with_an_isr_bound_ignores_topic_creation_and_fails_when_the_isr_shrinks() {
    for set in [&[][..], &["cluster.controllers=3"]] {
        assert_verdict(&outcome("base", "[expect]\nnever = ['isr(t/*) < 2']\n", set), Verdict::Pass, &[]);
        assert_verdict(&outcome("base", "[expect]\nnever = ['isr(t/*) < 3']\n", set), Verdict::Fail, &["never"]);
    }
}

#[test]
fn a_batch_that_only_javas_producer_would_split_gives_a_warning_for_librdkafka() {
    let limit = "topic.t.config={ max.message.bytes = 4000 }";
    assert!(warnings(&plan("base", "", &[limit, "producer.p.client='librdkafka'"])).contains("librdkafka fails it"));
    assert!(!warnings(&plan("base", "", &[limit])).contains("librdkafka"));
}

#[test]
#[ignore = "slow"]
fn in_never_a_star_means_any_partition_also_under_not() {
    let parts = ["never", "leaderless(t/*) > 3s", "t/0"];
    assert_verdict(&outcome("never-star", "", &[]), Verdict::Fail, &parts);
    let negated = outcome("never-star", "", &["expect.never=['not leaderless(t/*) <= 3s']"]);
    assert_verdict(&negated, Verdict::Fail, &["never"]);
    assert_verdict(&outcome("never-star", "", &["expect.never=['leaderless(t/*) > 15s']"]), Verdict::Pass, &[]);
}
