//! Runs each function of calls.c both natively and traced, and compares the output and the exit.

use std::os::unix::net::{UnixDatagram, UnixListener};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use tracer::Program;

use crate::comparison::{STARTS, assert_same_as_native, trace};
use crate::harness::{Run, compile, exclusive, options};

fn executable() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile("calls").canonicalize().unwrap())
}

/// The functions that reach a state which no checkpoint can hold.
const REFUSED: &[&str] =
    &["first_thread_exits", "signal_timers", "signal_descriptor", "change_times", "spin_on_flag", "unix_sockets"];

macro_rules! same_as_native {
    ($($(#[$attribute:meta])* $function:ident: $test:ident,)*) => {$(
        #[test]
        $(#[$attribute])*
        fn $test() {
            let refusals = assert_same_as_native(executable, stringify!($function), &STARTS);
            assert_eq!(!refusals.is_empty(), REFUSED.contains(&stringify!($function)), "{refusals:?}");
        }
    )*};
}

same_as_native! {
    child: a_child_writes_more_than_a_pipe_holds_and_its_status_reaches_the_parent,
    first_thread_exits: a_process_continues_after_its_first_thread_has_exited,
    crash: a_fatal_signal_ends_all_threads,
    interruptions: a_signal_interrupts_a_call_unless_it_is_blocked_or_restarts_it,
    timer_descriptor: an_expired_timer_descriptor_is_readable_once,
    signal_timers: an_expired_timer_sends_its_signal_with_its_value,
    signal_descriptor: a_signal_descriptor_reads_the_signals_of_the_process_that_has_inherited_it,
    shared_memory: a_removed_segment_stays_shared_until_it_is_last_detached,
    shared_semaphore: a_semaphore_wakes_a_process_that_has_it_at_another_address,
    groups: a_signal_for_a_group_spares_other_processes,
    locks: a_process_gets_a_file_lock_when_another_releases_it,
    unix_sockets: processes_connect_over_the_unix_sockets_that_they_have_bound,
    loopback: a_program_connects_to_its_own_listener_without_the_caller,
    wait_all: a_read_with_msg_waitall_waits_for_later_bytes_until_the_end_or_a_timeout,
    tcp_timeouts: the_options_of_keepalive_and_the_user_timeout_keep_valid_values_and_refuse_others,
    interfaces: the_network_interfaces_include_the_loopback,
    proc_files: a_process_finds_its_files_in_proc_under_its_id,
    limits: a_lowered_limit_applies_and_is_inherited,
    change_times: a_change_of_attributes_or_names_sets_the_ctime_of_a_file,
    thread_ids: each_thread_and_process_gets_its_own_id_from_the_syscall_function,
    #[ignore = "slow"]
    spin_on_flag: a_loop_without_a_call_ends_when_another_thread_sets_its_flag,
    #[ignore = "slow"]
    calibration: a_loop_that_grows_until_it_takes_a_microsecond_ends,
}

#[test]
#[ignore = "slow"]
fn a_loop_without_a_call_takes_the_same_time_wherever_the_watchdog_interrupts_it() {
    let [first, second] = [1, 1].map(|seed| trace(executable, "timed_spin", seed, Program::start_in).finish());
    assert_eq!(first, second);
}

#[test]
#[ignore = "slow"]
fn an_interrupted_loop_that_restores_the_flags_gets_no_sigtrap() {
    let printed = trace(executable, "restored_flags", 1, Program::start_in).finish();
    assert!(printed.ends_with("1 = 1\n"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_removed_file_keeps_its_status_when_the_journal_commits() {
    let printed = trace(executable, "removed_file", 1, Program::start_in).finish();
    assert!(printed.ends_with("st_nlink == 0 = 1\n"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn the_ordinary_user_owns_its_files_and_has_no_privileges() {
    let printed = trace(executable, "user", 1, Program::start_as_ordinary_user).finish();
    let results: Vec<&str> = printed.lines().map(|line| line.rsplit([':', '=']).next().unwrap().trim()).collect();
    let (refused, missing) = ("Operation not permitted", "No such file or directory");
    assert_eq!(results, ["4000", "1000", "1000", "0", refused, refused, refused, "1024", missing, "odradek"]);
}

#[test]
#[ignore = "slow"]
fn a_real_unix_socket_in_the_working_directory_is_not_reached() {
    let (guard, dir) = (exclusive(), tempfile::tempdir().unwrap());
    let listener = UnixListener::bind(dir.path().join("stream")).unwrap();
    let receiver = UnixDatagram::bind(dir.path().join("datagram")).unwrap();
    let program = Program::start(&options(&[executable().to_str().unwrap(), "real_sockets"], dir.path()));
    let mut run = Run::of(program.unwrap(), dir, guard);
    assert_eq!(run.finish().matches("Connection refused").count(), 2, "{}", run.printed);
    listener.set_nonblocking(true).and(receiver.set_nonblocking(true)).unwrap();
    assert!(listener.accept().is_err() && receiver.recv(&mut [0]).is_err());
}

#[test]
#[ignore = "slow"]
fn the_seed_decides_rdrand_where_cpuid_cannot_fault() {
    const INNER: &str = "ODRADEK_TEST_WITHOUT_CPUID_FAULTS";
    if std::env::var_os(INNER).is_some() {
        let [first, again, other] =
            [1, 1, 2].map(|seed| trace(executable, "processor_random", seed, Program::start_in).finish());
        return assert!(first.starts_with("3 ") && first == again && first != other, "{first}{again}{other}");
    }
    let _guard = exclusive();
    let mut command = Command::new(executable());
    command
        .arg("without_cpuid_faults")
        .arg(std::env::current_exe().unwrap())
        .args(["the_seed_decides_rdrand", "--ignored"]);
    let printed = String::from_utf8(command.env(INNER, "1").output().unwrap().stdout).unwrap();
    assert!(printed.contains("1 passed"), "{printed}");
}
