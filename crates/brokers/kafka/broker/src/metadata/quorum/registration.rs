//! Registers a broker with the active controller and sends its heartbeats, like Kafka's `BrokerLifecycleManager`.

use std::rc::Rc;
use std::time::Duration;

use trace::EventKind;
use wire::kafka::messages::broker_registration_request::Listener;
use wire::kafka::messages::{BrokerHeartbeatRequest, BrokerRegistrationRequest};
use wire::kafka::{Api, BrokerId, ErrorCode, Request, Response, StrBytes};

use super::clean_shutdown;
use super::controller_channel::ControllerChannel;
use super::kraft_broker::KRaftBroker;
use crate::config::milliseconds;
use crate::fatal::FatalError;
use crate::util::FOREVER;

/// The heartbeat interval until the broker has caught up with the metadata log.
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(10);
/// The pause after the first heartbeat that requests a shutdown.
const SHUTDOWN_INTERVAL: Duration = Duration::from_millis(50);

/// Registers, then sends heartbeats until the controller allows the shutdown.
pub async fn run_registration(broker: Rc<KRaftBroker>) {
    let channel = ControllerChannel::new(broker.metadata_log.clone(), "heartbeat");
    let local = &broker.local;
    let timeout_ms = local.settings.initial_broker_registration_timeout_ms;
    let timeout = milliseconds(timeout_ms);
    let mut previous_epoch = broker.previous_epoch;
    while local.host.timeout(timeout, register(&broker, &channel, previous_epoch)).await.is_err() {
        // Registration timed out. Kafka exits, and a supervisor starts a new process that tries again.
        match local.restart {
            Some(pause) => local.host.sleep(pause).await,
            None => return FatalError::RegistrationTimeout(timeout_ms).exit(&local.host, local.started),
        }
        previous_epoch = clean_shutdown::read(&local.host.disk());
    }
    let interval = milliseconds(local.settings.broker_heartbeat_interval_ms);
    let mut shutdown_requested = false;
    loop {
        let stopping = broker.stopping.get().is_some();
        let caught_up = send_heartbeat(&broker, &channel).await;
        if broker.shutdown_allowed.get() {
            return broker.notify_changed();
        }
        let pause = match caught_up {
            Some(false) => CATCH_UP_INTERVAL,
            _ if stopping && !shutdown_requested => SHUTDOWN_INTERVAL,
            _ => interval,
        };
        shutdown_requested = stopping;
        let _ = local.host.timeout(pause, broker.change_notify.notified()).await;
    }
}

/// Retries BrokerRegistration until it succeeds. The controller rejects it while the previous incarnation's session is
/// valid.
async fn register(broker: &KRaftBroker, channel: &ControllerChannel, previous_epoch: i64) {
    let local = &broker.local;
    let listener = Listener::default()
        .with_name(StrBytes::from_static_str("PLAINTEXT"))
        .with_host(StrBytes::from_static_str(local.address.host.as_str()))
        .with_port(local.address.port);
    let request: Request = BrokerRegistrationRequest::default()
        .with_broker_id(BrokerId(local.id))
        .with_incarnation_id(broker.incarnation)
        .with_listeners(vec![listener])
        .with_rack(local.rack.clone().map(StrBytes::from_string))
        .with_log_dirs(vec![broker.incarnation])
        .with_previous_broker_epoch(previous_epoch)
        .into();
    let timeout = milliseconds(local.settings.broker_session_timeout_ms / 2);
    let mut cause = local.started;
    loop {
        let reply = channel.send(cause, &request, Api::BrokerRegistration.range().maximum, timeout, FOREVER).await;
        if let Some(reply) = reply
            && let Response::BrokerRegistration(response) = &reply.response
        {
            cause = reply.cause;
            if ErrorCode::from_code(response.error_code) == ErrorCode::None {
                local.epoch.set(response.broker_epoch);
                let registered = EventKind::BrokerRegistered { broker_epoch: response.broker_epoch, session: 0 };
                local.host.emit(cause, registered);
                return broker.notify_changed();
            }
        }
        local.host.sleep(milliseconds(local.settings.broker_heartbeat_interval_ms)).await;
    }
}

/// Sends one heartbeat. Returns whether the broker has caught up, or `None` if the heartbeat failed.
async fn send_heartbeat(broker: &KRaftBroker, channel: &ControllerChannel) -> Option<bool> {
    let local = &broker.local;
    let request: Request = BrokerHeartbeatRequest::default()
        .with_broker_id(BrokerId(local.id))
        .with_broker_epoch(local.epoch.get())
        .with_current_metadata_offset(broker.applied.get())
        .with_want_fence(!broker.ready.get())
        .with_want_shut_down(broker.stopping.get().is_some())
        .into();
    let timeout = milliseconds(local.settings.broker_session_timeout_ms / 2);
    let cause = broker.stopping.get().unwrap_or(broker.metadata_log.cause());
    let reply = channel.send(cause, &request, Api::BrokerHeartbeat.range().maximum, timeout, timeout).await?;
    let Response::BrokerHeartbeat(response) = &reply.response else { return None };
    if ErrorCode::from_code(response.error_code) != ErrorCode::None {
        return None;
    }
    if response.is_caught_up && !broker.caught_up.replace(true) {
        broker.notify_changed();
    }
    broker.shutdown_allowed.set(response.should_shut_down);
    Some(response.is_caught_up)
}
