//! Checks that a condition does not read an unknown state as 0.

use ::outcome::Verdict::{Fail, Pass};

use super::{assert_verdict, outcome};

#[test]
#[ignore = "slow"]
fn a_queue_is_not_empty_while_a_new_leader_recovers_it() {
    let rabbitmq = "cluster.system=rabbitmq";
    for set in [&[][..], &[rabbitmq], &[rabbitmq, "queue.mail.type=classic"]] {
        assert_verdict(&outcome("depth-zero-at-takeover", "", set), Fail, &["depth(mail) == 0 did not become true"]);
    }
}

#[test]
fn a_queue_that_is_drained_after_a_takeover_is_empty() {
    let consumer = "consumer = [{ name = 'mailer', queues = ['mail'] }]";
    assert_verdict(&outcome("depth-zero-at-takeover", consumer, &[]), Pass, &[]);
}

#[test]
#[ignore = "slow"]
fn the_old_high_watermark_of_a_restarted_leader_does_not_hide_a_lag() {
    let signatures = outcome("lag-zero-at-restart", "", &[]).signature();
    assert!(signatures.contains(&"eventually/lag(mailer) == 0".to_owned()), "{signatures:?}");
}

#[test]
#[ignore = "slow"]
fn blocked_proves_nothing_about_a_publisher_without_confirms() {
    let run = |set| outcome("blocked-without-confirms", "", set);
    assert_verdict(&run(&[]), Fail, &["proved nothing: never blocked(mail) > 3s", "no confirms"]);
    assert_verdict(&run(&["producer.shop.confirms=true"]), Fail, &["blocked(mail) > 3s became true"]);
}

#[test]
#[ignore = "slow"]
fn blocked_proves_nothing_about_a_producer_with_acks_0_unless_another_comparison_can_fail() {
    let run = |never: &str| {
        let set = ["producer.shop.config.acks=0", "consumer.mailer.fails=[]"];
        outcome("failing-record-never-sent", &format!("expect.never = ['{never}']"), &set)
    };
    assert_verdict(&run("blocked(mail) > 3s"), Fail, &["proved nothing", "acks=0"]);
    assert_verdict(&run("blocked(mail) > 3s or leaderless(mail) > 3s"), Pass, &[]);
}
