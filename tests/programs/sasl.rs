//! Runs programs that log in to Kafka with SASL, or fail to. tests/external/sasl does so with real clients.

use trace::EventKind;

use super::script::{PRODUCER, Run, run};
use crate::support::{assert_contains, resolve_text};

const USER: &str = "[[user]]\nname = 'A'\npassword = 'hunter2'";

/// Shell functions that print frames. `token` prints a raw one, in which a header would have its key and correlation id.
const FRAMES: &str = r"
versions() { printf '\0\0\0\12\0\22\0\0\0\0\0\1\0\0'; }
handshake() { printf '\0\0\0\21\0\21\0\0\0\0\0\2\0\0\0\5PLAIN'; }
token() { printf '\0\0\0\12\0A\0%s' $1; }
metadata() { printf '\0\0\0\16\0\3\0\1\0\0\0\3\0\0\0\0\0\0'; }
send() { ./client send broker-1 9092 2>/dev/null | grep -ac broker-1; }
sleep 2
";

/// Runs commands, each of which prints 1 if it gets metadata and otherwise 0.
fn run_commands(name: &str, commands: &str, user: &str) -> Run {
    run(name, &format!("{FRAMES}{commands}\nsleep 100"), &format!("{PRODUCER}{user}"))
}

#[test]
#[ignore = "slow"]
fn a_program_is_served_only_after_a_login_and_no_event_has_a_part_of_its_password() {
    let commands = "metadata | send
        (handshake; token hunter3; metadata) | send
        (versions; handshake; token hunter2; metadata) | send";
    let run = run_commands("sasl-raw", commands, USER);
    assert_eq!(run.lines(), ["0", "0", "1"], "{}", run.text);
    for line in ["the client sent Metadata before a SASL login", "SASL PLAIN failed: wrong password for the user `A`"] {
        assert_eq!(run.text.matches(line).count(), 1, "{}", run.text);
    }
    let ids = run.collect(|event| match &event.kind {
        EventKind::FrameSent(frame) if event.node.as_str() == "app-0" => Some(frame.correlation.to_string()),
        _ => None,
    });
    assert_eq!(ids.concat(), "32031203");
    assert!(!format!("{:?}{}", run.events, run.text).contains("hunter"));
}

#[test]
#[ignore = "slow"]
fn a_login_at_a_cluster_without_users_is_refused_with_the_remedy() {
    let run = run_commands("sasl-no-user", "handshake | send; token hunter2 | send", "");
    assert_contains(
        &run.text,
        &["this cluster has no user; add one with [[user]]", "if it uses SASL, add a user with [[user]]"],
    );
}

#[test]
fn a_mechanism_that_is_not_served_or_has_no_user_gets_a_warning() {
    let warning = |mechanisms: &str, user: &str| {
        let cluster = format!("[cluster]\nconfig = {{ sasl.enabled.mechanisms = '{mechanisms}' }}");
        let text =
            format!("schema = 1\nname = 's'\nintent = 'A test.'{}{user}", PRODUCER.replace("[cluster]", &cluster));
        let plan = resolve_text(&text, &[], 1);
        scenario::warnings(&plan)
            .into_iter()
            .map(|it| it.message)
            .find(|it| it.contains("mechanism"))
            .unwrap_or_default()
    };
    assert_eq!(warning("PLAIN, SCRAM-SHA-512", USER), "");
    assert_eq!(warning("PLAIN,OAUTHBEARER", USER), "the SASL mechanism `OAUTHBEARER` is not served");
    assert_eq!(warning("PLAIN", ""), "`sasl.enabled.mechanisms` has no effect without users");
}
