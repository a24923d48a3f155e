//! Checks that the output of a run shows asterisks for its passwords.

use std::fs;

use super::script::Script;
use crate::support::{assert_exit, odradek};

#[test]
#[ignore = "slow"]
fn a_password_is_in_no_output_of_a_run() {
    let scenario = "[cluster]\nsystem = 'rabbitmq'\nbrokers = 1\n[phases]\nwarmup = '2s'\nchaos = '1s'\nsettle = '2s'\n\
        [[user]]\nname = 'app'\npassword = 'to-be-replaced'\n[[user]]\nname = 'other'\npassword = 'hunter/2 two'\n\
        [[user]]\nname = 'short'\npassword = 'hunt'\n\
        [[service]]\nname = 'app'\ncommand = ['sh', 'app.sh']\n\
        env = { URL = '{url}', GIVEN = '{password:app}', WRITTEN = 'hunter/2 two', PASSWORD = 'hunt', LINK = 'a://b:hunt@c' }";
    let script = Script::new("passwords", "echo $URL $GIVEN $WRITTEN; sleep 99", scenario);
    let run = script.finish(script.command().args(["--set", "user.app.password=hunter@1"]).output().unwrap());
    assert_eq!(run.lines(), ["amqp://app:**********@broker-1:5672/%2F ******** ************"], "{}", run.text);
    let folder = script.path("service/runs/s/1");
    assert!(odradek(&folder, &["report", "."]).status.success());
    let header =
        trace::TraceReader::new(fs::File::open(folder.join("trace.jsonl.zst")).unwrap()).unwrap().header().clone();
    assert!(scenario::parse_plan("plan.toml", &header.plan).is_ok());
    assert!(!run.text.contains("hunt") && !header.plan.contains("hunt"), "{}{}", run.text, header.plan);
    for file in fs::read_dir(&folder).unwrap().map(Result::unwrap) {
        let has_password = String::from_utf8_lossy(&fs::read(file.path()).unwrap()).contains("hunt");
        assert!(!has_password, "{file:?}");
    }
    assert_exit(&folder, &["replay", ".", "--set", "user.app.password=hunter@1"], 0);
}

#[test]
fn an_error_loop_and_the_summary_of_a_plan_hide_the_password() {
    let scenario = "[cluster]\nbrokers = 1\ncontrollers = 'combined'\n[[user]]\nname = 'app'\npassword = 'hunter-2'\n\
                    [[service]]\nname = 'app'\ncommand = ['sh', 'app.sh', '{password:app}']";
    let script = Script::new("password-loop", "while :; do echo \"ConnectionError: $1\" >&2; done", scenario);
    let run = script.run();
    run.assert_ends(1, &["ConnectionError: ********"]);
    let summary = String::from_utf8(odradek(&script.path("service"), &["plan", "s.toml"]).stdout).unwrap();
    assert!(
        summary.contains("app.sh") && !format!("{summary}{}{:?}", run.text, run.events).contains("hunter"),
        "{summary}"
    );
}

#[test]
#[ignore = "slow"]
fn a_flow_without_outputs_names_the_refused_login_of_its_service() {
    let scenario = "[cluster]\nsystem = 'activemq'\nbrokers = 1\n[phases]\nwarmup = '2s'\nchaos = '1s'\nsettle = '4s'\n\
                    [[user]]\nname = 'app'\npassword = 'hunter-2'\n[[queue]]\nname = 'in'\n[[queue]]\nname = 'out'\n\
                    [[producer]]\nname = 'shop'\nqueue = 'in'\nrate = '2/s'\nfields = { id = '{n}' }\n\
                    [[consumer]]\nname = 'app'\nqueues = ['in']\ncommand = ['sh', 'app.sh']\n\
                    [expect]\nflows = [{ from = 'in', to = 'out', by = 'id' }]";
    let script = r"printf 'CONNECT\nlogin:app\npasscode:wrong\n\n\0' | ./client send localhost 61613; sleep 99";
    let run = Script::new("refused-login", script, scenario).run();
    run.assert_ends(1, &["a broker refused a request of app-0: "]);
    assert!(!run.text.contains("only slow"), "{}", run.text);
}

#[test]
#[ignore = "slow"]
fn the_secrets_of_servers_variables_and_headers_are_in_no_result_and_the_run_can_be_replayed() {
    let scenario = "phases = { warmup = '2s', chaos = '1s', settle = '2s' }
        stub = [{ name = 'api', routes = [{ status = 401, body = 'bad hunter-header' }] }]
        expect.flows = [{ from = 'fact(got)', to = 'fact(api)', by = 'value' }]
        [[caller]]
        name = 'web'\nurl = '{url:api}/?token=hunter-query'\nrate = '1/s'
        headers = { Authorization = 'Bearer hunter-header' }\nfields = { login = { password = 'hunter-field' } }
        [[service]]
        name = 'app'\ncommand = ['sh', 'app.sh', '--api-key', 'hunter-option']\nfacts = { got = 'got (.+)' }
        env = { PAYMENT_KEY = 'hunter-variable', DATABASE = 'postgresql://app:hunter-url@db/app' }
        [[server]]
        name = 'db'\ncommand = ['sh', '-c', 'echo ready $DB_PASS; exec sleep 999']\nport = 1\nready = 'ready h'
        env = { DB_PASS = 'hunter-server' }\nchecks = { none = ['echo', 'hunter-server'] }";
    let script = "echo got $PAYMENT_KEY $2 $DATABASE; echo redis://:hunter-undeclared@cache; sleep 999";
    let script = Script::new("secrets", script, scenario);
    let run = script.run();
    run.assert_ends(1, &["fact(got) to fact(api)", "***************"]);
    assert!(!format!("{}{:?}", run.text, run.events).contains("hunter"), "{}", run.text);
    let folder = script.path("service/runs/s/1");
    assert!(odradek(&folder, &["report", "."]).status.success());
    for file in fs::read_dir(&folder).unwrap().map(Result::unwrap) {
        let has_secret = String::from_utf8_lossy(&fs::read(file.path()).unwrap()).contains("hunter");
        assert!(!has_secret, "{file:?}");
    }
    assert_exit(&folder, &["replay", "."], 0);
}
