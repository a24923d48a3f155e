//! Tests clocks, timers and repeatability.

use std::collections::BTreeSet;

use crate::harness::{EPOCH, Run, SECOND, printed_by};

#[test]
fn sleeping_and_busy_waiting_take_simulated_time() {
    assert_eq!(printed_by("clocks", 1), format!("{EPOCH}\n3600 {}\n3601\n", EPOCH + 3600));
}

#[test]
#[ignore = "slow"]
fn a_jump_of_the_wall_clock_moves_a_deadline_on_that_clock() {
    let mut run = Run::start("wall_deadline", 1);
    run.until(10).unwrap();
    run.clock.wall_offset_ns += 70 * SECOND as i64;
    assert_eq!(run.finish(), "30\n");
}

#[test]
fn a_timer_descriptor_wakes_epoll_and_select_and_counts_its_expirations() {
    assert_eq!(printed_by("timers", 1), "0 42 at 5, 3 times, 1 at 11\n");
}

#[test]
fn the_seed_decides_random_bytes() {
    assert_eq!(printed_by("randomness", 1), printed_by("randomness", 1));
    let [first, second] = [1, 2].map(|seed| printed_by("randomness", seed));
    assert!(first.split(' ').zip(second.split(' ')).all(|(first, second)| first != second), "{first} {second}");
}

#[test]
fn addresses_ids_and_the_time_stamp_counter_repeat_despite_address_randomisation() {
    assert_eq!(printed_by("identity", 1), printed_by("identity", 1));
}

#[test]
fn the_seed_decides_the_order_of_threads() {
    let orders = || (0..6).map(|seed| printed_by("threads", seed)).collect::<Vec<_>>();
    let first = orders();
    assert_eq!(first, orders());
    assert!(
        first.iter().all(|order| order.len() == 12) && first.iter().collect::<BTreeSet<_>>().len() > 2,
        "{first:?}"
    );
}

#[test]
fn an_idle_event_loop_sleeps_for_64_ms_after_a_hundred_timeouts_of_1_ms() {
    // 100 waits of 1 ms, one of 4 ms, one of 16 ms, and 1,898 of 64 ms.
    assert_eq!(printed_by("idle_loop", 1), "121\n");
}
