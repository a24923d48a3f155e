//! Connects a program to a machine that does not respond.

use super::script::run;

#[test]
fn a_connect_without_a_timeout_fails_after_127_seconds_or_succeeds_at_a_later_syn() {
    let script = "sleep 2; began=$(date +%s%N); ./client send api 80 </dev/null >/dev/null 2>&1
        echo $((($(date +%s%N) - began) / 1000000000))";
    for (outage, seconds) in [("140s", "127"), ("20s", "31")] {
        let scenario = format!(
            "producer = [{{ name = 'app', command = ['sh', 'app.sh'] }}]
             stub = [{{ name = 'api', port = 80, routes = [{{ path = '/' }}] }}]
             phases = {{ warmup = '1s', chaos = '150s', settle = '4s' }}
             fault = [{{ at = '0s', kind = 'isolate', node = 'api', for = '{outage}' }}]"
        );
        let run = run("connect-timeout", script, &scenario);
        assert_eq!(run.lines(), [seconds], "{}", run.text);
    }
}
