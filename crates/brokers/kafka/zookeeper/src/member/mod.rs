//! Configures and starts one member of the ensemble. `shell` does the I/O for the member's state machines.

mod four_letter_words;
mod leader_sessions;
mod shell;
mod vote_sender;

use std::collections::BTreeMap;

use host::{Host, Listener, LocalBoxFuture};
use tokio::sync::mpsc;
use trace::Name;

use crate::framing;
use crate::server::SessionTimeoutLimits;
use shell::{Input, Member, Port};

/// A member's configuration. All members of an ensemble must have the same `members`, ports and limits.
#[derive(Clone, Debug)]
pub struct MemberConfig {
    /// This member's id (`myid`).
    pub id: u32,
    /// The node of each member, including this one. An odd number of members, at most 7.
    pub members: BTreeMap<u32, Name>,
    /// The port for client connections (`clientPort`).
    pub client_port: u16,
    /// The port on which the leader accepts followers.
    pub quorum_port: u16,
    /// The port for election notifications.
    pub election_port: u16,
    /// The basic unit of time (`tickTime`). By default, session timeouts are 2 to 20 ticks.
    pub tick_time_ms: u32,
    /// The timeout for discovery and synchronization, in ticks (`initLimit`).
    pub init_limit: u32,
    /// How long a leader or follower may be silent, in ticks (`syncLimit`).
    pub sync_limit: u32,
    /// The minimum session timeout (`minSessionTimeout`). `None` means 2 ticks.
    pub min_session_timeout_ms: Option<u32>,
    /// The maximum session timeout (`maxSessionTimeout`). `None` means 20 ticks.
    pub max_session_timeout_ms: Option<u32>,
    /// The number of transactions between snapshots (`snapCount`).
    pub snap_count: u32,
    /// The directory for the log, snapshots and epoch files (`dataDir`).
    pub data_dir: String,
    /// The enabled flaws. Not a ZooKeeper setting.
    pub flaws: MemberFlaws,
}

/// Historical flaws of ensemble members. All are off by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct MemberFlaws {
    /// A snapshot lacks the changes of the transaction that it is named after (ZOOKEEPER-3127). A member that restarts
    /// from it never applies that transaction.
    pub snapshot_ahead_of_its_tree: bool,
}

impl MemberConfig {
    /// ZooKeeper's sample configuration for member `id`: `tickTime` 2 s, `initLimit` 10, `syncLimit` 5.
    pub fn new(id: u32, members: BTreeMap<u32, Name>) -> MemberConfig {
        MemberConfig {
            id,
            members,
            client_port: 2181,
            quorum_port: 2888,
            election_port: 3888,
            tick_time_ms: 2000,
            init_limit: 10,
            sync_limit: 5,
            min_session_timeout_ms: None,
            max_session_timeout_ms: None,
            snap_count: 10_000,
            data_dir: "zk".to_owned(),
            flaws: MemberFlaws::default(),
        }
    }

    /// The range to which requested session timeouts are clamped.
    pub(crate) fn session_timeout_limits(&self) -> SessionTimeoutLimits {
        let min_timeout_ms = self.min_session_timeout_ms.unwrap_or(self.tick_time_ms.saturating_mul(2));
        let max_timeout_ms = self.max_session_timeout_ms.unwrap_or(self.tick_time_ms.saturating_mul(20));
        SessionTimeoutLimits { min_timeout_ms, max_timeout_ms: max_timeout_ms.max(min_timeout_ms) }
    }
}

/// Runs a member. The future never completes. The process exits if the disk fails or a port cannot be bound.
///
/// # Panics
/// If `members` does not contain this member's id, or `tick_time_ms` is below 2.
pub fn run_member(host: Host, config: MemberConfig) -> LocalBoxFuture<()> {
    Box::pin(async move {
        assert!(config.members.contains_key(&config.id), "member {} is not in its own ensemble", config.id);
        assert!(config.tick_time_ms > 1, "a tick takes at least two milliseconds");
        if start(&host, config).await.is_err() {
            host.exit(host.started());
        }
        std::future::pending::<()>().await;
    })
}

async fn start(host: &Host, config: MemberConfig) -> std::io::Result<()> {
    let (mailbox, inputs) = mpsc::unbounded_channel();
    let election = host.listen(config.election_port, framing::quorum()).await?;
    let quorum = host.listen(config.quorum_port, framing::quorum()).await?;
    let client = host.listen(config.client_port, framing::client()).await?;
    let member = Member::open(host.clone(), config, mailbox.clone()).await?;
    for (port, listener) in [(Port::Election, election), (Port::Quorum, quorum), (Port::Client, client)] {
        host.spawn("accept", accept(port, listener, mailbox.clone()));
    }
    member.run(inputs).await
}

async fn accept(port: Port, listener: Listener, mailbox: mpsc::UnboundedSender<Input>) {
    loop {
        let connection = listener.accept().await;
        if mailbox.send(Input::Accepted(port, connection)).is_err() {
            return;
        }
    }
}
