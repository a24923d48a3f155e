//! Describes the queues that an application declares when it starts.

use std::collections::BTreeMap;

use super::section::Section;
use crate::rabbitmq::{Binding, Definitions, Exchange, Part, PartQueue, QueueSites};
use crate::{EditSite, Message, Origin, Settings, Sourced};

const DEAD_LETTER_ARGUMENTS: [&str; 2] = ["x-dead-letter-exchange", "x-dead-letter-routing-key"];

/// A queue whose arguments each have a key of the application.
pub(crate) struct Declaration {
    queue: PartQueue,
    /// The sites that set and that remove each argument. A value in JSON is right for them only if it is a number.
    setters: Vec<(&'static str, EditSite)>,
    removals: Vec<(&'static str, EditSite)>,
    by_hand: EditSite,
}

/// The queue that an application declares for the dead letters of another, with the route to it.
pub(crate) struct DeadLetters {
    /// The line that switches the queue on.
    pub origin: Origin,
    pub exchange: String,
    pub is_exchange_declared: bool,
    pub routing_key: String,
    pub queue: Declaration,
}

impl Declaration {
    /// A durable queue. `to_quorum` makes it a quorum queue.
    pub fn new(
        keys: &Section<'_, '_>,
        vhost: &str,
        name: &str,
        kind: Option<Sourced<&str>>,
        to_quorum: EditSite,
    ) -> Declaration {
        let queue = PartQueue {
            vhost: vhost.to_owned(),
            name: name.to_owned(),
            origin: keys.origin(),
            kind: kind.map(|kind| kind.map(String::from).with_site(None)),
            durable: keys.default(true),
            auto_delete: keys.default(false),
            arguments: Settings::default(),
            sites: QueueSites { kind: Some(to_quorum), ..QueueSites::default() },
        };
        let by_hand = keys.instruction("declare the queue with {name} = {value}");
        Declaration { queue, setters: Vec::new(), removals: Vec::new(), by_hand }
    }

    pub fn set_lifetime(&mut self, durable: Sourced<bool>, auto_delete: Sourced<bool>) {
        (self.queue.durable, self.queue.auto_delete) = (durable, auto_delete);
    }

    pub fn set_type_site(&mut self, to_quorum: EditSite) {
        self.queue.sites.kind = Some(to_quorum);
    }

    /// Sets the site that makes the application declare a queue for dead letters, and the route to it.
    pub fn set_dead_letter_site(&mut self, site: EditSite) {
        self.setters.extend(DEAD_LETTER_ARGUMENTS.map(|argument| (argument, site.clone())));
        self.queue.sites.dead_letter_queue = Some(site);
    }

    /// Reads the argument that `key` gives.
    pub fn read_argument(&mut self, keys: &Section<'_, '_>, argument: &'static str, key: &str) -> Result<(), Message> {
        let choice = |choices| Ok::<_, Message>(keys.choice(key, choices)?.map(|value| value.map(String::from)));
        let number = |minimum| {
            Ok::<_, Message>(keys.number(key, minimum..=i64::MAX)?.map(|value| value.map(|value| value.to_string())))
        };
        let (value, new_value) = match argument {
            "x-overflow" => (choice(&["drop-head", "reject-publish", "reject-publish-dlx"])?, "reject-publish"),
            "x-queue-mode" => (choice(&["default", "lazy"])?, "default"),
            "x-delivery-limit" => (number(-1)?, "{value}"),
            "x-expires" | "x-quorum-initial-group-size" => (number(1)?, "{value}"),
            _ => (number(0)?, "{value}"),
        };
        self.setters.push((argument, keys.set(&[(key, new_value)])));
        value.into_iter().for_each(|value| self.insert_argument(keys, argument, key, value));
        Ok(())
    }

    /// Adds an argument that the queue has for as long as `key` is set.
    pub fn insert_argument(
        &mut self,
        keys: &Section<'_, '_>,
        argument: &'static str,
        key: &str,
        value: Sourced<String>,
    ) {
        self.removals.extend(keys.removal(key).map(|site| (argument, site)));
        self.queue.arguments.insert(argument, value.with_site(None));
    }

    pub fn add_to(mut self, definitions: &mut Definitions, dead_letters: Option<DeadLetters>) {
        let mut target = None;
        if let Some(DeadLetters { origin, exchange, is_exchange_declared, routing_key, queue }) = dead_letters {
            for (argument, value) in DEAD_LETTER_ARGUMENTS.into_iter().zip([&exchange, &routing_key]) {
                let value = Sourced { value: value.clone(), origin: origin.clone(), site: None };
                self.queue.arguments.insert(argument, value);
            }
            let (vhost, destination) = (self.queue.vhost.clone(), queue.queue.name.clone());
            if is_exchange_declared {
                let (vhost, name) = (vhost.clone(), exchange.clone());
                definitions.exchanges.push(Exchange { vhost, name, kind: "direct".into(), alternate: None });
            }
            definitions.bindings.push(Binding { vhost, source: exchange, destination, is_to_queue: true, routing_key });
            target = Some(queue);
        }
        let by_hand = EditSite { template: "remove {name}".to_owned(), ..self.by_hand.clone() };
        self.queue.sites.removal = Some(by_hand.with_cases(self.removals));
        self.queue.arguments.site = Some(self.by_hand.with_cases(self.setters));
        definitions.queues.push(self.queue);
        target.into_iter().for_each(|queue| queue.add_to(definitions, None));
    }
}

/// Makes the sites of a queue's first declaration change the later ones too, because RabbitMQ refuses a declaration
/// that differs from the existing queue.
pub(super) fn edit_declarations_together(parts: &mut [Part]) {
    let mut firsts: BTreeMap<(String, String), &mut PartQueue> = BTreeMap::new();
    for queue in parts.iter_mut().flat_map(|part| &mut part.definitions.queues) {
        let id = (queue.vhost.clone(), queue.name.clone());
        let Some(first) = firsts.get_mut(&id) else {
            firsts.insert(id, queue);
            continue;
        };
        for (site, later) in sites(first).into_iter().zip(sites(queue)) {
            if let (Some(site), Some(later)) = (site, later) {
                site.include(later);
            }
        }
    }
}

fn sites(queue: &mut PartQueue) -> [&mut Option<EditSite>; 6] {
    let PartQueue { durable, auto_delete, arguments, sites, .. } = queue;
    [
        &mut durable.site,
        &mut auto_delete.site,
        &mut arguments.site,
        &mut sites.kind,
        &mut sites.removal,
        &mut sites.dead_letter_queue,
    ]
}
