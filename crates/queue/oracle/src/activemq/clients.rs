//! Answers questions about the options of ActiveMQ's producers and consumers.

use judge::service_of;
use scenario::{ClientKind, Subscription};
use trace::Name;

use crate::accounting::Disposition;
use crate::judge::FinalContext;
use crate::{BrokerContext, MessageLife};

impl BrokerContext {
    /// The subscription that the queue stands for.
    pub(crate) fn topic_subscription(&self, queue: Name) -> Option<&Subscription> {
        self.router.topology.subscriptions.get(queue.as_str())
    }

    /// Whether the queue is a subscription that ends with its consumer's connection.
    pub(crate) fn is_non_durable_subscription(&self, queue: Name) -> bool {
        self.topic_subscription(queue).is_some_and(|subscription| !subscription.durable)
    }

    pub(crate) fn is_jms(&self, node: Name) -> bool {
        self.router.topology.client_kind(service_of(node)) == ClientKind::Jms
    }

    pub(crate) fn is_persistent(&self, life: &MessageLife) -> bool {
        match life.publisher.and_then(|node| self.programs.get(&node)) {
            Some(program) => !program.is_transient,
            None => life.publisher.and_then(|node| self.publisher(node)).is_none_or(|publisher| publisher.persistent),
        }
    }

    /// Whether the selector of the consumer's node, if it has one, matches the message. False if that is unknown, because
    /// the selector or the message is a program's.
    pub(crate) fn selects(&self, node: Name, life: &MessageLife) -> bool {
        let receiver = self.router.topology.receiver(service_of(node)).filter(|it| it.selector.is_some());
        if self.programs.get(&node).is_some_and(|it| it.has_selector)
            || (receiver.is_some() && self.is_from_program(life))
        {
            return false;
        }
        // A consumer receives its own copies without a selector.
        let publisher = life.publisher.filter(|from| service_of(*from) != service_of(node));
        receiver.zip(publisher).is_none_or(|(it, from)| it.selects(&self.router.headers(from, life.sequence)))
    }

    /// Whether the broker must recognise the message when its producer sends it again.
    pub(crate) fn is_audited(&self, life: &MessageLife, producer_nodes: usize) -> bool {
        self.activemq.is_some_and(|settings| settings.audited_producers >= producer_nodes as u64)
            && life.publisher.is_some_and(|node| self.is_jms(node))
            && !self.is_from_program(life)
            && self.is_persistent(life)
    }
}

impl FinalContext<'_> {
    /// Whether a whole page of messages that none of the `consumers` selects waits in the queue, and hides later ones.
    pub(crate) fn is_page_unselected(&self, queue: Name, consumers: &[Name]) -> bool {
        let context = &self.ledger.context;
        context.activemq.is_some_and(|settings| {
            let left = self
                .accounts()
                .filter(|(it, _)| it.queue == queue && matches!(it.disposition, Some(Disposition::Left)));
            let unselected = left.filter(|(_, life)| !consumers.iter().any(|node| context.selects(*node, life)));
            unselected.count() as u64 >= settings.page_size
        })
    }
}
