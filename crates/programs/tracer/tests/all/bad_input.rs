//! Tests programs that cannot be started or simulated.

use tracer::{Error, Output, Program};

use crate::harness::{Run, exclusive, options};

fn start_error(name: &str) -> String {
    let (_exclusive, dir) = (exclusive(), tempfile::tempdir().unwrap());
    std::fs::write(dir.path().join("notes.txt"), "text").unwrap();
    Program::start(&options(&[name], dir.path())).err().expect("the program does not start").to_string()
}

#[test]
#[ignore = "slow"]
fn a_missing_program_is_named() {
    assert_eq!(start_error("no-such-program"), "the program `no-such-program` was not found");
    assert_eq!(start_error("./missing"), "the program `./missing` was not found");
}

#[test]
#[ignore = "slow"]
fn a_file_that_cannot_be_executed_gets_the_systems_reason() {
    assert!(start_error("./notes.txt").starts_with("the program `./notes.txt` cannot be executed: Permission denied"));
}

#[test]
#[ignore = "slow"]
fn a_loop_without_a_call_is_ended() {
    assert!(matches!(Run::start("spin", 1).until(1), Err(Error::Spins(_))));
}

#[test]
#[ignore = "slow"]
fn a_call_that_blocks_in_the_kernel_is_ended() {
    assert!(matches!(Run::start("lock_twice", 1).until(1), Err(Error::Blocked(_))));
}

#[test]
#[ignore = "slow"]
fn unknown_calls_and_unreachable_addresses_are_reported_once() {
    let mut run = Run::start("unsupported", 1);
    run.finish();
    let unreachable = |address: &str| Output::Unreachable(address.to_owned());
    let expected = [
        Output::UnknownCall("msgget".into()),
        unreachable("/nonexistent/db.sock (Unix socket)"),
        unreachable("localhost:8125 (UDP)"),
    ];
    assert_eq!(run.outputs, expected);
}
