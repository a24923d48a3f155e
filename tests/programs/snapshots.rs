//! The snapshot of a run with a program, which is derived from the text of the run's digest.

use std::fs;

use super::script::{PRODUCER, Script};
use crate::support::assert_exit;

const KEYS: &str = r#"
facts = { a = "a (.)", b = "b (.)" }
[cluster.config]
offsets.topic.replication.factor = 1
offsets.topic.num.partitions = 1
[[consumer]]
name = "reader"
group = "g"
topics = ["orders"]
config = { auto.offset.reset = "earliest" }
[[fault]]
at = "4s"
kind = "pause"
node = "broker-1"
for = "100ms"
[expect]
flows = [{ from = "fact(a)", to = "fact(b)", by = "id" }]
violation = ["flow"]"#;

/// The texts by which `cli::snapshot` recognises the parts of a digest that it leaves out.
const LEFT_OUT: [&str; 11] = [
    "\nbefore any fault",
    "\n   group g ",
    " (controller",
    " healed\n",
    "\nsettle: ",
    "\nchecks at the end",
    " lost 0, duplicated 0, out of order 0",
    "        blocked  ",
    "        a partition without owner: ",
    "\nproved   ",
    "\nnot applicable: ",
];

const SNAPSHOT: &str = "
#1 pause broker-1
VIOLATION flow
app-0 ended with signal 15 after SIGTERM
app-0 was refused a connection to db:5432
orders   lost none, duplicated none, out of order none
group g        done twice: nothing
reader reads orders: longest wait 1 to 4 s
flow fact(a) to fact(b): without output some, repeated none
guarantees
   topic orders: replicas=1, min.insync.replicas=1, retention.ms=604800000
   reader reads orders: commit=after-processing, auto.offset.reset=earliest
   app writes orders: acks=all, idempotence=off
   flow fact(a) to fact(b): checked=yes, may-repeat=yes
   always default: checked=yes
   violation flow: allowed=yes
warning: pause lasts 100ms, broker.session.timeout.ms is 9s: no leader will change
PASS
";

#[test]
#[ignore = "slow"]
fn a_snapshot_leaves_out_each_part_of_the_digest_that_depends_on_the_machine_or_the_release() {
    // The third input shows that the flow has recovered from the fault.
    let script = "./client produce a; ./client ping db 5432; echo a 1; echo a 2; echo b 1; sleep 9; echo a 3; echo b 3; sleep 100";
    let script = Script::new("snapshot", script, &format!("{PRODUCER}{KEYS}"));
    script.run().assert_ends(0, &["PASS"]);
    let digest = fs::read_to_string(script.path("service/runs/s/1/digest.txt")).unwrap();
    LEFT_OUT.iter().for_each(|part| assert!(digest.contains(part), "reword {part:?} in cli::snapshot too: {digest}"));

    fs::create_dir(script.path(".git")).unwrap();
    fs::rename(script.path("service"), script.path("scenarios")).unwrap();
    assert_exit(&script.path(""), &["test", "scenarios/s.toml", "--accept"], 0);
    let snapshot = fs::read_to_string(script.path("snapshots/s.snap")).unwrap();
    assert!(snapshot.ends_with(&format!("{}{SNAPSHOT}", digest.lines().next().unwrap())), "{snapshot}");
}
