//! Tests TCP keepalive and the user timeout of simulated connections.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use host::sim::{Keep, World};
use host::{CloseReason, TcpTimeouts};

use crate::support::*;

/// The first probe after 5 s, and then 3 in all, 2 s apart.
fn keepalive() -> TcpTimeouts {
    TcpTimeouts {
        keepalive_idle: Some(Duration::from_secs(5)),
        keepalive_interval: Duration::from_secs(2),
        keepalive_probes: 3,
        ..TcpTimeouts::default()
    }
}

/// A client sends a request at `request_at` seconds and keeps reading, and `disturb` runs at 2 s. Returns the second at which
/// the client's connection ends, and the reason.
fn end_of(timeouts: TcpTimeouts, request_at: u64, disturb: fn(&World)) -> Option<(u64, CloseReason)> {
    simulate(move |world| async move {
        node(&world, "server", echo_server);
        let ended = Rc::new(Cell::new(None));
        let (ended2, world2) = (ended.clone(), world.clone());
        idle_node(&world, "client", move |host| {
            let (ended, world) = (ended2.clone(), world2.clone());
            async move {
                let mut connection = host.connect(server(), FRAMING, ROOT).await.unwrap();
                connection.sender.set_timeouts(timeouts);
                host.sleep(Duration::from_secs(request_at)).await;
                connection.sender.send(ROOT, frame(b'a', 1, b"")).await.unwrap();
                while ended.get().is_none() {
                    ended.set(connection.receiver.next().await.err().map(|reason| (world.now_ns() / SECOND, reason)));
                }
            }
        });
        world.sleep(2 * SECOND).await;
        disturb(&world);
        world.sleep(100 * SECOND).await;
        ended.get()
    })
}

fn cut_responses(world: &World) {
    world.cut(fault(world), &[link("server", "client")]);
}

fn lose_power(world: &World) {
    world.power_loss("server", ROOT, Keep::None);
}

fn reboot(world: &World) {
    lose_power(world);
    world.start("server", ROOT);
}

#[test]
fn only_keepalive_lets_an_idle_end_notice_that_its_peer_has_rebooted() {
    assert_eq!(end_of(TcpTimeouts::default(), 1, reboot), None);
    assert_eq!(end_of(keepalive(), 1, reboot), Some((1 + 5, CloseReason::Reset)));
}

#[test]
fn a_connection_times_out_one_interval_after_its_last_unanswered_probe() {
    for disturb in [lose_power, cut_responses] {
        assert_eq!(end_of(keepalive(), 1, disturb), Some((1 + 5 + 3 * 2, CloseReason::TimedOut)));
    }
}

#[test]
fn the_kernel_of_a_paused_peer_answers_probes() {
    assert_eq!(end_of(keepalive(), 1, |world| _ = world.pause("server", ROOT)), None);
}

#[test]
fn a_user_timeout_replaces_the_number_of_probes_and_ends_retransmissions_on_time() {
    let mut timeouts = keepalive();
    timeouts.user_timeout = Some(Duration::from_secs(20));
    assert_eq!(end_of(timeouts, 1, lose_power), Some((1 + 5 + 8 * 2, CloseReason::TimedOut)));
    assert_eq!(end_of(timeouts, 3, lose_power), Some((3 + 20, CloseReason::TimedOut)));
}

#[test]
fn a_load_balancer_drops_an_idle_connection_in_silence_unless_probes_keep_it_busy() {
    let drop_idle = |world: &World| {
        world.drop_idle(fault(world), &[link("client", "server"), link("server", "client")], 10 * SECOND);
    };
    let timeouts = TcpTimeouts { user_timeout: Some(Duration::from_secs(20)), ..TcpTimeouts::default() };
    assert_eq!(end_of(timeouts, 5, drop_idle), None, "the client notices nothing until it sends");
    assert!(matches!(end_of(timeouts, 30, drop_idle), Some((50.., CloseReason::TimedOut))));
    assert_eq!(end_of(keepalive(), 30, drop_idle), None);
}
