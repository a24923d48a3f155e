//! `depends_on`, `health` and jobs, and the addresses that compose files need.

use super::script::run;

const SERVICES: &str = r#"
phases = { warmup = "8s", chaos = "2s", settle = "2s" }
expect.never = ["events(fact) > 1"]
service = [
    { name = "app", command = ["sh", "-c", "echo app; sleep 99"], depends_on = ["api"], facts.ran = '(app)' },
    { name = "api", command = ["sh", "-c", "sleep 2; touch up; sleep 99"], health = ["cat", "up"], depends_on = ["migrate"] },
    { name = "migrate", command = ["sh", "app.sh"], job = true },
]"#;

#[test]
#[ignore = "slow"]
fn a_program_starts_after_a_job_has_finished_and_a_health_check_has_succeeded() {
    let run = run("start-order", "sleep 3; echo migrated", SERVICES);
    run.assert_ends(0, &["PASS"]);
    let second = |event: &trace::Event| {
        matches!(event.kind, trace::EventKind::Did { .. }).then(|| (event.at / 1_000_000_000).to_string())
    };
    assert_eq!([run.lines(), run.collect(second)].concat(), ["migrated", "app", "5"]);
}

#[test]
#[ignore = "slow"]
fn a_dependency_that_is_never_ready_fails_the_run_with_its_reason() {
    run("start-order-job", "sleep 99", SERVICES)
        .assert_ends(1, &["migrate-0 is not ready", "has not exited with status 0"]);
    run("start-order-health", "", &SERVICES.replace("touch up", ":"))
        .assert_ends(1, &["api-0 is not ready", "No such file"]);
}

#[test]
fn an_order_that_cannot_be_kept_is_refused() {
    let cases = [
        ("job = true", "depends_on = ['app']", "would wait for itself"),
        ("job = true", "depends_on = ['brokers']", "is no program or server"),
        ("facts.ran", "health = ['true'], facts.ran", "nothing waits for the `health` of `app`"),
    ];
    for (old, new, error) in cases {
        run("start-order-refused", "", &SERVICES.replace(old, new)).assert_ends(2, &[error]);
    }
}

#[test]
#[ignore = "slow"]
fn a_shared_host_name_is_routed_by_port_and_a_port_that_nobody_uses_gets_a_warning() {
    let scenario = r#"
        phases = { warmup = "1s", chaos = "1s", settle = "1s" }
        expect.never = ["events(fact) > 2"]
        stub = [{ name = "a", aliases = ["host.docker.internal:81"] }, { name = "b", aliases = ["host.docker.internal:82"] }]
        service = [{ name = "app", command = ["bash", "app.sh"], port = 9000 }]"#;
    let script = r"for port in 82 81; do printf 'GET /%s HTTP/1.1\r\n\r\n' $port >/dev/tcp/host.docker.internal/$port; sleep 1; done; sleep 99";
    let run = run("shared-host", script, scenario);
    run.assert_ends(0, &["PASS"]);
    assert_eq!([run.facts(), run.warnings()].concat(), ["b /82", "a /81", "unused-port: 9000"]);
}
