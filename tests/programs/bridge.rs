//! A program's connections, output, environment and files, and the messages about programs that cannot run.

use std::fs;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use trace::EventKind;

use super::script::{PRODUCER, Script, client, run};
use crate::support::odradek;

const STUB: &str = r#"
[[stub]]
name = "pay"
port = 8080
routes = [{ method = "POST", path = "/charge/*", status = 201, body = "done", latency = "1s", fact = "charged" }]
"#;

#[test]
#[ignore = "slow"]
fn a_producer_that_exits_with_status_0_has_finished_and_its_run_repeats() {
    let script = Script::new("finished", "./client produce a b c; od -N8 -x /dev/urandom; pwd; ls -A", PRODUCER);
    let first = script.run();
    first.assert_ends(0, &["PASS: 3 acknowledged records"]);
    assert_eq!(first.processes().len(), 2, "{:?}", first.processes());
    assert_eq!(first.lines()[2..], [".", ".tmp", "app.sh", "client", "s.toml"]);
    assert!(first.events == script.run().events);
}

#[test]
#[ignore = "slow"]
fn lines_become_plain_text_and_facts() {
    let script = r"./client produce a; printf 'paid 1\r\n\033[32mpaid\033[0m 2\n\377\n'; printf '%03000d paid 3\n' 0 >&2; printf 'paid 4'";
    let run = run("lines", script, &format!("{PRODUCER}facts = {{ paid = 'paid (\\d)$' }}"));
    assert_eq!(run.lines(), ["paid 1", "paid 2", "\u{fffd}", &("0".repeat(2000) + "…"), "paid 4"]);
    assert_eq!(run.facts(), ["paid 1", "paid 2", "paid 3", "paid 4"]);
}

#[test]
#[ignore = "slow"]
fn a_program_gets_its_env_and_changes_only_copies_of_its_files() {
    let text =
        "./client produce a; echo $B $TZ ${SECRET-unset} $TMPDIR; echo more >> app.sh.db; cat app.sh.db $UP; : >> $1";
    let scenario = PRODUCER.replace("\"app.sh\"", "\"app.sh\", \"../service/s.toml\"");
    let script = Script::new("env", text, &(scenario + "env = { B = '{node}@{bootstrap}', UP = '../up' }"));
    fs::write(script.path("service/app.sh.db"), "old\n").unwrap();
    fs::write(script.path("up"), "up\n").unwrap();
    let run = script.finish(script.command().env("SECRET", "1").output().unwrap());
    assert_eq!(run.lines(), ["app-0@broker-1:9092 UTC unset ./.tmp", "old", "more", "up"]);
    assert_eq!(fs::read_to_string(script.path("service/app.sh.db")).unwrap(), "old\n");
    assert_eq!(run.warnings(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn other_addresses_and_protocols_cost_the_connection_and_are_named_once() {
    let script = r"for i in 1 2; do ./client ping db 5432; done; ./client ping broker-1 9094
        printf '\026\003\001\002' | ./client send broker-1 9092
        printf 'GET / HTTP/1.1\r\n\r\n' | ./client send localhost 9092
        ./client produce a";
    let run = run("garbage", script, PRODUCER);
    run.assert_ends(0, &["was refused a connection to db:5432"]);
    assert_eq!(run.lines()[..3], ["Connection refused"; 3]);
    assert_eq!(run.lines()[3..], ["Connection reset by peer"; 2]);
    let bad = |bytes: &str| format!("bad-protocol: {bytes}:9092, which expects Kafka's protocol");
    let with_tls = bad("TLS to broker-1") + " in plain text unless it has `tls = true`";
    let refused = |address: &str| format!("address-refused: {address}");
    assert_eq!(run.warnings(), [refused("db:5432"), refused("broker-1:9094"), with_tls, bad("HTTP to localhost")]);
}

#[test]
#[ignore = "slow"]
fn a_stub_responds_by_its_routes_and_each_request_is_a_fact() {
    let script = r"./client produce a
        printf 'POST /charge/1 HTTP/1.1\r\nContent-Length: 2\r\n\r\nhiPOST /charge/2 HTTP/1.1\r\n\r\nGET /x HTTP/1.1\r\n\r\nx y z\r\n' > requests
        start=$(date +%s%N); ./client send localhost 8080 < requests | grep -o 'HTTP/1.1 [0-9]*'
        echo $(( ($(date +%s%N) - start) / 1000000000 ))s";
    let run = run("stub", script, &format!("{PRODUCER}{STUB}"));
    assert_eq!(run.lines(), ["HTTP/1.1 201", "HTTP/1.1 201", "HTTP/1.1 404", "HTTP/1.1 400", "2s"]);
    assert_eq!(run.facts(), ["charged hi", "charged /charge/2"]);
    assert_eq!(run.warnings(), ["unknown-route: GET /x", "bad-request: app-0"]);
}

#[test]
#[ignore = "slow"]
fn a_write_waits_while_its_peer_does_not_read_and_loses_nothing() {
    let script = r"./client produce a; sleep 4
        { printf 'POST /charge/1 HTTP/1.1\r\nContent-Length: 6000000\r\n\r\n'; head -c 6000000 /dev/zero | tr '\0' x; echo written >&2; } |
        ./client send pay 8080 | head -1";
    let fault = "[[fault]]\nat = '0s'\nkind = 'pause'\nnode = 'pay'\nfor = '7s'";
    let run = run("pressure", script, &format!("{PRODUCER}{STUB}{fault}"));
    let times = run
        .collect(|it| matches!(it.kind, EventKind::ProgramPrinted { .. }).then(|| (it.at / 1_000_000_000).to_string()));
    assert_eq!(
        (run.lines(), times),
        (vec!["written".into(), "HTTP/1.1 201 Created".into()], vec!["10".into(), "11".into()])
    );
    assert!(run.facts() == [format!("charged {}", "x".repeat(6_000_000))]);
}

#[test]
#[ignore = "slow"]
fn a_program_that_cannot_be_started_is_bad_input() {
    let with_command = |command: &str| PRODUCER.replace("\"sh\", \"app.sh\"", command);
    run("missing", "", &with_command("'no-such-program'"))
        .assert_ends(2, &["`no-such-program` was not found", "help: install it"]);
    run("plain", "", &with_command("'./app.sh'")).assert_ends(2, &["cannot be executed", "chmod +x"]);
    let crlf = Script::new("crlf", "#!/bin/sh\r\n", &with_command("'./app.sh'"));
    std::fs::set_permissions(crlf.path("service/app.sh"), std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    crlf.run().assert_ends(2, &["cannot be executed", "not CRLF"]);
    run("no-dir", "", &format!("{PRODUCER}dir = 'gone'")).assert_ends(2, &["gone", "`dir`"]);
}

#[test]
#[ignore = "slow"]
fn a_machine_that_forbids_ptrace_gets_advice() {
    let script = Script::new("forbidden", "", PRODUCER);
    let inner = script.command();
    let mut command = Command::new(client());
    command.arg("forbid").arg(inner.get_program()).args(inner.get_args()).current_dir(script.path("service"));
    let output = command.env("TMPDIR", script.path("tmp")).output().unwrap();
    script.finish(output).assert_ends(2, &["this machine forbids ptrace", "SYS_PTRACE", "odradek serve"]);
}

#[test]
#[ignore = "slow"]
fn a_program_that_spins_or_blocks_is_an_error() {
    let run = |name, text| {
        let script = Script::new(name, text, PRODUCER);
        script.finish(script.command().env("ODRADEK_SPIN_SECONDS", "0.4").output().unwrap())
    };
    run("spins", "echo waiting; ./client spin")
        .assert_ends(3, &["ERROR: app-0: the program used 0.4 s of CPU time", "Its thread was in main", "\"waiting\""]);
    run("blocks", "./client block").assert_ends(3, &["ERROR: app-0: the program waits in the system call"]);
}

#[test]
#[ignore = "slow"]
fn a_run_that_a_program_ends_early_counts_no_record_as_lost() {
    let script = Script::new("early", "./client produce a; exit 1", PRODUCER);
    script.run().assert_ends(1, &["is in a crash loop"]);
    let record: serde_json::Value =
        serde_json::from_slice(&fs::read(script.path("service/runs/s/1/verdict.json")).unwrap()).unwrap();
    assert_eq!([&record["records"]["acked"], &record["records"]["lost"]], [5, 0]);
}

#[test]
#[ignore = "slow"]
fn a_program_that_never_reaches_a_broker_proves_nothing() {
    let run = run("never", "while :; do ./client ping kafka 9092; sleep 5; done", PRODUCER);
    run.assert_ends(
        1,
        &["FAIL: the run proved nothing: app never sent a request", "refused at kafka:9092", "{bootstrap}"],
    );
}

#[test]
fn a_plan_with_a_program_is_refused_on_real_sockets_and_beside_a_rust_service() {
    let script = Script::new("refused", "", PRODUCER);
    let plan = String::from_utf8(odradek(&script.path("service"), &["plan", "s.toml", "--toml"]).stdout).unwrap();
    let plan = scenario::parse_plan("plan.toml", &plan).unwrap();
    let error = sim::run(&plan, sim::RunRequest { world: sim::World::real(script.path("tmp")), ..Default::default() })
        .unwrap_err();
    assert!(error.to_string().contains("runs only in simulated time"), "{error}");
    let mut services = harness::services::user::UserServices::default();
    services.services.insert("other".into(), std::sync::Arc::new(|_| Box::pin(async {})));
    let error = sim::run(&plan, sim::RunRequest { user_services: services, ..Default::default() }).unwrap_err();
    assert!(error.to_string().contains("one run cannot have both"), "{error}");
}

#[test]
#[ignore = "slow"]
fn a_signal_to_odradek_ends_the_program_and_leaves_no_temporary_folder() {
    let script = Script::new("orphan", "./client spin & wait", PRODUCER);
    let processes = || {
        let folders =
            fs::read_dir("/proc").unwrap().filter_map(|entry| fs::read_link(entry.ok()?.path().join("cwd")).ok());
        folders.filter(|folder| folder.starts_with(script.path("tmp").canonicalize().unwrap())).count()
    };
    let wait_for = |count| {
        let deadline = Instant::now() + Duration::from_secs(30);
        while processes() != count {
            assert!(Instant::now() < deadline, "{} processes, not {count}", processes());
            std::thread::sleep(Duration::from_millis(20));
        }
    };
    // A minus selects the process group, as Ctrl-C does.
    for (name, signal) in [("run", "-INT -"), ("run", "-KILL "), ("sweep", "-TERM "), ("sweep", "-TERM -")] {
        let mut command = crate::support::command(&script.path("service"), &[name, "s.toml"]);
        command.args(if name == "sweep" { &["--variant", "written", "--seeds", "1"][..] } else { &[] });
        command.env("TMPDIR", script.path("tmp")).env("ODRADEK_SPIN_SECONDS", "60").process_group(0);
        let child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        wait_for(2);
        assert!(Command::new("sh").args(["-c", &format!("kill {signal}{}", child.id())]).status().unwrap().success());
        // The worker removes the folders, and may outlive both the command and the program. Its exit closes the pipe.
        child.wait_with_output().unwrap();
        wait_for(0);
        assert_eq!(fs::read_dir(script.path("tmp")).unwrap().count(), 0, "{name} {signal}");
    }
}
