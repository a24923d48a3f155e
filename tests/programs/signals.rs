//! Sends SIGTERM to programs that a shell has started.

use super::script::{PRODUCER, run};

#[test]
fn a_shell_that_keeps_sigterm_from_a_childs_handler_gets_a_warning() {
    let service = "sh -c 'trap exit TERM; while sleep 1; do :; done'";
    let cases = [
        (format!("{service}; true"), &["sigterm-not-forwarded: sh"][..]),
        (format!("exec {service}"), &[]),
        ("sleep 100; true".to_owned(), &[]),
    ];
    for (script, warnings) in cases {
        let run = run("sigterm-shell", &format!("sleep 2; ./client produce a; {script}"), PRODUCER);
        assert_eq!(run.warnings(), warnings, "{script}");
    }
}
