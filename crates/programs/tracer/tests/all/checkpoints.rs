//! Restores programs at each step, and compares them with Linux and with a run from the start.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use tracer::{Input, Output, Program};

use crate::comparison::{STARTS, assert_same_after_restores, assert_same_as_native};
use crate::harness::{Run, Stepping, compile};

pub fn executable() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile("state").canonicalize().unwrap())
}

fn assert_always_restored(function: &str) {
    assert_eq!(assert_same_as_native(executable, function, &STARTS[..1]), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn an_epoll_instance_keeps_its_pending_edges_and_all_its_events_get_a_turn() {
    assert_always_restored("edges");
}

#[test]
#[ignore = "slow"]
fn the_order_of_events_does_not_depend_on_the_place_of_a_drained_descriptor() {
    assert_eq!(assert_same_after_restores(executable, "event_order", Program::start_in), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn pipes_and_socket_pairs_keep_their_bytes_their_room_and_their_ends() {
    assert_always_restored("pipes_and_pairs");
}

#[test]
#[ignore = "slow"]
fn open_files_keep_their_shared_offsets_their_locks_and_their_modes() {
    assert_always_restored("open_files");
}

#[test]
#[ignore = "slow"]
fn shared_private_and_protected_memory_keep_their_content_and_behaviour() {
    assert_always_restored("address_space");
}

#[test]
#[ignore = "slow"]
fn named_semaphores_and_a_removed_mapped_file_stay_shared_between_processes() {
    assert_always_restored("process_pool");
}

#[test]
fn threads_keep_their_registers_names_stacks_and_pending_signals() {
    assert_always_restored("threads_and_signals");
}

#[test]
#[ignore = "slow"]
fn a_zombie_an_orphan_and_a_child_with_another_executable_are_restored() {
    assert_eq!(assert_same_as_native(executable, "family", &STARTS[..1]), ["a pending SIGCHLD or real-time signal"]);
}

#[test]
#[ignore = "slow"]
fn a_child_keeps_the_signal_for_the_end_of_its_parent() {
    assert_always_restored("parent_death_signal");
}

#[test]
#[ignore = "slow"]
fn a_call_whose_state_cannot_be_saved_forbids_checkpoints_and_the_program_goes_on() {
    assert_eq!(assert_same_as_native(executable, "unsaved_option", &STARTS[..1]), ["the state of a call of prctl"]);
}

#[test]
#[ignore = "slow"]
fn a_connection_keeps_its_state_while_it_connects_is_full_has_unread_bytes_or_is_reset() {
    let run = |function, stepping| {
        let mut run = Run::start(function, 1);
        run.stepping = stepping;
        run.until(1).unwrap();
        let Some(&Output::Connect { id, .. }) = run.outputs.first() else { panic!("no connection") };
        run.input_at(2, Input::Connected(id));
        if function == "request" {
            run.input_at(3, Input::Received(id, b"pong".to_vec()));
            run.input_at(3, Input::Reset(id));
        } else {
            run.input_at(8, Input::Taken(id, 1));
        }
        assert_eq!((run.restores > 0, &run.refusals[..]), (stepping == Stepping::Restored, &[][..]));
        (run.finish(), run.outputs)
    };
    for function in ["request", "nonblocking"] {
        assert_eq!(run(function, Stepping::Restored), run(function, Stepping::AtOutputs));
    }
}
