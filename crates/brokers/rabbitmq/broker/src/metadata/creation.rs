//! Adds a queue to the metadata: chooses its type and its nodes, and waits until they have started it.

use amqp::v091::{AMQPValue, Exception, ReplyCode};
use rabbitmq_definitions::{Target, effective_arguments, is_mirroring, text};
use rabbitmq_metadata::{Command, Metadata, Outcome, Queue, QueueKind, VirtualHost};
use rabbitmq_queue::{Declaration, Kind};
use trace::{BrokerList, QueueType};

use crate::cluster::{PeerMessage, SETUP_TIME};
use crate::config::{Config, LeaderLocator};
use crate::context::{ConnectionKey, NodeId, QueueId};
use crate::handle::Handle;
use crate::node::Node;

impl Handle {
    /// Adds a queue to the metadata. Returns false if another client was first.
    pub async fn create_queue(
        &self,
        declaration: &Declaration,
        kind: Kind,
        owner: Option<ConnectionKey>,
    ) -> Result<bool, Exception> {
        let (members, incarnation, node_name) = self.with(|node| {
            let members = node.choose_members(declaration, kind);
            let incarnation = node.ctx.peers.incarnation(members[0]).unwrap_or(node.ctx.incarnation);
            (members, incarnation, node.ctx.node_name())
        });
        let record = Queue {
            id: 0,
            vhost: declaration.name.vhost.clone(),
            name: declaration.name.name.clone(),
            durable: declaration.durable,
            auto_delete: declaration.auto_delete,
            owner,
            arguments: declaration.arguments.clone(),
            kind: kind.into(),
            members: members.iter().map(|node| node.cast_unsigned()).collect(),
            incarnation: incarnation.into(),
        };
        let (prefix, name) = (if kind == Kind::Quorum { "quorum " } else { "" }, &declaration.name);
        let timeout = format!(
            "Could not declare {prefix}{name} on node '{node_name}' because the metadata store operation timed out"
        );
        let outcome = self.change(Command::DeclareQueue(record)).await;
        let outcome = outcome.unwrap_or_else(|| Err(Exception::new(ReplyCode::InternalError, timeout)));
        let Outcome::QueueCreated(queue) = outcome? else { return Ok(false) };
        if kind == Kind::Quorum {
            self.wait_for_members(queue.id, &members).await;
        }
        Ok(true)
    }

    /// Waits until each member of a new quorum queue has started or is unreachable, and then briefly for its leader.
    async fn wait_for_members(&self, queue: QueueId, members: &[NodeId]) {
        self.with(|node| {
            for member in members.iter().filter(|member| node.ctx.is_running(**member)).collect::<Vec<_>>() {
                node.starting_members.insert((queue, *member));
                node.ctx.send_or_connect(*member, PeerMessage::StartQueue { queue });
            }
        });
        self.wait_until(|node| !members.iter().any(|member| node.starting_members.contains(&(queue, *member)))).await;
        let has_leader =
            |node: &Node| node.metadata.queue(queue).is_none_or(|info| node.clients.leader(info).is_some());
        let _ = self.host.timeout(SETUP_TIME, self.wait_until(has_leader)).await;
    }
}

impl Node {
    /// Adds a generated name and the default queue type, where they are missing and the type fits.
    pub fn complete_declaration(&mut self, declaration: &mut Declaration) {
        if declaration.name.name.is_empty() {
            declaration.name.name = self.ctx.random_name("amq.gen");
        }
        add_default_type(declaration, &self.metadata.state, &self.ctx.config);
    }

    /// Chooses a new queue's nodes, its home or first leader first. Connected nodes with few queues are preferred.
    fn choose_members(&self, declaration: &Declaration, kind: Kind) -> Vec<NodeId> {
        let (ctx, settings) = (&self.ctx, self.ctx.settings());
        let size = match kind {
            Kind::Classic => 1,
            Kind::Quorum => declaration.initial_group_size().unwrap_or(settings.quorum_queue_initial_cluster_size),
        };
        let (name, version) = (&declaration.name, ctx.queue_version());
        let vhost = self.metadata.state.vhost(&name.vhost);
        let policy = vhost.map(|it| it.select_policies(&name.name, Target::Queue(kind, version)).definition());
        let policy = policy.unwrap_or_default();
        let arguments = effective_arguments(&declaration.arguments, &policy, kind, version);
        let locator = ["x-queue-leader-locator", "x-queue-master-locator"].map(|key| arguments.inner().get(key));
        let is_balanced = match locator.into_iter().flatten().find_map(text) {
            Some(locator) => ["balanced", "random", "least-leaders", "min-masters"].contains(&locator),
            None => settings.queue_leader_locator == LeaderLocator::Balanced,
        };
        let mut nodes = ctx.nodes();
        if size < nodes.len() && size > 1 {
            let replicas = |node: &NodeId| self.metadata.queues().filter(|queue| queue.members.contains(node)).count();
            nodes.sort_by_cached_key(|node| (!ctx.is_connected(*node), replicas(node)));
        }
        let leaders =
            |node: &NodeId| self.metadata.queues().filter(|queue| self.clients.leader(queue) == Some(*node)).count();
        let candidates = nodes
            .iter()
            .copied()
            .filter(|node| is_balanced && !declaration.exclusive && ctx.is_connected(*node) && ctx.is_running(*node));
        let leader = candidates.min_by_key(leaders).unwrap_or(ctx.id);
        sorted::sort_by_key(&mut nodes, |node| *node != leader);
        let is_mirrored = kind == Kind::Classic
            && !declaration.exclusive
            && (is_mirroring(&policy) || settings.ha_policy_pattern.as_ref().is_some_and(|it| it.matches(&name.name)));
        if !is_mirrored {
            nodes.truncate(size.clamp(1, BrokerList::CAPACITY));
        }
        nodes
    }
}

/// Makes a declaration without `x-queue-type` that of a quorum queue, if that is the default of its virtual host or
/// else of the node, and its flags permit that.
pub(super) fn add_default_type(declaration: &mut Declaration, metadata: &Metadata, config: &Config) {
    let of_vhost = metadata.vhost(&declaration.name.vhost).and_then(VirtualHost::default_queue_kind);
    let of_node = config.settings.default_queue_type == QueueType::Quorum;
    let fits = declaration.durable && !declaration.auto_delete && !declaration.arguments.contains_key("x-queue-type");
    if fits && of_vhost.map_or(of_node, |kind| kind == QueueKind::Quorum) {
        declaration.arguments.insert("x-queue-type".into(), AMQPValue::LongString("quorum".into()));
    }
}
