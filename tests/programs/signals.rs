//! Sends SIGTERM to programs that a shell has started.

use super::script::{PRODUCER, run};

#[test]
#[ignore = "slow"]
fn a_shell_that_keeps_sigterm_from_a_childs_handler_gets_a_warning() {
    let service = "sh -c 'trap exit TERM; while sleep 1; do :; done'";
    let cases =
        [(format!("{service}; true"), true), (format!("exec {service}"), false), ("sleep 100; true".to_owned(), false)];
    for (script, warns) in cases {
        let run = run("sigterm-shell", &format!("sleep 2; ./client produce a; {script}"), PRODUCER);
        assert_eq!(run.warnings().concat().starts_with("sigterm-not-forwarded: "), warns, "{script}");
    }
}
