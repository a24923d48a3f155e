//! The state that the harness and the services of one run share.
//!
//! A service is a node that knows only its `Host`. Anything that must outlive its process, such as the next record's number, is kept
//! in the [`Ledger`], as a real service would keep it in its database.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use host::{Host, World};
use scenario::Plan;
use sorted::{Map, Set};
use tokio::sync::Notify;
use trace::{EventId, Name};

use crate::guests::Guests;
use crate::stops::Stops;

/// Handles to the parts of one run. Clones share them.
#[derive(Clone)]
pub(crate) struct Run {
    pub world: World,
    pub plan: Rc<Plan>,
    pub ledger: SharedLedger,
    pub stops: Rc<Stops>,
    pub guests: Rc<Guests>,
}

impl Run {
    pub fn new(world: World, plan: Plan, guests: Guests) -> Run {
        Run { world, plan: Rc::new(plan), ledger: Rc::default(), stops: Rc::default(), guests: Rc::new(guests) }
    }

    /// Registers `node` with the user's code for `service`, and returns false if there is none. The code starts when the topics
    /// exist, as built-in services do.
    pub fn add_user_service(&self, service: &str, node: &str) -> bool {
        let Some(body) = self.guests.body(service) else { return false };
        let ledger = self.ledger.clone();
        self.world.add_node(node, move |host| {
            let (ledger, body) = (ledger.clone(), body.clone());
            Box::pin(async move {
                while ledger.topics_ready.get().is_none() {
                    host.sleep(Duration::from_millis(50)).await;
                }
                body(host).await;
            })
        });
        true
    }
}

/// A shared ledger.
pub type SharedLedger = Rc<Ledger>;

/// What services and runner share.
#[derive(Default)]
pub struct Ledger {
    /// Whether the topics exist: services start working then.
    pub topics_ready: Cell<Option<EventId>>,
    /// Why setup gave up.
    pub setup_failed: RefCell<Option<String>>,
    /// Whether producers should stop.
    pub stop_producing: Cell<bool>,
    /// The next record's number of each producing node.
    next: RefCell<Map<Name, Rc<Cell<u64>>>>,
    /// How long consumers work on a record while a fault slows them.
    pub pace: RefCell<Map<Name, Duration>>,
    /// Services whose process gave up, for their supervisor.
    pub gave_up: RefCell<Vec<Name>>,
    /// One more did.
    pub one_gave_up: Notify,
    /// How often brokers came back under another address.
    pub moves: RefCell<Map<Name, u16>>,
    /// What faults ask of operators, by the fault's place in the plan.
    pub errands: RefCell<Map<usize, Rc<Errand>>>,
    /// The topics that faults have created.
    pub created: RefCell<Set<String>>,
}

impl Ledger {
    /// Whether an operator has created this topic, before the run or as a fault asked.
    pub fn has_topic(&self, plan: &scenario::Plan, topic: &str) -> bool {
        self.topics_ready.get().is_some()
            && (!plan.is_created_by_a_fault(topic) || self.created.borrow().contains(topic))
    }

    /// A process gives up; its supervisor may start it again.
    pub fn give_up(&self, host: &Host) {
        self.gave_up.borrow_mut().push(host.name());
        self.one_gave_up.notify_one();
    }

    /// The number of a node's next record.
    pub fn next_number(&self, host: &Host) -> Rc<Cell<u64>> {
        self.next.borrow_mut().entry(host.name()).or_default().clone()
    }

    /// Takes that number.
    pub fn take_number(&self, host: &Host) -> u64 {
        let next = self.next_number(host);
        next.replace(next.get() + 1)
    }

    /// Works on one record: as long as the service needs, or as a fault makes it need.
    pub async fn work(&self, host: &Host, own: Duration) {
        let time = self.time_per_record(host, own);
        if !time.is_zero() {
            host.sleep(time).await;
        }
    }

    /// How long [`Ledger::work`] takes now.
    pub fn time_per_record(&self, host: &Host, own: Duration) -> Duration {
        self.pace.borrow().get(&host.name()).copied().unwrap_or(own)
    }
}

/// What an operator is asked to do, and how far it has come.
#[derive(Default)]
pub struct Errand {
    /// The fault that asks.
    pub asked: Cell<EventId>,
    /// Whether the cluster has done it: deleted the topic, or created it.
    pub answered: Cell<bool>,
    /// Whether it is too late to begin with it.
    pub too_late: Cell<bool>,
    /// Why the last attempt failed.
    pub failure: RefCell<Option<String>>,
    /// Notified when the operator has nothing left to do.
    pub done: Notify,
}

impl Errand {
    /// Waits until there is nothing left to do.
    pub async fn finished(&self) {
        self.done.notified().await;
    }
}
