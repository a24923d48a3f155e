//! Tests the loops of spins.c, whose state never repeats.

use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;

use tracer::{Error, Loop, Options, Output, Program, Spin};

use crate::harness::{Run, Stepping, compile, exclusive, options};

/// Longer than the first wait that a loop gets, and than that of `long_wait`.
const LIMIT: Duration = Duration::from_millis(350);

fn start(function: &str, loops: Option<&[Loop]>, spin_limit: Duration) -> Run {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    let (guard, dir) = (exclusive(), tempfile::tempdir().unwrap());
    let executable = PATH.get_or_init(|| compile("spins")).to_str().unwrap();
    let loops = loops.map(<[Loop]>::to_vec);
    let options = Options { spin_limit, loops, ..options(&[executable, function], dir.path()) };
    Run::of(Program::start(&options).unwrap(), dir, guard)
}

fn spin_of(function: &str, loops: &[Loop]) -> Spin {
    match start(function, Some(loops), LIMIT).until(100) {
        Err(Error::Spins(spin)) => spin,
        other => panic!("{function}: {other:?}"),
    }
}

/// The output, and the times of the steps.
fn finish(function: &str, found: Loop) -> (String, Vec<u64>) {
    let mut run = start(function, Some(&[found]), Duration::from_secs(20));
    let printed = run.finish();
    assert_eq!(run.outputs, []);
    (printed, run.times)
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn two_attempts_find_the_same_loop_and_with_it_a_run_repeats() {
    for function in ["counter", "spin_lock", "polled_file", "timer"] {
        let [first, second] = [(); 2].map(|()| spin_of(function, &[]).remedy.expect(function));
        assert_eq!(first, second, "{function}");
        assert_eq!(finish(function, first), finish(function, first), "{function}");
    }
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn a_restored_program_keeps_its_loops() {
    let found = spin_of("counter", &[]).remedy.unwrap();
    let mut run = start("counter", Some(&[found]), LIMIT);
    assert_eq!(run.program.save_and_restore(&tempfile::tempfile().unwrap()).unwrap(), None);
    run.stepping = Stepping::Restored;
    let printed = run.finish();
    drop(run);
    assert_eq!(printed, finish("counter", found).0);
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn a_long_wait_needs_a_third_attempt_and_an_endless_one_then_has_no_remedy() {
    let short = spin_of("long_wait", &[]).remedy.unwrap();
    let long = spin_of("long_wait", &[short]).remedy.unwrap();
    assert_eq!(long, Loop { longest_wait: LIMIT, ..short });
    assert_eq!(finish("long_wait", long), finish("long_wait", long));
    let endless = spin_of("endless", &[long]);
    assert_eq!((endless.remedy, endless.stack[0].as_str()), (None, "count_while_waiting"));
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn a_computation_that_was_taken_for_a_spin_ends_after_the_longest_wait_and_repeats() {
    let spin = start("computation", Some(&[]), Duration::from_millis(10)).until(100);
    let Err(Error::Spins(Spin { remedy: Some(found), .. })) = spin else { panic!("{spin:?}") };
    let first = finish("computation", found);
    assert!((250_000..253_000).contains(&first.0.parse::<u32>().unwrap()), "{}", first.0);
    assert_eq!(first, finish("computation", found));
}

#[test]
#[ignore = "slow"]
fn a_computation_within_the_limit_takes_no_time() {
    let mut run = start("computation", None, Duration::from_secs(20));
    assert!(run.finish().parse::<u32>().unwrap() < 5);
    assert_eq!(run.outputs, []);
}

#[test]
#[ignore = "slow"]
fn a_loop_that_cannot_be_counted_yields_and_is_reported_with_its_stack() {
    let mut run = start("counter", None, LIMIT);
    run.finish();
    let [Output::NotRepeatable(stack)] = &run.outputs[..] else { panic!("{:?}", run.outputs) };
    assert_eq!(stack[0], "count_while_waiting");
}
