//! Checks the flows that end at a stub.

use super::script::{PRODUCER, Run, run};

/// Runs a program that writes the order `o:7` and charges it, with these keys in the stub's route.
fn charge(name: &str, route: &str) -> Run {
    let script = r"./client produce o:7
        printf 'POST /charge/o%%3A7/card?x=1 HTTP/1.1\r\nConnection: close\r\n\r\n' | ./client send pay 80";
    let stub = format!("[[stub]]\nname = 'pay'\nroutes = [{{ {route}, fact = 'charged' }}]");
    let flow = "[expect]\nflows = [{ from = 'orders', to = 'fact(charged)', by = 'key' }]";
    run(name, script, &format!("{PRODUCER}{stub}\n{flow}"))
}

#[test]
#[ignore = "slow"]
fn a_flow_takes_its_id_from_a_segment_of_the_path() {
    let run = charge("path-id", "path = '/charge/{id}/*'");
    run.assert_ends(0, &["1 input, 1 output"]);
    assert_eq!(run.facts(), ["charged o:7"]);
    assert!(!run.text.contains("responded with status"), "{}", run.text);
}

#[test]
#[ignore = "slow"]
fn a_flow_that_compares_whole_paths_suggests_the_placeholder() {
    charge("whole-path", "path = '/charge/*'").assert_ends(1, &["Mark the id in the stub's route"]);
}

#[test]
fn a_placeholder_that_is_not_one_whole_segment_is_an_error() {
    for path in ["/charge/o-{id}", "/{id}/{id}", "/charge/{order}"] {
        charge("bad-path-id", &format!("path = '{path}'")).assert_ends(2, &["one whole segment may be `{id}`"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_request_is_no_output_unless_its_route_says_so() {
    let route = "path = '/charge/{id}/card', status = 503";
    let warning = "warning: pay responded with status 503 to 1 of the requests";
    charge("refused", route).assert_ends(1, &[warning, "pay refused its request with status 503"]);
    charge("refused-accepted", &format!("{route}, accepted = true")).assert_ends(0, &["1 input, 1 output"]);
}

#[test]
#[ignore = "slow"]
fn a_flow_matches_a_mail_by_a_header_and_starttls_gets_a_warning() {
    let script = r"./client produce o-7
        printf '%s\r\n' 'EHLO app' STARTTLS 'MAIL FROM:<shop@example.com>' 'RCPT TO:<a@example.com>' DATA \
            'X-Order-Id: o-7' '' Thanks . QUIT | ./client send mail 25";
    let stub = "[[stub]]\nname = 'mail'\npreset = 'smtp'\nfact = 'mailed'\nlatency = '20ms'";
    let flow = "[expect]\nflows = [{ from = 'fact(ordered)', to = 'fact(mailed)', by = 'headers.x-order-id' }]";
    let scenario = format!("{PRODUCER}facts = {{ ordered = 'ordered (.+)' }}\n{stub}\n{flow}");
    let run = run("smtp", &format!("echo ordered o-7; {script}"), &scenario);
    run.assert_ends(0, &["1 input, 1 output", "mail refused TLS to app-0", "Switch off STARTTLS"]);
}

#[test]
#[ignore = "slow"]
fn a_stub_keeps_localhost_at_a_further_port_of_the_brokers() {
    let script = r"printf 'GET /api HTTP/1.1\r\nConnection: close\r\n\r\n' | ./client send localhost 15672; sleep 99";
    let scenario = "[cluster]\nsystem = 'rabbitmq'\nbrokers = 1\n[phases]\nwarmup = '2s'\nchaos = '1s'\nsettle = '2s'\n\
                    [[service]]\nname = 'app'\ncommand = ['sh', 'app.sh']\n[[stub]]\nname = 'api'\nport = 15672";
    assert_eq!(run("stub-at-management-port", script, scenario).facts(), ["api /api"]);
}
