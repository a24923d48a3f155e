//! Configures and starts a broker, a KRaft controller or a ZooKeeper node on its own thread.

use std::future::{Future, pending};
use std::io;
use std::time::Duration;

use broker::{BrokerConfig, Flaws};
use host::real::{Limits, NodeOptions, NodeThread};
use host::{Address, Host};
use tokio::sync::oneshot;
use trace::EventId;
use zookeeper::MemberConfig;

use super::directory::LOG_DIR;
use super::layout::{CONTROLLER_PORT, KAFKA_PORT, ZOOKEEPER_PORT};
use crate::{ClusterSettings, Node, Options};

/// How soon a broker tries again to register that finds the registration of its former session.
const RESTART: Duration = Duration::from_millis(500);

/// The connection limits of a node. The settings apply to brokers only.
pub(crate) fn limits(settings: &ClusterSettings, node: Node) -> Limits {
    match node {
        Node::Member(_) | Node::Controller(_) => Limits::default(),
        Node::Broker(_) => settings.limits(),
    }
}

/// Starts the node's thread. The node shuts down cleanly when `asked` receives a message.
pub(crate) fn start(
    cluster: &Options,
    node: Node,
    options: NodeOptions,
    asked: oneshot::Receiver<()>,
) -> io::Result<NodeThread> {
    match node {
        Node::Member(id) => {
            let config = member_config(cluster, id);
            NodeThread::start(options, |host| Box::pin(run_member(host, config, asked)))
        }
        Node::Controller(id) => {
            let config = controller_config(cluster, id);
            NodeThread::start(options, |host| Box::pin(run_controller(host, config, asked)))
        }
        Node::Broker(id) => {
            let config = broker_config(cluster, id);
            NodeThread::start(options, |host| {
                let stop = asked_to_end(host.started(), asked);
                Box::pin(broker::run_broker_until(host, config, stop))
            })
        }
    }
}

fn member_config(cluster: &Options, id: u32) -> MemberConfig {
    let mut config = MemberConfig::new(id, cluster.layout.members());
    cluster.settings.apply(&mut config);
    config
}

fn controller_config(cluster: &Options, id: u32) -> BrokerConfig {
    let advertised = Address::new(Node::Controller(id).name(), CONTROLLER_PORT);
    let id = broker::BEFORE_CONTROLLERS + id as i32;
    BrokerConfig { id, port: CONTROLLER_PORT, advertised, ..broker_config(cluster, 1) }
}

fn broker_config(cluster: &Options, id: i32) -> BrokerConfig {
    let members = cluster.layout.members();
    BrokerConfig {
        id,
        rack: None,
        port: KAFKA_PORT,
        advertised: cluster.layout.advertised(id),
        zookeeper: members.values().map(|member| Address::new(*member, ZOOKEEPER_PORT)).collect(),
        controllers: cluster.layout.controllers(),
        settings: cluster.settings.brokers().clone(),
        flaws: Flaws::NONE,
        data: LOG_DIR.into(),
        restart: Some(RESTART),
    }
}

/// Done when the node is asked to end. Who goes away without asking never asks.
async fn asked_to_end(started: EventId, asked: oneshot::Receiver<()>) -> EventId {
    match asked.await {
        Ok(()) => started,
        Err(_) => pending().await,
    }
}

/// A controller has nothing to hand over: when it is gone, the others elect another.
async fn run_controller(host: Host, config: BrokerConfig, asked: oneshot::Receiver<()>) {
    let stop: std::pin::Pin<Box<dyn Future<Output = EventId>>> = Box::pin(asked_to_end(host.started(), asked));
    tokio::select! {
        biased;
        cause = stop => host.exit(cause),
        () = broker::run_controller_node(host.clone(), config) => {}
    }
}

/// A member has nothing to hand over: each of its transactions is durable already.
async fn run_member(host: Host, config: MemberConfig, asked: oneshot::Receiver<()>) {
    let stop: std::pin::Pin<Box<dyn Future<Output = EventId>>> = Box::pin(asked_to_end(host.started(), asked));
    tokio::select! {
        biased;
        cause = stop => host.exit(cause),
        () = zookeeper::run_member(host.clone(), config) => {}
    }
}
