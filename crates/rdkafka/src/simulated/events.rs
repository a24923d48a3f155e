//! Queues a client's errors, log lines and statistics until the application polls.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::VecDeque;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use ::client::{ClientEvent, ClientEventKind, Monitor};
use host::{Host, Notify, Time};
use trace::Name;

use super::client::ClientContext;
use super::config::{ClientConfig, RDKafkaLogLevel};
use super::error::{KafkaError, RDKafkaErrorCode};
use super::settings;
use super::statistics::Statistics;

/// An error that was passed to [`ClientContext::error`]. A consumer also returns it from `poll` or `recv`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ErrorEvent {
    pub code: RDKafkaErrorCode,
    pub is_fatal: bool,
}

type StatisticsSource = Box<dyn Fn(&mut Statistics)>;

/// The equivalent of librdkafka's main queue, without delivery reports and records.
pub(super) struct Events {
    host: Host,
    monitor: OnceCell<Monitor>,
    errors: RefCell<VecDeque<(ErrorEvent, String)>>,
    raised: Notify,
    fatal_error: OnceCell<(RDKafkaErrorCode, String)>,
    log_level: RDKafkaLogLevel,
    /// `log.connection.close`.
    logs_disconnects: bool,
    client_id: String,
    created: Time,
    /// `statistics.interval.ms`.
    statistics_interval: Duration,
    next_statistics: Cell<Option<Time>>,
    statistics_source: OnceCell<StatisticsSource>,
}

impl Events {
    pub fn new(host: Host, config: &ClientConfig) -> Events {
        let interval = settings::value(config, "statistics.interval.ms").parse().unwrap_or(0);
        let (statistics_interval, now) = (Duration::from_millis(interval), host.now());
        Events {
            host,
            monitor: OnceCell::new(),
            errors: RefCell::default(),
            raised: Notify::new(),
            fatal_error: OnceCell::new(),
            log_level: config.log_level,
            logs_disconnects: settings::is_enabled(config, "log.connection.close"),
            client_id: settings::value(config, "client.id"),
            created: now,
            statistics_interval,
            next_statistics: Cell::new((interval > 0).then(|| now + statistics_interval)),
            statistics_source: OnceCell::new(),
        }
    }

    /// Adds the events of a producer's or consumer's connections. `statistics` sets `client_type` and the other fields
    /// that only that client knows.
    pub fn attach(&self, monitor: Monitor, statistics: impl Fn(&mut Statistics) + 'static) {
        self.monitor.get_or_init(|| monitor);
        self.statistics_source.get_or_init(|| Box::new(statistics));
    }

    /// Queues an error.
    pub fn raise(&self, code: RDKafkaErrorCode, reason: impl Into<String>) {
        self.push(ErrorEvent { code, is_fatal: false }, reason.into());
    }

    /// Stores and queues the client's fatal error, with the code of its cause. Only the first one counts.
    pub fn raise_fatal(&self, code: RDKafkaErrorCode, reason: impl Into<String>) {
        let reason = reason.into();
        if self.fatal_error.set((code, reason.clone())).is_ok() {
            self.push(ErrorEvent { code, is_fatal: true }, reason);
        }
    }

    fn push(&self, error: ErrorEvent, reason: String) {
        self.errors.borrow_mut().push_back((error, reason));
        self.raised.notify_waiters();
    }

    pub fn fatal_error(&self) -> Option<(RDKafkaErrorCode, String)> {
        self.fatal_error.get().cloned()
    }

    /// Waits until [`Events::poll`] has something to do. Safe to cancel.
    pub async fn ready(&self) {
        let mut raised = pin!(self.raised.notified());
        let mut network = pin!(async {
            match self.monitor.get() {
                Some(monitor) => monitor.event_ready().await,
                None => pending().await,
            }
        });
        let mut statistics = pin!(async {
            match self.next_statistics.get() {
                Some(at) => self.host.sleep_until(at).await,
                None => pending().await,
            }
        });
        poll_fn(|cx| {
            let is_ready = !self.errors.borrow().is_empty()
                || raised.as_mut().poll(cx).is_ready()
                || network.as_mut().poll(cx).is_ready()
                || statistics.as_mut().poll(cx).is_ready();
            if is_ready { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }

    /// Calls `context` for the queued events, up to and including the next error, and returns that error. An unknown
    /// topic is an error only if `is_subscribed` to it.
    pub fn poll(&self, context: &impl ClientContext, is_subscribed: impl Fn(Name) -> bool) -> Option<ErrorEvent> {
        while let Some(at) = self.next_statistics.get().filter(|at| *at <= self.host.now()) {
            self.next_statistics.set(Some(at + self.statistics_interval));
            context.stats_raw(&serde_json::to_vec(&self.statistics()).expect("statistics are valid JSON"));
        }
        let network_error = || {
            let mut events = std::iter::from_fn(|| self.monitor.get()?.pop_event());
            events.find_map(|event| self.handle_network_event(event, context, &is_subscribed))
        };
        let (error, reason) = network_error().or_else(|| self.errors.borrow_mut().pop_front())?;
        context.error(KafkaError::Global(error.code), &reason);
        Some(error)
    }

    /// Logs the event if librdkafka does, and returns it if it is an error.
    fn handle_network_event(
        &self,
        ClientEvent { kind, reason }: ClientEvent,
        context: &impl ClientContext,
        is_subscribed: impl Fn(Name) -> bool,
    ) -> Option<(ErrorEvent, String)> {
        let (level, code) = match kind {
            ClientEventKind::Transport => {
                (Some(RDKafkaLogLevel::Error), Some(RDKafkaErrorCode::BrokerTransportFailure))
            }
            ClientEventKind::Resolve => (Some(RDKafkaLogLevel::Error), Some(RDKafkaErrorCode::Resolve)),
            ClientEventKind::AllBrokersDown => (None, Some(RDKafkaErrorCode::AllBrokersDown)),
            ClientEventKind::UnknownTopic(topic) => {
                (None, is_subscribed(topic).then_some(RDKafkaErrorCode::UnknownTopicOrPartition))
            }
            ClientEventKind::SetupTimedOut => (Some(RDKafkaLogLevel::Warning), None),
            ClientEventKind::Disconnected { in_flight } => {
                let level = if in_flight > 1 { RDKafkaLogLevel::Warning } else { RDKafkaLogLevel::Info };
                (self.logs_disconnects.then_some(level), None)
            }
        };
        if let Some(level) = level.filter(|level| *level <= self.log_level) {
            context.log(level, "FAIL", &reason);
        }
        code.map(|code| (ErrorEvent { code, is_fatal: false }, reason))
    }

    fn statistics(&self) -> Statistics {
        let micros_since = |start: Time| i64::try_from((self.host.now() - start).as_micros()).unwrap_or(i64::MAX);
        let mut statistics = Statistics {
            client_id: self.client_id.clone(),
            ts: micros_since(Time::ZERO),
            time: self.host.wall() / 1_000,
            age: micros_since(self.created),
            ..self.monitor.get().map(Statistics::of_connections).unwrap_or_default()
        };
        if let Some(source) = self.statistics_source.get() {
            source(&mut statistics);
        }
        statistics.name = format!("{}#{}-1", statistics.client_id, statistics.client_type);
        statistics
    }
}
