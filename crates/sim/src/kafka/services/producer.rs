//! A service that publishes: MemberService, OrderService and their like.

use std::rc::Rc;
use std::time::Duration;

use broker::Flaw;
use client::{Delivery, Outcome, Producer, ProducerConfig, ProducerFlaws, Record};
use host::Host;
use scenario::{Config, Plan, Renderer};
use tokio::sync::mpsc::UnboundedReceiver;
use trace::Name;

use super::transactional::{Over, Transacting};
use super::{NODE, SharedLedger, bootstrap, direct, settings};

/// Publishes at a constant rate until told to stop; record n depends on (seed, client, n) only.
pub async fn produce(host: Host, plan: &Rc<Plan>, place: usize, index: u32, ledger: SharedLedger) {
    let producer = &plan.producers[place];
    while !ledger.has_topic(plan, &producer.topic) {
        host.sleep(Duration::from_millis(50)).await;
    }
    let publish = match &producer.direct {
        None => {
            let id = producer.transactions.map(|_| host.name());
            Publish::ToKafka(kafka(&host, plan, &producer.name, &producer.config, id))
        }
        Some(_) => Publish::Directly(Rc::default()),
    };
    let mut transacting = None;
    if let (Publish::ToKafka(kafka), Some(transactions)) = (&publish, producer.transactions) {
        let Ok(begun) = Transacting::begin(&host, kafka, transactions).await else { return ledger.give_up(&host) };
        transacting = Some(begun);
    }
    let mut outcomes = match &publish {
        Publish::ToKafka(kafka) if producer.resends => Some(kafka.deliveries()),
        _ => None,
    };
    let interval = Duration::from_nanos(producer.rate.interval().nanos());
    let mut source = Source { topic: Name::new(&producer.topic), renderer: producer.renderer(plan.seed, index) };
    let mut due = host.now();
    let next = ledger.next_number(&host);
    for n in next.get().. {
        host.sleep_until(due).await;
        due += interval;
        if ledger.stop_producing.get() {
            break;
        }
        next.set(n + 1);
        match &publish {
            // Most records need nothing else, and no future is made for them.
            Publish::ToKafka(kafka) if outcomes.is_none() && transacting.is_none() && source.try_send(kafka, n) => {}
            Publish::ToKafka(kafka) => {
                send_again(kafka, outcomes.as_mut(), &mut source).await;
                if publish_one(kafka, &mut source, n, transacting.as_mut()).await.is_err() {
                    return ledger.give_up(&host);
                }
            }
            Publish::Directly(idle) => {
                let (node, plan, idle) = (host.clone(), plan.clone(), idle.clone());
                host.spawn("call", async move {
                    direct::call(node, &plan, &plan.producers[place], (index, n), &idle).await;
                });
            }
        }
    }
    if let Publish::ToKafka(kafka) = &publish {
        if let Some(transacting) = &mut transacting
            && transacting.end(kafka).await.is_err()
        {
            return ledger.give_up(&host);
        }
        kafka.flush().await;
        while send_again(kafka, outcomes.as_mut(), &mut source).await {
            kafka.flush().await;
            host.sleep(PAUSE).await;
        }
    }
    // The service stays up: it has nothing more to say.
    std::future::pending::<()>().await;
}

/// How a record goes out.
enum Publish {
    ToKafka(Producer),
    /// The other service is called for each.
    Directly(Rc<direct::Idle>),
}

/// How long a service waits before it sends again what was given up, when it has nothing else to send.
const PAUSE: Duration = Duration::from_secs(1);

/// Sends again what Kafka's producer has given up since the last time, if the service does that. Returns whether there was any.
async fn send_again(kafka: &Producer, outcomes: Option<&mut UnboundedReceiver<Delivery>>, source: &mut Source) -> bool {
    let Some(outcomes) = outcomes else { return false };
    // What is refused at once is reported at once: it waits for the next time.
    let since: Vec<Delivery> = std::iter::from_fn(|| outcomes.try_recv().ok()).collect();
    let given_up = since.iter().filter(|delivery| !matches!(delivery.outcome, Outcome::Acked { .. }));
    let mut any = false;
    for delivery in given_up {
        any = true;
        source.send(kafka, delivery.sequence).await;
    }
    any
}

async fn publish_one(
    kafka: &Producer,
    source: &mut Source,
    n: u64,
    transacting: Option<&mut Transacting>,
) -> Result<(), Over> {
    let Some(transacting) = transacting else {
        source.send(kafka, n).await;
        return Ok(());
    };
    transacting.before(kafka)?;
    source.send(kafka, n).await;
    transacting.after(kafka).await
}

/// A producer of the service `name`. One that works in transactions has `id`, if its settings say nothing else.
pub(super) fn kafka(host: &Host, plan: &Plan, name: &str, config: &Config, id: Option<Name>) -> Producer {
    let mut settings = settings(config);
    if let Some(id) = id {
        let given = settings.entry("transactional.id".into()).or_insert_with(|| id.to_string());
        *given = given.replace(NODE, host.name().as_str());
    }
    let mut config = ProducerConfig::from_settings(&settings)
        .unwrap_or_else(|error| panic!("the scenario checked the settings of {name}: {error}"));
    let flaws = super::flaws(plan);
    config.flaws = ProducerFlaws {
        resends_in_doubt: true,
        metadata_blip_resets_sequences: flaws.has(Flaw::MetadataBlipResetsSeq),
        leaks_buffer_memory: flaws.has(Flaw::BufferMemoryLeak),
        keeps_former_leader: flaws.has(Flaw::KeepsFormerLeader),
        reuses_lost_sequences: flaws.has(Flaw::LateProduceJoinsNextTxn),
        renews_epoch_within_transaction: flaws.has(Flaw::MidTxnEpochBump),
    };
    Producer::new(host.clone(), bootstrap(plan), config)
}

/// Where a service's records come from.
struct Source {
    topic: Name,
    renderer: Renderer,
}

impl Source {
    /// Hands record `n` over, if that needs no waiting. The client adds its identity, as a header.
    fn try_send(&mut self, kafka: &Producer, n: u64) -> bool {
        let (key, value) = self.renderer.render(n);
        kafka.try_send(self.topic, n, key, value)
    }

    /// Hands record `n` over.
    async fn send(&mut self, kafka: &Producer, n: u64) {
        if !self.try_send(kafka, n) {
            let (key, value) = self.renderer.render(n);
            // An event records a refusal, and the service goes on with the next record.
            let _ = Box::pin(kafka.send(Record::new(self.topic, n).key(key.to_vec()).value(value.to_vec()))).await;
        }
    }
}
