//! Hands records to the client in the order in which they came, and learns what became of each.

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
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode, of_outcome, of_send};
use crate::simulated::message::{Message, OwnedMessage};
use crate::simulated::node;
use crate::simulated::settings::{Role, default, translated};

thread_local! {
    /// The next record's number of each machine, over all its processes: a record is known by it. A run has a thread of its own.
    static NEXT: RefCell<BTreeMap<Name, u64>> = const { RefCell::new(BTreeMap::new()) };
}

/// What became of a record: its partition and offset, or why there is none.
pub type Fate = Result<(i32, i64), RDKafkaErrorCode>;

struct Job {
    record: Record,
    fate: oneshot::Sender<Fate>,
    open: Open,
}

/// A producer's way to the cluster.
pub struct Sending {
    host: Host,
    kafka: Rc<::client::Producer>,
    jobs: mpsc::UnboundedSender<Job>,
    open: Rc<Cell<usize>>,
    most: usize,
}

impl Sending {
    /// Starts a client with these settings.
    ///
    /// # Errors
    /// If a setting is unknown or does not fit.
    pub fn new(config: &ClientConfig) -> KafkaResult<Sending> {
        const MOST: &str = "queue.buffering.max.messages";
        let settings = translated(&config.ordered(), Role::Producer)?;
        let settings =
            ProducerConfig::from_settings(&settings).map(|it| ProducerConfig { splits_batches: false, ..it });
        let settings = settings.map_err(|error| KafkaError::ClientCreation(error.to_string()))?;
        let most = config.get(MOST).or(default(MOST)).and_then(|value| value.parse().ok()).unwrap_or(usize::MAX);
        let (host, bootstrap) = (node::host(), bootstrap(config)?);
        let kafka = Rc::new(::client::Producer::new(host.clone(), bootstrap, settings));
        let (jobs, queue) = mpsc::unbounded_channel();
        host.spawn("rdkafka producer", forward(host.clone(), kafka.clone(), queue));
        Ok(Sending { host, kafka, jobs, open: Rc::default(), most })
    }

    /// Hands a record over.
    ///
    /// # Errors
    /// `QueueFull` if too many have no outcome yet.
    pub fn send(&self, message: &OwnedMessage) -> Result<impl Future<Output = Fate> + 'static, KafkaError> {
        if self.open.get() >= self.most {
            return Err(KafkaError::MessageProduction(RDKafkaErrorCode::QueueFull));
        }
        let number = NEXT.with_borrow_mut(|next| {
            let next = next.entry(self.host.name()).or_default();
            *next += 1;
            *next - 1
        });
        let mut record = Record::new(Name::new(message.topic()), number);
        record.partition = Some(message.partition()).filter(|partition| *partition >= 0);
        record.key = message.key().map(Bytes::copy_from_slice);
        record.value = message.payload().map(Bytes::copy_from_slice);
        record.headers = message.headers().cloned().unwrap_or_default().into_pairs();
        record.cause = host::acting_on().unwrap_or(EventId::ROOT);
        let (fate, receiver) = oneshot::channel();
        // The queue lives as long as the process.
        let _ = self.jobs.send(Job { record, fate, open: Open::new(&self.open) });
        Ok(async move { receiver.await.unwrap_or(Err(RDKafkaErrorCode::BrokerDestroy)) })
    }

    /// The client that does the work.
    pub fn kafka(&self) -> &::client::Producer {
        &self.kafka
    }

    /// How many records have no outcome yet.
    pub fn open(&self) -> usize {
        self.open.get()
    }

    /// Waits until all have one; false if some have none in time.
    pub async fn flush(&self, timeout: Duration) -> bool {
        const STEP: Duration = Duration::from_millis(1);
        let done = async {
            while self.open.get() > 0 {
                self.host.sleep(STEP).await;
            }
            // What waits for the last outcome has its turn.
            self.host.sleep(STEP).await;
        };
        self.host.timeout(timeout, done).await.is_ok()
    }

    /// Runs something on the machine of this producer.
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        self.host.spawn("rdkafka delivery", future);
    }
}

/// A record without an outcome.
struct Open(Rc<Cell<usize>>);

impl Open {
    fn new(all: &Rc<Cell<usize>>) -> Open {
        all.set(all.get() + 1);
        Open(all.clone())
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

async fn forward(host: Host, kafka: Rc<::client::Producer>, mut queue: mpsc::UnboundedReceiver<Job>) {
    while let Some(Job { record, fate, open }) = queue.recv().await {
        match kafka.send_reported(record).await {
            Err(error) => drop(fate.send(Err(of_send(error)))),
            Ok(delivery) => {
                host.spawn("rdkafka outcome", async move {
                    let fate_of = |it: ::client::Delivery| {
                        host::act_on(it.cause);
                        match it.outcome {
                            Outcome::Acked { offset } => Ok((it.partition.index, offset)),
                            Outcome::Failed { error } | Outcome::Unknown { error } => Err(of_outcome(error)),
                        }
                    };
                    let known = delivery.await.map_or(Err(RDKafkaErrorCode::BrokerDestroy), fate_of);
                    let _ = fate.send(known);
                    drop(open);
                });
            }
        }
    }
    // As librdkafka does when its handle is destroyed: what is on its way may still arrive.
    kafka.flush().await;
}
