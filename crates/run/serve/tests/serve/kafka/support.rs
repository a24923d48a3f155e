//! Runs a test cluster in this process, on free ports.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use host::real::{NodeExit, SharedRecorder};
use serve::{
    Cluster, ClusterSettings, ClusterSetup, DataDirectory, ExitedNode, KafkaSetup, Layout, LayoutOptions, Node,
    Options, Probe,
};
use trace::{Event, EventKind, Mode};

use super::load::{DEADLINE, until};

/// Short sessions, so that killed nodes are detected within seconds.
const SETTINGS: [&str; 2] = ["tickTime=1000", "zookeeper.session.timeout.ms=6000"];

pub struct TestCluster {
    pub cluster: Cluster,
    pub layout: Layout,
    pub data: DataDirectory,
    recorder: SharedRecorder,
    settings: ClusterSettings,
    events: Vec<Event>,
}

impl TestCluster {
    /// Starts a cluster and waits until it is ready.
    pub fn start(brokers: u32, zookeepers: u32, settings: &[&str]) -> TestCluster {
        TestCluster::start_with(Layout::new(&layout_options(brokers, zookeepers)).unwrap(), parse(brokers, settings))
    }

    /// Starts a cluster with one KRaft controller and waits until it is ready.
    pub fn start_kraft(brokers: u32, settings: &[&str]) -> TestCluster {
        let layout = Layout::with_controllers(&layout_options(brokers, 0), 1, 0).unwrap();
        TestCluster::start_with(layout, parse(brokers, settings).with_controllers())
    }

    fn start_with(layout: Layout, settings: ClusterSettings) -> TestCluster {
        let data = DataDirectory::open(None).unwrap();
        let recorder = SharedRecorder::new(Mode::None);
        let cluster = build(&layout, &settings, data.path(), &recorder);
        let mut served = TestCluster { cluster, layout, data, recorder, settings, events: Vec::new() };
        served.start_all();
        served
    }

    /// Starts polling these nodes until they are ready.
    pub fn probe(&self, nodes: &[Node]) -> Probe {
        KafkaSetup { layout: self.layout.clone(), settings: self.settings.clone() }.probe(nodes)
    }

    fn start_all(&mut self) {
        let nodes = self.layout.nodes();
        nodes.iter().for_each(|node| self.cluster.start(*node).unwrap());
        self.wait_until_ready(&nodes);
    }

    /// Shuts down all nodes and starts a new cluster on the same data, as another process would.
    pub fn restart(mut self) -> TestCluster {
        self.shut_down();
        let TestCluster { cluster, layout, data, recorder, settings, events } = self;
        drop(cluster); // unlocks the folders
        let cluster = build(&layout, &settings, data.path(), &recorder);
        let mut served = TestCluster { cluster, layout, data, recorder, settings, events };
        served.start_all();
        served
    }

    pub fn wait_until_ready(&self, nodes: &[Node]) {
        let probe = self.probe(nodes);
        until("the cluster is ready", || probe.is_ready());
    }

    /// Shuts down one node and asserts that it exits cleanly.
    pub fn stop(&mut self, node: Node) {
        assert!(self.cluster.stop(node));
        let exited = self.cluster.wait(node, DEADLINE, &mut || ()).unwrap();
        assert_eq!(exited, ExitedNode { node, end: NodeExit::Exited, asked: true });
    }

    /// Shuts down all nodes and asserts that each exits cleanly.
    pub fn shut_down(&mut self) {
        for exited in self.cluster.shut_down(Duration::from_secs(60), &mut || ()) {
            assert_eq!(exited.end, NodeExit::Exited, "{}", exited.node);
        }
    }

    /// All events so far.
    pub fn events(&mut self) -> &[Event] {
        let mut fresh = Vec::new();
        self.recorder.take_events(&mut fresh);
        self.events.append(&mut fresh);
        &self.events
    }

    /// Asserts that no node has exited unexpectedly or panicked.
    pub fn assert_alive(&mut self) {
        assert_eq!(self.cluster.take_exited(), []);
        let panicked = self.events().iter().find(|event| matches!(event.kind, EventKind::NodePanicked { .. }));
        assert_eq!(panicked, None);
    }
}

fn layout_options(brokers: u32, zookeepers: u32) -> LayoutOptions {
    LayoutOptions {
        brokers,
        zookeepers,
        port: 0,
        zookeeper_port: 0,
        bind: IpAddr::from([127, 0, 0, 1]),
        advertise: None,
    }
}

fn parse(brokers: u32, settings: &[&str]) -> ClusterSettings {
    let given: Vec<String> = SETTINGS.iter().chain(settings).map(|setting| (*setting).to_owned()).collect();
    ClusterSettings::parse(brokers, &given).unwrap()
}

fn build(layout: &Layout, settings: &ClusterSettings, data: &Path, recorder: &SharedRecorder) -> Cluster {
    Cluster::new(Options {
        layout: layout.clone(),
        settings: settings.clone(),
        data: data.to_owned(),
        recorder: recorder.clone(),
    })
}
