//! Collects the outages that callers notice, and the returns of servers and services, for the story.

use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use crate::digest::timeline::collapse;

/// The attempts of a caller's node since its last accepted one.
struct Outage {
    /// The time of the first, in nanoseconds.
    since: u64,
    attempts: u64,
    last_status: u16,
}

/// The lines of the current chapter, and the state that outlasts it.
#[derive(Default)]
pub(super) struct Outages {
    lines: Map<Name, Vec<(u64, String)>>,
    open: Map<Name, Outage>,
    callers: Set<Name>,
    /// The servers that have been ready.
    ready: Set<Name>,
    /// The nodes and ports that have listened.
    listened: Set<(Name, u16)>,
    /// The release of each original broker's latest process.
    releases: Map<Name, Name>,
}

impl Outages {
    pub fn observe(&mut self, event: &Event) {
        if let Some(text) = self.describe(event) {
            self.lines.entry(event.node).or_default().push((event.at, format!("{} {text}", event.node)));
        }
    }

    fn describe(&mut self, &Event { at, node, ref kind, .. }: &Event) -> Option<String> {
        match *kind {
            EventKind::ServerReady => (!self.ready.insert(node)).then(|| "is ready again".to_owned()),
            EventKind::ReleaseStarted { release } => {
                let before = self.releases.insert(node, release).filter(|before| *before != release)?;
                Some(format!("runs {release} in place of {before}"))
            }
            EventKind::ProgramListening { port } => {
                // A server may listen long before it has recovered.
                let is_back = !self.listened.insert((node, port)) && !self.ready.contains(&node);
                is_back.then(|| format!("listens on port {port} again"))
            }
            // A caller's `accepted` may list any status, so only the fact that follows an attempt shows that it succeeded.
            EventKind::Did { .. } => {
                let Outage { since, attempts, last_status } = self.open.remove(&node)?;
                // The time counts from the end of the first failed attempt, so it says nothing about a single one.
                let failures = match attempts - 1 {
                    0 => {
                        self.lines.get_mut(&node)?.pop();
                        return None;
                    }
                    1 => "1 failed attempt".to_owned(),
                    failed => format!("{failed} failed attempts in {:.1} s", (at - since) as f64 / 1e9),
                };
                Some(format!("gets {}xx responses again, after {failures}", last_status / 100))
            }
            EventKind::CallEnded { status, error, .. } => {
                let outage = self.open.entry(node).or_insert(Outage { since: at, attempts: 0, last_status: 0 });
                (outage.attempts, outage.last_status) = (outage.attempts + 1, status);
                self.callers.insert(node);
                (outage.attempts == 1).then(|| match status {
                    0 => format!("gets no response: {error}"),
                    _ => format!("gets status {status}"),
                })
            }
            _ => None,
        }
    }

    pub fn start_chapter(&mut self) {
        self.lines.clear();
    }

    /// The chapter's lines with their times. The digest has none, since they depend on the schedule.
    pub fn render(&self) -> impl Iterator<Item = (u64, String)> {
        self.lines.iter().filter(|(_, lines)| !lines.is_empty()).flat_map(|(node, lines)| {
            let is_caller = self.callers.contains(node);
            let changes =
                if is_caller { "changes between failed and accepted requests" } else { "comes back repeatedly" };
            collapse(lines.clone(), || Some(format!("{node} {changes}")))
        })
    }
}

#[cfg(test)]
mod tests {
    use trace::EventId;

    use super::*;

    fn story(events: impl IntoIterator<Item = (&'static str, EventKind)>) -> Vec<String> {
        let mut outages = Outages::default();
        for ((node, kind), second) in events.into_iter().zip(0..) {
            let (id, cause) = (EventId(second + 1), EventId::ROOT);
            let is_accepted = matches!(kind, EventKind::CallEnded { status: 200..400, .. });
            let fact = is_accepted.then(|| EventKind::Did { what: Name::new("accepted"), id: "1".into() });
            for kind in std::iter::once(kind).chain(fact) {
                outages.observe(&Event { id, at: second * 1_000_000_000, node: Name::new(node), cause, kind });
            }
        }
        outages.render().map(|(_, text)| text).collect()
    }

    #[test]
    fn an_outage_has_one_line_for_its_beginning_and_one_for_its_end() {
        let ended = |status| ("c-0", EventKind::CallEnded { call: 0, status, error: Name::new("timed out") });
        let expected =
            ["c-0 gets no response: timed out", "c-0 gets 2xx responses again, after 2 failed attempts in 2.0 s"];
        assert_eq!(story([200, 0, 503, 201, 303].map(ended)), expected);
        assert_eq!(story([0, 200].map(ended))[1], "c-0 gets 2xx responses again, after 1 failed attempt");
    }

    #[test]
    fn only_a_return_gets_a_line_and_that_of_a_server_only_when_it_is_ready() {
        let listens = |node| (node, EventKind::ProgramListening { port: 80 });
        let start = || [listens("api-0"), listens("db"), ("db", EventKind::ServerReady)];
        assert_eq!(story(start().into_iter().chain(start())), ["api-0 listens on port 80 again", "db is ready again"]);
    }
}
