//! Tests of the `group-offsets` oracle.

use trace::GroupState;

use crate::kafka::story::Story;

/// Ten records, and `a` has read those below `upto` and committed that.
fn story(upto: i64) -> Story {
    let mut story = Story::grouped("group-offsets");
    (0..10).for_each(|_| {
        story.commit(1);
    });
    story.takes("a", 1, &[0]).served_offset("a", -1).initial("a", 0);
    (0..upto).for_each(|offset| {
        story.reads("a", offset);
    });
    story.commits("a", 1, upto).commit_acked("a", 1, upto);
    story
}

/// The partition has passed to `b`, which has read and committed all.
fn handed_over() -> Story {
    let mut story = story(4);
    story.gives("a", 1, &[0]).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).takes("b", 2, &[0]);
    story.served_offset("b", 4).starts("b", 4);
    (4..10).for_each(|offset| {
        story.reads("b", offset);
    });
    story.commits("b", 2, 10).commit_acked("b", 2, 10);
    story
}

#[test]
fn commits_that_go_forward_and_survive_a_failover_are_as_they_should_be() {
    let mut story = handed_over();
    story.coordinator(2).group_is(GroupState::Stable, 2).served_offset("b", 10).coordinator(1);
    story.group_is(GroupState::Stable, 2).served_offset("b", 10).gives("b", 2, &[0]).quiet();
}

#[test]
fn a_coordinator_tells_the_last_commit_also_after_a_failover() {
    handed_over().served_offset("b", 4).fires(&["stale"]);
    // load-stale-cache, KAFKA-5600.
    handed_over().coordinator(2).served_offset("b", 4).fires(&["stale/after-failover"]);
    handed_over().coordinator(2).served_offset("b", -1).fires(&["lost/after-failover"]);
}

#[test]
fn a_commit_is_acknowledged_only_when_it_is_replicated() {
    let lonely = || {
        let mut story = story(4);
        let at = story.reads("a", 4).takes_commit("a", 1).writes_commit_to(&[]);
        story.commits_at("a", 1, 5, at).commit_acked("a", 1, 5);
        story
    };
    lonely().fires(&["unreplicated"]);
    lonely().lone_commits().quiet();
    // The next coordinator has never heard of it, and answers with the one before.
    lonely().coordinator(2).served_offset("a", 4).fires(&["unreplicated", "lost/after-failover"]);
    lonely().lone_commits().coordinator(2).served_offset("a", 4).quiet();
}

#[test]
fn who_is_told_that_its_commit_counts_finds_it_stored() {
    story(4).reads("a", 4).commit_acked("a", 1, 5).fires(&["acked-unstored"]);
    story(4).forgets(4, "deleted").commit_acked("a", 1, 5).fires(&["deleted-while-read"]);
}

#[test]
fn a_deposed_coordinator_and_one_whose_log_lost_the_commit_may_tell_less() {
    handed_over().coordinator(2).served_offset_by(1, "b", 4).quiet();
    handed_over().coordinator_without_log(2).served_offset("b", 4).quiet();
}

#[test]
fn a_commit_that_nobody_was_told_of_may_be_told() {
    let mut story = story(4);
    story.reads("a", 4).writes_commit();
    story.coordinator(2).served_offset("a", 5).quiet();
}

#[test]
fn the_commit_that_is_later_in_the_log_counts_whichever_is_told_first() {
    let mut story = story(4);
    let (first, second) = (story.writes_commit(), story.writes_commit());
    story.reads("a", 4).reads("a", 5).commits_at("a", 1, 6, second).commits_at("a", 1, 5, first);
    story.served_offset("a", 6).quiet().served_offset("a", 5).fires(&["stale"]);
}

#[test]
fn only_members_commit_and_only_in_their_generation() {
    story(4).commits("x", 1, 4).fires(&["not-a-member"]);
    story(4).leaves("a", "left").commits("a", 1, 4).fires(&["not-a-member"]);
    // former-generation-commits.
    handed_over().commits("b", 1, 10).fires(&["stale-generation"]);
    story(4).commits("a", 2, 4).fires(&["stale-generation"]);
}

#[test]
fn a_commit_is_judged_when_its_request_comes_however_late_it_is_replicated() {
    let mut story = story(4);
    story.takes_commit("a", 1).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).wait(60);
    let at = story.writes_commit();
    story.commits_at("a", 1, 4, at).quiet();
}

#[test]
fn who_is_no_member_commits_to_an_empty_group_only() {
    story(4).commits("", -1, 2).fires(&["from-outside"]);
    story(4).leaves("a", "left").group_is(GroupState::Empty, 2).commits("", -1, 2).quiet();
}

#[test]
fn a_coordinator_that_reads_its_groups_again_forgets_what_it_saw_before() {
    story(4).coordinator(2).coordinator(1).commits("", -1, 2).group_is(GroupState::Stable, 1).quiet();
}

#[test]
fn offsets_expire_only_when_nobody_reads() {
    // offsets-expire-while-live, KAFKA-4682.
    story(4).forgets(4, "expired").fires(&["expired-while-read"]);
    story(4).forgets(4, "deleted").fires(&["deleted-while-read"]);
    story(4).leaves("a", "left").group_is(GroupState::Empty, 2).forgets(4, "expired").served_offset("a", -1).quiet();
    story(4).recreate().forgets(4, "deleted").quiet();
}

#[test]
fn a_forgotten_offset_may_return_with_a_lost_tombstone() {
    let mut story = story(4);
    story.leaves("a", "left").group_is(GroupState::Empty, 2).forgets(4, "expired").coordinator(2);
    story.served_offset("a", 4).quiet();
}

#[test]
fn a_member_commits_only_what_it_was_given() {
    story(4).commits("a", 1, 6).fires(&["unread"]);
    story(4).moves("a", "seek", 4, 8).commits("a", 1, 8).quiet();
    story(4).produce_as(1, 1, 9, 0, -1).moves("a", "seek", 4, 10).commits("a", 1, 11).quiet();
}

#[test]
fn a_stored_offset_of_an_earlier_assignment_is_not_committed_again() {
    // store-offset-after-revoke, librdkafka before 1.9.0.
    let mut story = handed_over();
    story.gives("b", 2, &[0]).generation(3, &[("a", &[0]), ("b", &[])]).takes("a", 3, &[0]).commits("a", 3, 4);
    story.fires(&["went-back"]);
}

#[test]
fn a_member_does_not_take_back_its_own_commit_but_after_a_reset() {
    story(4).commits("a", 1, 3).fires(&["went-back"]);
    story(4).moves("a", "seek", 4, 2).reads("a", 2).commits("a", 1, 3).quiet();
    story(4).commit_failed("a", 1, 3, "NETWORK_EXCEPTION").commits("a", 1, 3).quiet();
}

#[test]
fn a_commit_of_the_owner_before_that_was_still_under_way_may_be_passed_below() {
    let mut story = story(2);
    let late = story.reads("a", 2).reads("a", 3).reads("a", 4).writes_commit();
    story.gives("a", 1, &[0]).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).takes("b", 2, &[0]);
    story.served_offset("b", 2).starts("b", 2).commits_at("a", 1, 5, late);
    story.reads("b", 2).commits("b", 2, 3).quiet();
}

#[test]
fn what_polls_returned_is_committed_before_a_partition_is_given_up() {
    // fetch-during-revocation-commit, KAFKA-14196: the commit was under way when the poll returned more.
    story(4).reads("a", 4).commit_acked("a", 1, 4).gives("a", 1, &[0]).fires(&["revoked-uncommitted"]);
    story(4).reads("a", 4).commits("a", 1, 5).commit_acked("a", 1, 5).gives("a", 1, &[0]).quiet();
    story(4)
        .reads("a", 4)
        .commit_acked("a", 1, 4)
        .commit_failed("a", 1, 5, "NOT_COORDINATOR")
        .gives("a", 1, &[0])
        .quiet();
    story(4).reads("a", 4).commit_acked("a", 1, 4).wait(300).gives("a", 1, &[0]).quiet();
    story(4).reads("a", 4).commit_acked("a", 1, 4).loses("a", 1, &[0]).quiet();
}
