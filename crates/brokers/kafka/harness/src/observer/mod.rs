//! Records the writes of a program, which it reads from the program's Produce and EndTxn requests and their responses.
//!
//! Reads need no observer: the brokers record what they serve, and the coordinators record the commits.

mod errors;
mod origins;
mod refusals;
#[cfg(test)]
mod tests;
mod writes;

use std::cell::RefCell;
use std::rc::Rc;

use bytes::Bytes;
use harness::context::{Observer, RunContext};
use host::Host;
use plan::Plan;
use trace::{EventId, EventKind, Name};
use wire::kafka::Api;

use self::errors::PendingErrors;
pub(crate) use self::errors::possible_errors;
pub(crate) use self::origins::Origins;
use self::writes::Writes;

/// Lets the run's consumers and its final read identify the records of programs.
pub(super) fn install_origins(plan: &Plan, origins: Rc<RefCell<Origins>>) {
    if plan.has_programs() {
        origins.replace(Origins::new(plan));
        client::set_origin_lookup(Rc::new(move |partition, epoch, record| {
            origins.borrow_mut().find(partition, epoch, record)
        }));
    }
}

/// Creates the observer for a process of a program.
pub(crate) fn observer(run: &RunContext, host: &Host, origins: Rc<RefCell<Origins>>) -> Box<dyn Observer> {
    let writes = Writes::new(host.name(), host.wants_text());
    Box::new(KafkaObserver { run: run.clone(), host: host.clone(), origins, writes, errors: PendingErrors::default() })
}

struct KafkaObserver {
    run: RunContext,
    host: Host,
    origins: Rc<RefCell<Origins>>,
    writes: Writes,
    errors: PendingErrors,
}

impl KafkaObserver {
    fn emit(&self, events: Vec<EventKind>, cause: EventId) -> EventId {
        events.into_iter().fold(cause, |_, kind| self.host.emit(cause, kind))
    }
}

impl Observer for KafkaObserver {
    fn on_opened(&mut self, _: u32, _: Name, cause: EventId) -> EventId {
        cause
    }

    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        if let Some((refusal, request)) = refusals::find(&self.run.plan, frame) {
            let processes = self.run.processes.expect("a program has sent the frame");
            return processes.warn_of_refusal(&self.run, &self.host, refusal, &request, cause);
        }
        let events = self.writes.on_request(connection, frame, &mut self.origins.borrow_mut());
        self.emit(events, cause)
    }

    fn intercept_sent(&mut self, connection: u32, broker: Name, frame: &Bytes) -> Option<Bytes> {
        let (faults, link) = (&self.run.state.request_faults, (self.host.name(), broker));
        let (topics, cluster) = (self.run.plan.topics(), self.run.plan.machines());
        let min_insync = |name: &str| match topics.iter().find(|it| it.name == name) {
            Some(topic) => topic.effective_config(cluster).integer("min.insync.replicas"),
            // A program has created the topic, with any setting.
            None => 1,
        };
        let refuse = || {
            self.errors.on_request(connection, frame, min_insync, |api, codes| faults.refuse(link, api.name(), codes))
        };
        Some((!faults.is_empty()).then(refuse).flatten().unwrap_or_else(|| frame.clone()))
    }

    fn intercept_received(&mut self, connection: u32, frame: &mut Bytes) {
        if let Some(error) = self.errors.on_response(connection, frame) {
            *frame = error;
        }
    }

    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        let events = self.writes.on_response(connection, frame, &mut self.origins.borrow_mut());
        self.emit(events, cause)
    }

    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId {
        let events = self.writes.on_closed(connection, &mut self.origins.borrow_mut());
        self.emit(events, cause)
    }
}

/// The API of a request frame.
pub(crate) fn api_of(request: &[u8]) -> Option<Api> {
    Api::from_key(i16::from_be_bytes(*request.get(wire::PREFIX..)?.first_chunk()?))
}

/// The correlation id of a response frame.
pub(crate) fn correlation_of(response: &[u8]) -> Option<i32> {
    Some(i32::from_be_bytes(*response.get(wire::PREFIX..)?.first_chunk()?))
}
