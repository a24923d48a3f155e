//! Checks that `show --why` shows the evidence of planted bugs.

use crate::support::{Folder, file, odradek};

#[test]
#[ignore = "slow"]
fn why_shows_the_step_at_which_each_planted_bug_appears() {
    let planted = [
        ("commit-acked-unreplicated", "group mail commits email/0"),
        ("topic-recreated-same-name", "orders/0 created on"),
        ("former-generation-commits", "is completing a rebalance, generation 2"),
        ("buffer-memory-leak", "order-service begins to wait to write to orders/0"),
        ("offline-not-elected-on-return", "orders/0 is left without a leader"),
        ("keeps-former-leader", "rejects a write to orders/0: NOT_LEADER_OR_FOLLOWER"),
        ("controller-blind-write", "orders/0 gets the leader broker-2 and the ISR 2, 3, 4"),
        ("torn-batch-kept", "the check `log-shape` fails"),
        ("snapshot-ahead-of-its-tree", "zk-1: delivers"),
    ];
    let folder = Folder::new("why");
    for (name, expected) in planted {
        let scenario = file(&format!("scenarios/flaws/{name}.toml"));
        let output = odradek(&folder.0, &["run", &scenario.to_string_lossy(), "--out", name]);
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stdout));
        let explanation = odradek(&folder.0, &["show", name, "--why", "violation:1"]).stdout;
        let explanation = String::from_utf8_lossy(&explanation);
        assert!(explanation.contains(expected), "{name}: no `{expected}` in\n{explanation}");
    }
}
