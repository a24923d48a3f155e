//! Puts the plan's nodes into the world: the ensemble, the brokers, the services.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::pending;
use std::rc::Rc;

use broker::{BEFORE_CONTROLLERS, BrokerConfig, Flaw, Flaws};
use host::sim::Latency;
use host::{Address, Host, LocalBoxFuture, World};
use scenario::{Plan, Scope};
use tokio::sync::oneshot;
use trace::{EventId, Name};
use zookeeper::MemberConfig;

use crate::guests::{Body, Guests};
use crate::services::{self, KAFKA_PORT, SharedLedger};

/// The node that creates the topics.
pub const SETUP: &str = "setup";
/// The node that reads everything at the end.
pub const AUDITOR: &str = "auditor";

/// A scenario's latency as the host wants it.
pub fn latency(latency: &scenario::Latency) -> Latency {
    Latency { p50_ns: latency.p50.nanos(), p99_ns: latency.p99.nanos() }
}

/// How to ask running processes to end. One that was asked is still known, without its sender.
#[derive(Default)]
pub struct Stops(RefCell<BTreeMap<Name, Option<oneshot::Sender<EventId>>>>);

impl Stops {
    /// Asks a node to end, because of `cause`; one that is about to end goes on with that. False if it cannot be asked.
    pub fn ask(&self, node: Name, cause: EventId) -> bool {
        let mut all = self.0.borrow_mut();
        let Some(running) = all.get_mut(&node) else { return false };
        if let Some(sender) = running.take() {
            // Its process may have ended just now.
            let _ = sender.send(cause);
        }
        true
    }

    /// What a process that has just started waits for.
    async fn asked(self: Rc<Self>, node: Name) -> EventId {
        let (sender, receiver) = oneshot::channel();
        self.0.borrow_mut().insert(node, Some(sender));
        match receiver.await {
            Ok(cause) => cause,
            // The next incarnation has taken its place.
            Err(_) => pending().await,
        }
    }
}

/// Runs the machine that its host is named after, such as `broker-1`, in place of the plan's node, until it is asked to end.
pub type Machine = Rc<dyn Fn(Host, LocalBoxFuture<EventId>) -> LocalBoxFuture<()>>;

/// Registers the brokers and those who keep their metadata, as machines that are not ours. None is started.
pub fn add_machines(world: &World, plan: &Plan, stops: &Rc<Stops>, machine: &Machine) {
    for group in [plan.cluster.keepers().group, "brokers"] {
        for name in plan.group(group).unwrap_or_default().iter().map(|name| Name::new(name)) {
            // Brokers that are controllers as well are in both groups.
            if !world.nodes().contains(&name) {
                let (machine, stops) = (machine.clone(), stops.clone());
                world.add_node(name, move |host| machine(host, Box::pin(stops.clone().asked(name))));
            }
        }
    }
}

/// Registers the brokers and those who keep their metadata. None is started.
pub fn add_cluster(world: &World, plan: &Rc<Plan>, ledger: &SharedLedger, stops: &Rc<Stops>) {
    let members: BTreeMap<u32, Name> =
        (1..=plan.cluster.zookeepers).map(|id| (id, Name::new(&format!("zk-{id}")))).collect();
    for id in members.keys().copied() {
        let config = member_config(plan, id, members.clone());
        world.add_node(&format!("zk-{id}"), move |host| Box::pin(zookeeper::run_member(host, config.clone())));
    }
    for id in (1..=plan.cluster.controllers).filter(|_| !plan.cluster.combined) {
        let config = controller_config(plan, id);
        world.add_node(&format!("controller-{id}"), move |host| broker::run_controller_node(host, config.clone()));
    }
    for id in 1..=plan.cluster.brokers {
        let config = broker_config(plan, id);
        let (name, stops, ledger) = (trace::broker_name(id as i32), stops.clone(), ledger.clone());
        world.add_node(name.as_str(), move |host| {
            let advertised = ledger.address(name);
            let config = BrokerConfig { port: advertised.port, advertised, ..config.clone() };
            Box::pin(broker::run_broker_until(host, config, stops.clone().asked(name)))
        });
    }
}

/// Registers the services, the operators, and those who set up and read at the end. None is started.
pub fn add_services(world: &World, plan: &Rc<Plan>, ledger: &SharedLedger, stops: &Rc<Stops>, guests: &Guests) {
    for place in 0..plan.producers.len() {
        for index in 0..plan.producers[place].count {
            let name = format!("{}-{index}", plan.producers[place].name);
            if let Some(body) = guests.body(&plan.producers[place].name) {
                add_guest(world, &name, ledger, body);
                continue;
            }
            add_service(world, &name, plan, ledger, move |host, plan, ledger| {
                Box::pin(async move { services::produce(host, &plan, place, index, ledger).await })
            });
        }
    }
    for place in 0..plan.consumers.len() {
        for name in plan.group(&plan.consumers[place].name).unwrap_or_default() {
            if let Some(body) = guests.body(&plan.consumers[place].name) {
                add_guest(world, &name, ledger, body);
                continue;
            }
            let (node, stops) = (Name::new(&name), stops.clone());
            add_service(world, &name, plan, ledger, move |host, plan, ledger| {
                // Asked only while it is a member of a group: another has nobody to say goodbye to, and is killed.
                let stop = stops.clone().asked(node);
                Box::pin(async move {
                    let consumer = &plan.consumers[place];
                    match &consumer.output {
                        Some(output) => services::process(host, &plan, (consumer, output), ledger, stop).await,
                        None => services::consume(host, &plan, consumer, ledger, stop).await,
                    }
                })
            });
        }
    }
    for (place, fault) in plan.faults.iter().enumerate() {
        if fault.kind.operated_topic().is_some() {
            add_service(world, services::operator(fault).as_str(), plan, ledger, move |host, plan, ledger| {
                Box::pin(async move { services::operate(host, &plan, place, ledger).await })
            });
        }
    }
    add_service(world, SETUP, plan, ledger, |host, plan, ledger| {
        Box::pin(async move { services::create_topics(host, &plan, ledger).await })
    });
    add_service(world, AUDITOR, plan, ledger, |host, plan, ledger| {
        Box::pin(async move { services::audit(host, &plan, ledger).await })
    });
}

type Service = std::pin::Pin<Box<dyn Future<Output = ()>>>;

fn add_service(
    world: &World,
    name: &str,
    plan: &Rc<Plan>,
    ledger: &SharedLedger,
    boot: impl Fn(Host, Rc<Plan>, SharedLedger) -> Service + 'static,
) {
    let (plan, ledger) = (plan.clone(), ledger.clone());
    world.add_node(name, move |host| boot(host, plan.clone(), ledger.clone()));
}

/// A guest begins when the topics are there, as the plan's own services do.
fn add_guest(world: &World, name: &str, ledger: &SharedLedger, body: Body) {
    let ledger = ledger.clone();
    world.add_node(name, move |host| {
        let (ledger, body) = (ledger.clone(), body.clone());
        Box::pin(async move {
            while ledger.topics_ready.get().is_none() {
                host.sleep(std::time::Duration::from_millis(50)).await;
            }
            body(host).await;
        })
    });
}

fn member_config(plan: &Plan, id: u32, members: BTreeMap<u32, Name>) -> MemberConfig {
    let config = &plan.cluster.config;
    let mut member = MemberConfig::new(id, members);
    member.tick_time_ms = config.integer("tickTime") as u32;
    member.init_limit = config.integer("initLimit") as u32;
    member.sync_limit = config.integer("syncLimit") as u32;
    member.snap_count = config.integer("snapCount") as u32;
    member.min_session_timeout_ms = u32::try_from(config.integer("minSessionTimeout")).ok();
    member.max_session_timeout_ms = u32::try_from(config.integer("maxSessionTimeout")).ok();
    member.flaws.snapshot_ahead_of_its_tree = flaws(plan).has(Flaw::SnapshotAheadOfItsTree);
    member
}

/// The flaws that the plan switches on: brokers' and clients'.
pub fn flaws(plan: &Plan) -> Flaws {
    Flaws::parse(plan.cluster.flaws.iter().map(String::as_str))
        .unwrap_or_else(|error| panic!("the scenario says that this flaw is built: {error}"))
}

/// The port that controllers listen on.
const CONTROLLER_PORT: u16 = 9093;

/// KRaft's controllers by their ids.
fn voters(plan: &Plan) -> BTreeMap<i32, Address> {
    let stem = plan.cluster.keepers().stem;
    let address = |id: u32| Address::new(format!("{stem}-{id}").as_str(), CONTROLLER_PORT);
    // A broker that is a controller as well has one id.
    let first = if plan.cluster.combined { 0 } else { BEFORE_CONTROLLERS };
    (1..=plan.cluster.controllers).map(|id| (first + id as i32, address(id))).collect()
}

fn controller_config(plan: &Plan, id: u32) -> BrokerConfig {
    let advertised = Address::new(format!("controller-{id}").as_str(), CONTROLLER_PORT);
    let id = BEFORE_CONTROLLERS + id as i32;
    // A broker's own settings do not reach the controllers.
    let settings = services::settings(&plan.cluster.config.only(Scope::Broker));
    BrokerConfig { id, port: CONTROLLER_PORT, advertised, rack: None, settings, ..broker_config(plan, 1) }
}

/// Where a broker's first log directory is.
const DATA: &str = "data";

/// Where a broker's log directories are.
pub fn log_dirs(cluster: &scenario::Cluster) -> Vec<String> {
    broker::log_dirs(DATA, cluster.log_dirs() as usize)
}

fn broker_config(plan: &Plan, id: u32) -> BrokerConfig {
    let name = format!("broker-{id}");
    let mut settings = services::settings(&plan.cluster.broker_config(id));
    if let Some(topic) = plan.topics.iter().find(|topic| topic.name == scenario::OFFSETS_TOPIC) {
        settings.insert("offsets.topic.num.partitions".into(), topic.partitions.to_string());
    }
    if let Some(topic) = plan.topics.iter().find(|topic| topic.name == scenario::TRANSACTIONS_TOPIC) {
        settings.insert("transaction.state.log.num.partitions".into(), topic.partitions.to_string());
    }
    BrokerConfig {
        id: id as i32,
        rack: plan.cluster.rack(id).map(str::to_owned),
        port: KAFKA_PORT,
        advertised: Address::new(&name, KAFKA_PORT),
        zookeeper: (1..=plan.cluster.zookeepers).map(|id| Address::new(&format!("zk-{id}"), 2181)).collect(),
        controllers: voters(plan),
        settings,
        flaws: flaws(plan),
        data: DATA.into(),
        restart: plan.cluster.restart.map(|restart| std::time::Duration::from_nanos(restart.nanos())),
    }
}
