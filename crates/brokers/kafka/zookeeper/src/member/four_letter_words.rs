//! Responds to four-letter words, ZooKeeper's plain-text admin commands, in ZooKeeper's format.

use std::fmt::Write;

use crate::member::MemberConfig;
use crate::server::Server;

/// The reported version. Compatibility is checked against the clients of this ZooKeeper release.
const VERSION: &str = concat!("3.8.0-odradek-", env!("CARGO_PKG_VERSION"));

/// Limits the output of `stat`, which must fit into one frame.
const MAX_LISTED_CLIENTS: usize = 10_000;

/// The role that a serving member reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Mode {
    /// The only member of its ensemble.
    Standalone,
    Leader,
    Follower,
}

impl Mode {
    fn name(self) -> &'static str {
        match self {
            Mode::Standalone => "standalone",
            Mode::Leader => "leader",
            Mode::Follower => "follower",
        }
    }
}

/// Builds the response to a command. Latencies are omitted because `Server` has no clock, and clients are listed by
/// name because members do not know addresses.
pub(super) fn respond(word: &str, server: &Server, config: &MemberConfig, mode: Mode) -> String {
    match word {
        "ruok" => "imok".to_owned(),
        "srvr" => format!("{}{}", version(), summary(server, mode)),
        "stat" => format!("{}Clients:\n{}\n{}", version(), clients(server), summary(server, mode)),
        "mntr" => metrics(server, config, mode),
        "conf" => configuration(config),
        "envi" => format!("Environment:\nzookeeper.version={VERSION}\n"),
        _ => format!("{word} is not executed because it is not in the whitelist.\n"),
    }
}

fn version() -> String {
    format!("Zookeeper version: {VERSION}\n")
}

fn clients(server: &Server) -> String {
    let line = |client: crate::server::ConnectionStats| {
        let (peer, queued) = (client.peer, client.outstanding);
        format!(" /{peer}[1](queued={queued},recved={},sent={})\n", client.received, client.sent)
    };
    server.connections().take(MAX_LISTED_CLIENTS).map(line).collect()
}

fn summary(server: &Server, mode: Mode) -> String {
    let (received, sent) = server.traffic();
    let outstanding: usize = server.connections().map(|client| client.outstanding).sum();
    format!(
        "Received: {received}\nSent: {sent}\nConnections: {}\nOutstanding: {outstanding}\nZxid: {:#x}\nMode: {}\nNode count: {}\n",
        server.connections().count(),
        server.tree().last_zxid().0,
        mode.name(),
        server.tree().size().nodes,
    )
}

fn metrics(server: &Server, config: &MemberConfig, mode: Mode) -> String {
    let (size, (received, sent)) = (server.tree().size(), server.traffic());
    let outstanding: usize = server.connections().map(|client| client.outstanding).sum();
    let mut text = format!("zk_version\t{VERSION}\nzk_server_state\t{}\n", mode.name());
    let numbers = [
        ("peer_id", config.id as usize),
        ("packets_received", received as usize),
        ("packets_sent", sent as usize),
        ("num_alive_connections", server.connections().count()),
        ("outstanding_requests", outstanding),
        ("znode_count", size.nodes),
        ("watch_count", server.watch_count()),
        ("ephemerals_count", size.ephemerals),
        ("approximate_data_size", size.bytes),
        ("global_sessions", server.tree().sessions().count()),
        ("quorum_size", config.members.len()),
    ];
    for (name, number) in numbers {
        writeln!(text, "zk_{name}\t{number}").expect("text takes any write");
    }
    text
}

fn configuration(config: &MemberConfig) -> String {
    let (tick, limits) = (config.tick_time_ms, config.session_timeout_limits());
    let numbers = [
        ("tickTime", tick),
        ("minSessionTimeout", limits.min_timeout_ms),
        ("maxSessionTimeout", limits.max_timeout_ms),
        ("serverId", config.id),
        ("initLimit", config.init_limit),
        ("syncLimit", config.sync_limit),
    ];
    numbers.into_iter().map(|(name, number)| format!("{name}={number}\n")).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trace::Name;

    use super::*;
    use crate::server::SessionTimeoutLimits;
    use crate::tree::Tree;

    fn assert_response_has(word: &str, mode: Mode, lines: &[&str]) {
        let limits = SessionTimeoutLimits { min_timeout_ms: 4000, max_timeout_ms: 40_000 };
        let mut server = Server::new(2, limits, Tree::default(), 1);
        server.on_accepted(7, Name::new("10.0.0.9"));
        let config = MemberConfig::new(2, BTreeMap::from([(2, Name::new("zk-2"))]));
        let response = respond(word, &server, &config, mode);
        let length = (crate::framing::client().length)(response.as_bytes());
        assert_eq!(length, Ok(Some(response.len())), "{word}: the response must be exactly one frame");
        for line in lines {
            assert!(response.lines().any(|actual| actual == *line), "{word}: no line {line:?} in {response:?}");
        }
    }

    #[test]
    fn supported_commands_respond_in_zookeepers_format() {
        assert_response_has("ruok", Mode::Leader, &["imok"]);
        let with_version = |name: &str| format!("{name}{VERSION}");
        let summary =
            [&with_version("Zookeeper version: "), "Connections: 1", "Zxid: 0x0", "Mode: leader", "Node count: 3"];
        assert_response_has("srvr", Mode::Leader, &summary);
        assert_response_has(
            "stat",
            Mode::Follower,
            &["Clients:", " /10.0.0.9[1](queued=0,recved=0,sent=0)", "Mode: follower"],
        );
        assert_response_has(
            "mntr",
            Mode::Standalone,
            &["zk_server_state\tstandalone", "zk_peer_id\t2", "zk_znode_count\t3"],
        );
        assert_response_has("conf", Mode::Leader, &["tickTime=2000", "minSessionTimeout=4000", "serverId=2"]);
        assert_response_has("envi", Mode::Leader, &[&with_version("zookeeper.version=")]);
    }

    #[test]
    fn unsupported_commands_are_rejected_in_plain_text() {
        for word in ["cons", "crst", "dirs", "dump", "hash", "isro", "lead", "srst", "wchc", "wchp", "wchs"] {
            assert_response_has(
                word,
                Mode::Leader,
                &[&format!("{word} is not executed because it is not in the whitelist.")],
            );
        }
    }
}
