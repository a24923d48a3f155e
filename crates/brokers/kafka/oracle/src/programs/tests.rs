use judge::Fate;

use super::Sent;
use crate::testing::TestRun;

/// Ten acknowledged records, of which the program `mail-service-0` has fetched those at `fetched`.
fn run(slug: &'static str, fetched: impl IntoIterator<Item = i64>) -> TestRun {
    let mut run = TestRun::with_group(slug);
    run.use_programs().served_offset("a", -1);
    for number in 0..10 {
        run.sent(number).commit(1).acked(number, number as i64);
    }
    fetched.into_iter().for_each(|offset| _ = run.serve(1, offset));
    run
}

fn finish(run: &mut TestRun) -> &mut TestRun {
    let records: Vec<(i64, u64)> = (0..10).map(|number| (number, number as u64)).collect();
    run.settle().wait(60).verify().read(&records)
}

fn fates(run: &mut TestRun) -> Vec<(Fate, u64)> {
    run.fates().remove(0).counts.into_iter().collect()
}

#[test]
fn ranges_that_touch_or_overlap_are_merged() {
    let mut sent = Sent::default();
    [(5, 7), (0, 2), (9, 12), (2, 3), (6, 9)].into_iter().for_each(|(from, to)| sent.add(from, to));
    assert_eq!(sent.ranges, [(0, 3), (5, 12)].into());
    assert!(sent.contains(11) && !sent.contains(3) && !sent.contains(12));
}

#[test]
fn a_program_that_commits_everything_passes_without_any_poll() {
    let mut run = run("liveness", 0..10);
    finish(run.commit_offset("a", 1, 10)).assert_passes();
    assert_eq!(fates(&mut run), [(Fate::Committed, 10)]);
    assert!(run.findings().iter().all(|it| !matches!(it.oracle, "unseen" | "unprocessed" | "never-read")));
    assert!(run.not_applicable().contains(&"unprocessed") && !run.not_applicable().contains(&"lost-write"));
}

#[test]
fn a_program_whose_commits_stop_lags_although_it_has_fetched_everything() {
    finish(run("liveness", 0..10).commit_offset("a", 1, 1).commit_offset("a", 1, 2)).assert_violations(&["lag"]);
    finish(run("liveness", 0..8).commit_offset("a", 1, 8)).assert_violations(&["lag"]);
}

#[test]
fn a_stale_commit_after_the_last_one_is_no_lag_unless_the_end_was_never_committed() {
    let with_stale_commit = |highest: i64| {
        let mut run = run("liveness", 0..10);
        (1..=highest).for_each(|offset| _ = run.commit_offset("a", 1, offset));
        run.commit_offset("a", 1, 2);
        run
    };
    finish(&mut with_stale_commit(10)).assert_passes();
    finish(&mut with_stale_commit(5)).assert_violations(&["lag"]);
}

#[test]
fn a_program_that_commits_every_few_records_may_leave_the_last_ones() {
    let mut run = run("liveness", 0..10);
    finish(run.commit_offset("a", 1, 4).commit_offset("a", 1, 8)).assert_passes();
    assert_eq!(fates(&mut run), [(Fate::Committed, 8), (Fate::Uncommitted, 2)]);
}

#[test]
fn a_program_that_commits_nothing_is_not_accused_and_its_fates_say_so() {
    let mut run = run("liveness", 0..6);
    finish(&mut run).assert_passes();
    assert_eq!(fates(&mut run), [(Fate::Unread, 4), (Fate::Uncommitted, 6)]);
    assert!(run.fates()[0].causes[1].why.contains("committed nothing"));
}

#[test]
fn a_commit_over_records_that_were_never_sent_is_reported_but_a_late_start_is_not() {
    finish(run("never-read", (0..3).chain(6..10)).commit_offset("a", 1, 10)).assert_violations(&["never-sent"]);
    let mut late = run("never-read", 6..10);
    finish(late.commit_offset("a", 1, 10)).assert_passes();
    assert_eq!(fates(&mut late), [(Fate::SentBeforeStart, 6), (Fate::Committed, 4)]);
    late.expect("never-read").assert_violations(&["before-start"]);
}

#[test]
fn a_commit_beyond_the_last_response_is_reported_unless_list_offsets_gave_that_offset() {
    run("group-offsets", 0..3).commit_offset("a", 1, 4).assert_violations(&["never-sent"]);
    run("group-offsets", 0..3).commit_offset("a", 1, 3).assert_passes();
    run("group-offsets", 0..0).list(1, -1, 10).commit_offset("a", 1, 10).assert_passes();
}

#[test]
fn a_failed_attempt_counts_only_if_no_retry_succeeds() {
    let mut run = TestRun::new("lost-write");
    run.use_programs().sent(0).failed(0).sent(0).commit(1).acked(0, 0).sent(1).failed(1).sent(1).failed(1);
    let topic = run.read(&[(0, 0)]).summary().topics.remove(0);
    assert_eq!((topic.records.acked, topic.records.failed, topic.failures.values().sum::<u64>()), (1, 1, 1));
}

#[test]
fn a_program_that_reads_back_its_own_undeclared_topic_without_a_group_has_no_fates_there() {
    let mut run = TestRun::new("liveness");
    run.use_programs().sent(0).commit(1).acked(0, 0).restore(0).settle().verify().read(&[(0, 0)]);
    assert_eq!(run.fates().len(), 1, "only the consumer has fates");
}
