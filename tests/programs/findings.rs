//! The findings of a table: their lines of code, their acceptance, their page, and a look inside their runs.

use std::fs;

use serde_json::Value;

use super::script::{Run, Script};
use crate::support::assert_contains;

const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1, aliases = ["bus"] }
queue = [{ name = "orders" }]
stub = [{ name = "api", port = 80, routes = [{ path = "/invoices", fact = "invoiced" }] }]
phases = { warmup = "2s", chaos = "4s", settle = "10s" }
producer = [{ name = "shop", queue = "orders", rate = "1/s", client = "jms", fields = { id = "o-{n}" } }]
service = [{ name = "app", count = 1, command = ["python3", "-S", "app.py"] }]
expect.flows = [{ from = "orders", to = "fact(invoiced)", by = "id" }]
"#;

/// A service whose function `handle` has this body, from line 17 on. `post` returns whether it has succeeded.
fn service(handle: &str) -> String {
    format!(
        r#"import _socket, time
def connect(host, port):
    it = _socket.socket(); it.connect((host, port)); return it
def post(body):
    api = connect("api", 80)
    api.sendall(b"POST /invoices HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    return b" 200 " in api.recv(999)
def insist(body):
    while not post(body): time.sleep(5)
def ack(head):
    bus.sendall(b"ACK\nid:%s\n\n\0" % head.split(b"\nack:")[1].split(b"\n")[0])
def frames(rest=b""):
    while True:
        *whole, rest = (rest + (bus.recv(9999) or 1 / 0)).split(b"\0")
        yield from whole
def handle(head, body):
    {handle}
bus = connect("bus", 61613)
bus.sendall(b"CONNECT\naccept-version:1.2\nhost:bus\n\n\0SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:client-individual\n\n\0")
for frame in frames():
    if b"\nack:" in frame: handle(*frame.split(b"\n\n", 1))
"#
    )
}

pub(super) const ACKNOWLEDGES_FIRST: &str = "ack(head)  # <b>early</b>\n    insist(body)";
pub(super) const IGNORES_ERRORS: &str = "post(body)\n    ack(head)";
pub(super) const CORRECT: &str = "insist(body)\n    ack(head)";
pub(super) const EARLY: &str = "app/acknowledging-first/message-from-orders";
const CELLS: [&str; 4] = ["--step", "POST", "--failure", "kill-before,error"];

fn project(name: &str, handle: &str) -> Script {
    let script = Script::new(name, "", SCENARIO);
    edit(&script, handle);
    script
}

pub(super) fn edit(script: &Script, handle: &str) {
    fs::write(script.path("service/app.py"), service(handle)).unwrap();
}

fn sweep(script: &Script, arguments: &[&str]) -> Run {
    script.run_with(&[&["sweep", "s.toml", "--crash-points", "--jobs", "1"], arguments].concat())
}

fn read(script: &Script, path: &str) -> String {
    fs::read_to_string(script.path("service").join(path)).unwrap()
}

/// The folder of the run that the result names after `why:`.
fn example(run: &Run) -> &str {
    run.text.split(" show ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap()
}

#[test]
#[ignore = "slow"]
fn a_finding_has_its_lines_its_difference_and_a_page_in_which_source_stays_text() {
    let script = project("finding", ACKNOWLEDGES_FIRST);
    let steps =
        ["app: ACK took effect app.py:11 bus.sendall(", "> app: POST /invoices to api killed before this app.py:6"];
    sweep(&script, &CELLS)
        .assert_ends(1, &["LOST 1 of 44 inputs has no output", steps[0], steps[1], EARLY, "1 new finding"]);
    let callers = ["app.py:17 ack(head) # <b>early</b> called from here", "app.py:18 insist(body) called from here"];
    let difference = r#"! app: POST /invoices to api killed before this {"id":"o-"#;
    script.run_with(&["merge", "runs/crash-points", "--verbose"]).assert_ends(1, &[callers[0], callers[1], difference]);

    script.run_with(&["report", "runs/crash-points", "--sarif", "out.sarif"]).assert_ends(0, &["report.html"]);
    let page = read(&script, "runs/crash-points/report.html");
    assert_contains(&page, &["&lt;b&gt;early", EARLY]);
    let run = page.split_once("/report.html</code>").and_then(|(before, _)| before.rsplit('>').next()).unwrap();
    assert_contains(&read(&script, &format!("runs/crash-points/{run}/report.html")), &["The first difference"]);
    let sarif: Value = serde_json::from_str(&read(&script, "out.sarif")).unwrap();
    let place = &sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
    assert_eq!((&place["artifactLocation"]["uri"], &place["region"]["startLine"]), (&"app.py".into(), &11.into()));
}

#[test]
#[ignore = "slow"]
fn an_accepted_finding_passes_a_new_one_fails_and_a_fixed_one_is_listed() {
    let script = project("accepted", ACKNOWLEDGES_FIRST);
    sweep(&script, &CELLS).assert_ends(1, &[]);
    script
        .run_with(&["accept", "app/other", "--reason", "later"])
        .assert_ends(2, &["no new finding `app/other`", EARLY]);
    script.run_with(&["accept", EARLY, "--reason", "ticket 7"]).assert_ends(0, &["s.findings"]);
    sweep(&script, &CELLS).assert_ends(0, &["known: app/acknowledging-first", "ticket 7", "no new finding"]);
    script.run_with(&["merge", "runs/crash-points"]).assert_ends(0, &["1 known"]);

    // The accepted finding may remain in the cells that the stored table lacks.
    edit(&script, CORRECT);
    assert!(!sweep(&script, &["--failed"]).text.contains("fixed"));

    edit(&script, IGNORES_ERRORS);
    sweep(&script, &CELLS).assert_ends(1, &["name: app/ignored-send-errors/post-invoices-to-api", "1 new finding"]);
    edit(&script, CORRECT);
    sweep(&script, &["--failed"]).assert_ends(0, &["fixed: app/ignored-send-errors", "at 1 selected crash point"]);

    fs::write(script.path("service/s.findings"), read(&script, "s.findings").replace("ticket 7", " ")).unwrap();
    sweep(&script, &CELLS).assert_ends(2, &["s.findings", "has no reason"]);
}

#[test]
#[ignore = "slow"]
fn a_run_repeats_at_another_path_and_shows_its_stacks_at_any_time() {
    let script = project("moved", ACKNOWLEDGES_FIRST);
    let failed = sweep(&script, &["--step", "POST", "--failure", "stall-kill"]);
    let plan = script.path("service").join(example(&failed)).join("plan.toml");
    let here = script.path("service").canonicalize().unwrap().display().to_string();
    fs::write(&plan, fs::read_to_string(&plan).unwrap().replace(&here, "/home/runner/work/shop")).unwrap();
    script
        .run_with(&["replay", example(&failed)])
        .assert_ends(0, &["same fingerprint", "were in /home/runner/work/shop"]);

    let stacks = |at| script.run_with(&["show", example(&failed), "--at", at, "--stacks"]);
    stacks("6s").assert_ends(0, &["app.py:7 in post return b\" 200 \"", "app.py:18 in handle"]);
    stacks("1.9s").assert_ends(0, &["app.py:14 in frames"]);
    edit(&script, CORRECT);
    stacks("6s").assert_ends(2, &["the program has changed"]);
}

#[test]
#[ignore = "slow"]
fn a_mistake_that_only_one_kind_of_input_meets_has_its_own_row_and_one_finding() {
    let scenario = SCENARIO.replace(r#"rate = "1/s","#, r#"rate = "1/s", samples = "kinds.jsonl","#);
    let script = Script::new("kinds", "", &scenario);
    fs::write(script.path("service/kinds.jsonl"), "{\"type\":\"sale\"}\n".repeat(4) + "{\"type\":\"refund\"}\n")
        .unwrap();
    edit(&script, "if b'refund' in body: ack(head); insist(body)\n    else: insist(body); ack(head)");
    let texts = ["POST /invoices to api after ACK", EARLY, "1 new finding"];
    sweep(&script, &["--step", "POST", "--failure", "kill-before,sigterm"]).assert_ends(1, &texts);
}

#[test]
#[ignore = "slow"]
fn a_producer_sends_nothing_during_a_pause_of_the_inputs() {
    let script = project("pause", CORRECT);
    let inputs = |settings: &[&str]| {
        let run = script.run_with(&[&["run", "s.toml", "--set", "phases.chaos=30s"], settings].concat());
        run.assert_ends(0, &["PASS"]);
        assert!(!run.text.contains("did not reach its rate"), "{}", run.text);
        run.text.split(" inputs,").next().and_then(|it| it.rsplit('(').next()?.parse::<u32>().ok()).unwrap()
    };
    let paused = inputs(&["--set", "phases.inputs_pause=5s", "--set", "phases.inputs_resume=25s"]);
    assert!((19..=21).contains(&(inputs(&[]) - paused)));
}

#[test]
#[ignore = "slow"]
fn a_copy_of_the_project_reuses_its_cells() {
    let script = project("copied", CORRECT);
    sweep(&script, &CELLS).assert_ends(0, &[]);
    let copy = project("copy", CORRECT);
    fs::rename(script.path("service/runs"), copy.path("service/runs")).unwrap();
    sweep(&copy, &CELLS).assert_ends(0, &["reused: 2 crash points"]);
}
