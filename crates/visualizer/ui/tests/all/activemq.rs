//! Tests of the app on a trace of ActiveMQ, whose primary crashes at 5 s. The standby takes over after 8 s.

use trace::Header;
use visualizer_ui::app::command::Command;
use visualizer_ui::model::{Direction, Jump, Model};

use crate::queues::{assert_shown, open, screen};
use crate::support::{focus, go_to, model, run, stored_trace};

#[test]
#[ignore = "slow"]
fn the_queues_and_the_timeline_follow_the_primary_and_the_lock_with_and_without_a_plan() {
    let planned = stored_trace("failover");
    let header = Header { plan: String::new(), ..planned.header().clone() };
    let served = Model::new(header, planned.events().to_vec(), None);
    for trace in [planned, served] {
        let mut harness = open(trace, None);
        go_to(&mut harness, "4s");
        assert_shown(
            &harness,
            &["broker-1: primary", "row of queue stock-0:orders: primary broker-1", "durable subscription"],
        );
        go_to(&mut harness, "6s");
        assert_shown(&harness, &["row of queue stock-0:orders: primary none for"]);
        assert_shown(
            &harness,
            &["there is no primary for 3.", "the primary is broker-2", "the lock is held by broker-2"],
        );
        run(&mut harness, Command::Jump(Jump::LeaderChange, Direction::Forward));
        assert_eq!(model(&harness).kind_name(focus(&harness)), "PrimaryChanged");
        assert_shown(&harness, &["broker-2: primary"]);
    }
}

#[test]
#[ignore = "slow"]
fn no_panel_has_a_word_of_another_broker() {
    let mut harness = open(stored_trace("failover"), Some("shop-0:12"));
    assert_shown(&harness, &["in stock-0:orders: processed once"]);
    let subjects = ["broker-1", "store-1", "shop-0"].map(|node| Command::Node(node.into()));
    let others =
        [Command::Queue("stock-0:orders".into()), Command::Help, Command::Palette, Command::FindRecord("shop".into())];
    for command in [Command::GoTo("6s".parse().unwrap())].into_iter().chain(subjects).chain(others) {
        run(&mut harness, command);
        let screen = screen(&harness).to_lowercase();
        for word in ["kafka", "partition", "record", "leader", "follower", "member", "exchange", "confirm", "publish"] {
            // An event's kind has one name for all brokers.
            let is_foreign =
                |line: &&str| line.replace("messagepublished", "").replace("messageconfirmed", "").contains(word);
            assert_eq!(screen.lines().find(is_foreign), None);
        }
        run(&mut harness, Command::Clear);
    }
}
