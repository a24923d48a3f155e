//! Forwards records to Odradek's producer in the order they were sent, and returns the result of each.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use ::client::{Outcome, ProducerConfig, Record};
use bytes::Bytes;
use host::Host;
use tokio::sync::{mpsc, oneshot};
use trace::{EventId, Name};

use crate::simulated::client::bootstrap;
use crate::simulated::config::ClientConfig;
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode, delivery_error_code, send_error_code};
use crate::simulated::message::{Message, OwnedMessage};
use crate::simulated::node;
use crate::simulated::settings::{Role, default_value, to_java_settings};

thread_local! {
    /// Each machine's next record number. The numbers identify records, so they continue across restarts. Thread-local
    /// because each run has its own thread.
    static NEXT_RECORD_NUMBER: RefCell<BTreeMap<Name, u64>> = const { RefCell::new(BTreeMap::new()) };
}

/// A record's partition and offset, or its delivery error.
pub type SendResult = Result<(i32, i64), RDKafkaErrorCode>;

struct SendJob {
    record: Record,
    reply: oneshot::Sender<SendResult>,
    in_flight: InFlightGuard,
}

/// The send queue and the client behind each of the producer types.
pub struct ProducerInner {
    host: Host,
    kafka: Rc<::client::Producer>,
    jobs: mpsc::UnboundedSender<SendJob>,
    in_flight: Rc<Cell<usize>>,
    max_in_flight: usize,
}

impl ProducerInner {
    /// Creates the producer and spawns its forwarding task.
    ///
    /// # Errors
    /// If a setting is unknown or has an invalid value.
    pub fn new(config: &ClientConfig) -> KafkaResult<ProducerInner> {
        const MAX_MESSAGES: &str = "queue.buffering.max.messages";
        let settings = to_java_settings(&config.sorted_settings(), Role::Producer)?;
        let settings =
            ProducerConfig::from_settings(&settings).map(|it| ProducerConfig { splits_batches: false, ..it });
        let settings = settings.map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let max_in_flight = config
            .get(MAX_MESSAGES)
            .or(default_value(MAX_MESSAGES))
            .and_then(|value| value.parse().ok())
            .unwrap_or(usize::MAX);
        let (host, bootstrap) = (node::host(), bootstrap(config)?);
        let kafka = Rc::new(::client::Producer::new(host.clone(), bootstrap, settings));
        let (jobs, queue) = mpsc::unbounded_channel();
        host.spawn("rdkafka producer", forward_records(host.clone(), kafka.clone(), queue));
        Ok(ProducerInner { host, kafka, jobs, in_flight: Rc::default(), max_in_flight })
    }

    /// Queues a record, and returns the future of its result.
    ///
    /// # Errors
    /// `QueueFull` if `queue.buffering.max.messages` records are in flight.
    pub fn send(&self, message: &OwnedMessage) -> Result<impl Future<Output = SendResult> + 'static, KafkaError> {
        if self.in_flight.get() >= self.max_in_flight {
            return Err(KafkaError::MessageProduction(RDKafkaErrorCode::QueueFull));
        }
        let number = NEXT_RECORD_NUMBER.with_borrow_mut(|next| {
            let next = next.entry(self.host.name()).or_default();
            *next += 1;
            *next - 1
        });
        let mut record = Record::new(Name::new(message.topic()), number);
        record.partition = Some(message.partition()).filter(|partition| *partition >= 0);
        record.key = message.key().map(Bytes::copy_from_slice);
        record.value = message.payload().map(Bytes::copy_from_slice);
        record.headers = message.headers().cloned().unwrap_or_default().into_pairs();
        record.cause = host::current_cause().unwrap_or(EventId::ROOT);
        let (reply, receiver) = oneshot::channel();
        // The receiver lives as long as the process.
        let _ = self.jobs.send(SendJob { record, reply, in_flight: InFlightGuard::new(&self.in_flight) });
        Ok(async move { receiver.await.unwrap_or(Err(RDKafkaErrorCode::BrokerDestroy)) })
    }

    /// The underlying producer.
    pub fn kafka(&self) -> &::client::Producer {
        &self.kafka
    }

    /// The number of records without a result yet.
    pub fn in_flight(&self) -> usize {
        self.in_flight.get()
    }

    /// Waits until every record has a result. Returns false on a timeout.
    pub async fn flush(&self, timeout: Duration) -> bool {
        const POLL_INTERVAL: Duration = Duration::from_millis(1);
        let all_delivered = async {
            while self.in_flight.get() > 0 {
                self.host.sleep(POLL_INTERVAL).await;
            }
            // Let the task that awaits the last result run.
            self.host.sleep(POLL_INTERVAL).await;
        };
        self.host.timeout(timeout, all_delivered).await.is_ok()
    }

    /// Spawns a task on this producer's machine.
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        self.host.spawn("rdkafka delivery", future);
    }
}

/// Counts one record as in flight until it is dropped.
struct InFlightGuard(Rc<Cell<usize>>);

impl InFlightGuard {
    fn new(count: &Rc<Cell<usize>>) -> InFlightGuard {
        count.set(count.get() + 1);
        InFlightGuard(count.clone())
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

async fn forward_records(host: Host, kafka: Rc<::client::Producer>, mut queue: mpsc::UnboundedReceiver<SendJob>) {
    while let Some(SendJob { record, reply, in_flight }) = queue.recv().await {
        match kafka.send_reported(record).await {
            Err(error) => drop(reply.send(Err(send_error_code(error)))),
            Ok(delivery) => {
                host.spawn("rdkafka outcome", async move {
                    let to_result = |it: ::client::Delivery| {
                        host::set_current_cause(it.cause);
                        match it.outcome {
                            Outcome::Acked { offset } => Ok((it.partition.index, offset)),
                            Outcome::Failed { error } | Outcome::Unknown { error } => Err(delivery_error_code(error)),
                        }
                    };
                    let result = delivery.await.map_or(Err(RDKafkaErrorCode::BrokerDestroy), to_result);
                    let _ = reply.send(result);
                    drop(in_flight);
                });
            }
        }
    }
    // The producer was dropped. As with librdkafka, records in flight may still be delivered.
    kafka.flush().await;
}
