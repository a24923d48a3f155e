//! A broker registers with the active controller and says every few seconds that it is there.

use std::rc::Rc;
use std::time::Duration;

use trace::EventKind;
use wire::kafka::messages::broker_registration_request::Listener;
use wire::kafka::messages::{BrokerHeartbeatRequest, BrokerRegistrationRequest};
use wire::kafka::{Api, BrokerId, ErrorCode, Request, Response, StrBytes};

use super::member::Member;
use super::stopped;
use super::way::Way;
use crate::config::milliseconds;
use crate::fatal::FatalError;
use crate::util::FOREVER;

/// Until the broker has caught up with the metadata log.
const CATCHING_UP: Duration = Duration::from_millis(10);
/// Before the second heartbeat of a broker that wants to stop.
const STOPPING: Duration = Duration::from_millis(50);

/// Registers, and then sends heartbeats until the broker may end.
pub async fn run_registration(member: Rc<Member>) {
    let way = Way::new(member.journal.clone(), "heartbeat");
    let local = &member.local;
    let timeout_ms = local.settings.initial_broker_registration_timeout_ms;
    let timeout = milliseconds(timeout_ms);
    let mut previous_epoch = member.previous_epoch;
    while local.host.timeout(timeout, register(&member, &way, previous_epoch)).await.is_err() {
        // No controller registered it: Kafka's process gives up, and its supervisor starts another, which tries again.
        match local.restart {
            Some(pause) => local.host.sleep(pause).await,
            None => return FatalError::RegistrationTimeout(timeout_ms).exit(&local.host, local.started),
        }
        previous_epoch = stopped::read(&local.host.disk());
    }
    let interval = milliseconds(local.settings.broker_heartbeat_interval_ms);
    let mut asked_to_stop = false;
    loop {
        let stopping = member.stopping.get().is_some();
        let caught_up = beat(&member, &way).await;
        if member.released.get() {
            return member.stir();
        }
        let pause = match caught_up {
            Some(false) => CATCHING_UP,
            _ if stopping && !asked_to_stop => STOPPING,
            _ => interval,
        };
        asked_to_stop = stopping;
        let _ = local.host.timeout(pause, member.news.notified()).await;
    }
}

/// Asks to be taken in until the controller does: it refuses while the session of an earlier process runs.
async fn register(member: &Member, way: &Way, previous_epoch: i64) {
    let local = &member.local;
    let listener = Listener::default()
        .with_name(StrBytes::from_static_str("PLAINTEXT"))
        .with_host(StrBytes::from_static_str(local.address.host.as_str()))
        .with_port(local.address.port);
    let request: Request = BrokerRegistrationRequest::default()
        .with_broker_id(BrokerId(local.id))
        .with_incarnation_id(member.incarnation)
        .with_listeners(vec![listener])
        .with_rack(local.rack.clone().map(StrBytes::from_string))
        .with_log_dirs(vec![member.incarnation])
        .with_previous_broker_epoch(previous_epoch)
        .into();
    let timeout = milliseconds(local.settings.broker_session_timeout_ms / 2);
    let mut cause = local.started;
    loop {
        let answer = way.ask(cause, &request, Api::BrokerRegistration.range().maximum, timeout, FOREVER).await;
        if let Some(answer) = answer
            && let Response::BrokerRegistration(response) = &answer.response
        {
            cause = answer.cause;
            if ErrorCode::from_code(response.error_code) == ErrorCode::None {
                local.epoch.set(response.broker_epoch);
                let registered = EventKind::BrokerRegistered { broker_epoch: response.broker_epoch, session: 0 };
                local.host.emit(cause, registered);
                return member.stir();
            }
        }
        local.host.sleep(milliseconds(local.settings.broker_heartbeat_interval_ms)).await;
    }
}

/// One heartbeat. Returns whether the broker knows of its own registration, none if the controller does not say.
async fn beat(member: &Member, way: &Way) -> Option<bool> {
    let local = &member.local;
    let request: Request = BrokerHeartbeatRequest::default()
        .with_broker_id(BrokerId(local.id))
        .with_broker_epoch(local.epoch.get())
        .with_current_metadata_offset(member.applied.get())
        .with_want_fence(!member.ready.get())
        .with_want_shut_down(member.stopping.get().is_some())
        .into();
    let timeout = milliseconds(local.settings.broker_session_timeout_ms / 2);
    let cause = member.stopping.get().unwrap_or(member.journal.cause());
    let answer = way.ask(cause, &request, Api::BrokerHeartbeat.range().maximum, timeout, timeout).await?;
    let Response::BrokerHeartbeat(response) = &answer.response else { return None };
    if ErrorCode::from_code(response.error_code) != ErrorCode::None {
        return None;
    }
    if response.is_caught_up && !member.caught_up.replace(true) {
        member.stir();
    }
    member.released.set(response.should_shut_down);
    Some(response.is_caught_up)
}
