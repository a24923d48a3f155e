//! Checks references to queues, exchanges and the clients of a queue broker.

use plan::diagnostic::unknown;
use plan::{ExchangeType, Problem};

use super::Names;

impl Names {
    /// The two parts of `VHOST/NAME`, if the name begins with a virtual host other than the default one.
    pub(crate) fn split_vhost<'a>(&'a self, name: &'a str) -> Option<(&'a str, &'a str)> {
        self.vhosts.iter().find_map(|vhost| Some((vhost.as_str(), name.strip_prefix(vhost)?.strip_prefix('/')?)))
    }

    pub(crate) fn check_queue(&self, name: &str) -> Result<(), Problem> {
        self.check_queue_or("queue", name, &[])
    }

    /// Checks a queue of the scenario, or one that a program may declare.
    pub(crate) fn check_any_queue(&self, name: &str) -> Result<(), Problem> {
        self.or_undeclared(name, self.check_queue(name))
    }

    /// Checks that the name is a queue, or a consumer if `consumer` and else a producer.
    pub(crate) fn check_queue_or_client(&self, name: &str, consumer: bool) -> Result<(), Problem> {
        let clients = self.clients.keys().filter(|client| self.members.contains(*client) == consumer);
        let kind = if consumer { "queue or consumer" } else { "queue or producer" };
        let result = self.check_queue_or(kind, name, &clients.map(String::as_str).collect::<Vec<_>>());
        if self.clients.contains_key(name) { result } else { self.or_undeclared(name, result) }
    }

    fn check_queue_or(&self, kind: &str, name: &str, others: &[&str]) -> Result<(), Problem> {
        let is_known = self.queues.contains(name) || self.subscriptions.contains(name) || others.contains(&name);
        if is_known || self.lacks_definitions {
            return Ok(());
        }
        let queues = self.queues.iter().chain(&self.subscriptions).map(String::as_str);
        let problem = unknown(kind, name, queues.chain(others.iter().copied()));
        Err(match name.rsplit_once('/').filter(|(_, index)| *index == "*" || index.parse::<u32>().is_ok()) {
            None if self.topics.contains_key(name) => {
                Problem::with_help(problem.message, format!("that is a topic; its subscriptions are named NODE:{name}"))
            }
            Some((queue, _)) => Problem::with_help(problem.message, self.dialect.partition_help(queue)),
            None if self.exchanges.contains_key(name) => Problem::with_help(problem.message, "that is an exchange"),
            None => problem,
        })
    }

    /// Checks a queue that a client names, which cannot be a subscription. `if_topic` is the help for a topic's name.
    pub(crate) fn check_declared_queue(&self, name: &str, if_topic: &str) -> Result<(), Problem> {
        if self.topics.contains_key(name) || self.subscriptions.contains(name) {
            let kind = if self.subscriptions.contains(name) { "a subscription to a topic" } else { "a topic" };
            return Err(Problem::with_help(format!("`{name}` is {kind}, not a queue"), if_topic));
        }
        self.check_queue(name)
    }

    /// Checks a topic of ActiveMQ. `if_queue` is the help for a queue's name.
    pub(crate) fn check_declared_topic(&self, name: &str, if_queue: &str) -> Result<(), Problem> {
        match self.queues.contains(name) && !self.topics.contains_key(name) {
            true => Err(Problem::with_help(format!("`{name}` is a queue, not a topic"), if_queue)),
            false => self.check_topic(name),
        }
    }

    /// Returns the type of a declared or standard exchange.
    pub(crate) fn check_exchange(&self, name: &str) -> Result<ExchangeType, Problem> {
        // A binding to a headers exchange may have any key.
        let assumed = self.lacks_definitions.then_some(ExchangeType::Headers);
        self.exchanges.get(name).copied().or(assumed).ok_or_else(|| match name {
            "" => Problem::with_help(
                "the default exchange cannot be named here",
                "it routes to every queue by its name: write `queue` in [[producer]]",
            ),
            _ => unknown("exchange", name, self.exchanges.keys().map(String::as_str)),
        })
    }

    pub(crate) fn check_consumer(&self, name: &str) -> Result<(), Problem> {
        match self.members.contains(name) {
            true => Ok(()),
            false => Err(unknown("consumer", name, self.members.iter().map(String::as_str))),
        }
    }

    pub(crate) fn check_broker(&self, id: u32) -> Result<(), Problem> {
        match (1..=self.brokers).contains(&id) {
            true => Ok(()),
            false => Err(Problem::new(format!("unknown broker {id}: ids are 1 to {}", self.brokers))),
        }
    }

    pub(crate) fn check_metadata_leader(&self) -> Result<(), Problem> {
        match self.has_metadata_leader {
            true => Ok(()),
            false => Err(Problem::with_help(
                "the metadata store of this version has no leader",
                "write `leader(QUEUE)` or a broker's name",
            )),
        }
    }
}
