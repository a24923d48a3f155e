//! Finds out whether a service has a connection to the brokers and servers that it needs.

use judge::service_of;
use trace::Name;

use super::run::Evidence;
use crate::history::{Change, ConnectAttempt, ConnectState};
use crate::item::Stamp;

impl Evidence<'_> {
    /// The latest attempt of these services to connect to a broker or a server, with the node and its peer.
    pub fn last_attempt(&self, services: &[&str]) -> Option<(Name, Name, ConnectAttempt)> {
        let attempts = self.connections.attempts.iter().map(|((node, peer), attempt)| (*node, *peer, *attempt));
        let is_needed = |peer: Name| self.brokers.contains(&peer) || self.servers.contains(&peer);
        let own = attempts.filter(|(node, peer, _)| services.contains(&service_of(*node)) && is_needed(*peer));
        own.max_by_key(|(.., attempt)| attempt.stamp)
    }

    /// Whether the latest connection of the flow's readers is open.
    pub fn is_connected(&self) -> bool {
        self.last_attempt(&self.readers).is_some_and(|(.., attempt)| matches!(attempt.state, ConnectState::Open(_)))
    }

    /// Whether a service has failed to get a connection after its subscription had ended, or was restarted.
    pub fn fails_to_connect(&self, service: &str, ended: Stamp) -> bool {
        let is_own_and_later = |node: Name, stamp: Stamp| service_of(node) == service && stamp > ended;
        let was_refused =
            self.connections.refusals.iter().any(|(node, refusal)| is_own_and_later(*node, refusal.stamp));
        let mut restarts = self.activity.changes.iter().filter(|change| change.change == Change::Restarted);
        let was_restarted =
            restarts.any(|restart| is_own_and_later(restart.node, restart.stamp) && restart.stamp < self.verify);
        let has_tried_in_vain = self.last_attempt(&[service]).is_some_and(|(.., attempt)| {
            attempt.stamp.at > ended.at.max(self.healed()) && !matches!(attempt.state, ConnectState::Open(_))
        });
        was_refused || was_restarted || has_tried_in_vain
    }
}
