//! Attaches and detaches the links of producers and consumers.

use std::collections::BTreeMap;

use amqp::v10::{
    Array, Attach, Described, Descriptor, DetachCause, Detachment, DistributionMode, FilterSet, LinkId,
    ReceiverSettleMode, Role, SenderSettleMode, Source, Symbol, Target, TargetArchetype, TerminusDurability, Value,
    attach_response, target_of,
};

use super::{ConsumerLink, Wait};
use crate::destinations::{ConnectionId, ConsumerOptions, Departure, Destination, Refusal};
use crate::primary::Primary;

const SELECTOR_FILTER: (u64, &str) = (0x468c_0000_0004, "apache.org:selector-filter:string");
const NO_LOCAL_FILTER: (u64, &str) = (0x468c_0000_0003, "apache.org:no-local-filter:list");

impl Primary {
    pub(super) fn on_attach(&mut self, id: ConnectionId, link: LinkId, request: &Attach) {
        let response = Attach { rcv_settle_mode: ReceiverSettleMode::First, ..attach_response(request) };
        let result = match request.role {
            Role::Sender => self.attach_producer(id, link, response),
            Role::Receiver => self.attach_consumer(id, link, response),
        };
        if let Err(refusal) = result {
            self.client(id).core.refuse_link(link, refusal.into());
        }
    }

    fn attach_producer(&mut self, id: ConnectionId, link: LinkId, mut response: Attach) -> Result<(), Refusal> {
        let mut target = target_of(&response).cloned().unwrap_or_else(Target::default);
        if target.dynamic {
            target.address = Some(self.create_temporary(id, link, target.capabilities.as_ref())?);
        }
        let destination = target.address.as_deref().filter(|it| !it.is_empty()).map(Destination::parse).transpose()?;
        destination.as_ref().map(|it| self.destinations.resolve(it)).transpose()?;
        response.target = Some(Box::new(TargetArchetype::Target(target)));
        let client = self.client(id);
        client.producers.insert(link, destination);
        client.core.accept_link(link, response);
        client.core.set_credit(link, client.producer_credit(), false);
        Ok(())
    }

    fn attach_consumer(&mut self, id: ConnectionId, link: LinkId, mut response: Attach) -> Result<(), Refusal> {
        let (peer, client_id) = (self.clients[&id].peer, self.clients[&id].client_id.clone().unwrap_or_default());
        let mut source = match response.source.take() {
            Some(source) => *source,
            None => self.stored_source(&client_id, &response.name)?,
        };
        if source.dynamic {
            source.address = Some(self.create_temporary(id, link, source.capabilities.as_ref())?);
        }
        let address =
            source.address.as_deref().ok_or_else(|| Refusal::new("amqp:invalid-field", "source address not set"))?;
        let destination = Destination::parse(address)?;
        let is_topic = matches!(destination, Destination::Topic(_));
        if !is_topic && matches!(source.distribution_mode, Some(DistributionMode::Copy)) {
            return Err(Refusal::not_modelled("queue browsers"));
        }
        if matches!(destination, Destination::Temporary(_))
            && !self.clients[&id].temporaries.values().any(|it| *it == destination)
        {
            return Err(Refusal::new(
                "amqp:internal-error",
                format!("Cannot subscribe to remote temporary destination: {address}"),
            ));
        }
        let is_durable = is_topic && !matches!(source.durable, TerminusDurability::None);
        let is_presettled = response.snd_settle_mode == SenderSettleMode::Settled;
        let (selector, link_name) = (keep_selector(&mut source)?, response.name.clone());
        let is_openwire = self.client(id).is_openwire;
        let options = ConsumerOptions {
            connection: id,
            peer,
            client_id,
            link_name,
            selector,
            is_durable,
            is_presettled,
            is_openwire,
        };
        let consumers = self.destinations.add_consumers(&destination, &options)?;
        response.source = Some(Box::new(source));
        let client = self.client(id);
        for consumer in &consumers {
            client.links.insert(*consumer, ConsumerLink { link, is_presettled, unsettled: BTreeMap::new() });
        }
        client.consumers.insert(link, consumers);
        if is_durable {
            client.wait = Some(Wait::Attach(link, Box::new(response)));
            self.destinations.await_journal(id);
        } else {
            client.core.accept_link(link, response);
        }
        Ok(())
    }

    /// An attach without a source looks a durable subscription up, usually to delete it.
    fn stored_source(&self, client_id: &str, name: &str) -> Result<Source, Refusal> {
        let unknown = || Refusal::new("amqp:not-found", format!("Unknown subscription link: {name}"));
        let (topic, selector) = self.destinations.find_subscription(client_id, name).ok_or_else(unknown)?;
        let filter = (!selector.is_empty()).then(|| {
            let described =
                Described { descriptor: Descriptor::Code(SELECTOR_FILTER.0), value: Value::String(selector) };
            [(Symbol::from("jms-selector"), Value::Described(Box::new(described)))].into_iter().collect()
        });
        let (address, durable) = (Some(format!("topic://{topic}")), TerminusDurability::UnsettledState);
        Ok(Source { address, durable, filter, ..Source::default() })
    }

    fn create_temporary(
        &mut self,
        id: ConnectionId,
        link: LinkId,
        capabilities: Option<&Array<Symbol>>,
    ) -> Result<String, Refusal> {
        if capabilities.is_some_and(|all| all.iter().any(|it| it.0 == "temporary-topic")) {
            return Err(Refusal::not_modelled("temporary topics"));
        }
        let destination = self.destinations.create_temporary();
        let address = destination.name().to_owned();
        self.client(id).temporaries.insert(link, destination);
        Ok(address)
    }

    pub(super) fn on_detached(&mut self, id: ConnectionId, link: LinkId, detachment: &Detachment) {
        let client = self.client(id);
        client.producers.remove(&link);
        let (consumers, temporary) = (client.consumers.remove(&link), client.temporaries.remove(&link));
        let departure = match detachment.cause {
            DetachCause::Peer => Departure::Detached { is_closed: detachment.closed, is_openwire: client.is_openwire },
            _ => Departure::Lost,
        };
        if let Some(consumers) = consumers {
            consumers.iter().for_each(|consumer| _ = client.links.remove(consumer));
            // The links that end together with this one must not get its messages.
            let ended = client.consumers.iter().filter(|(link, _)| client.core.peer_attach(**link).is_none());
            for others in ended.map(|(_, others)| others.clone()).collect::<Vec<_>>() {
                self.destinations.set_credit(&others, 0);
            }
            consumers.into_iter().for_each(|consumer| self.destinations.remove_consumer(consumer, departure));
        }
        temporary.iter().for_each(|it| self.destinations.delete_temporary(it));
    }
}

/// Returns the source's selector, or an empty one. Removes unknown filters, so that the client sees that they do not apply.
fn keep_selector(source: &mut Source) -> Result<String, Refusal> {
    let mut selector = String::new();
    for (key, filter) in source.filter.take().unwrap_or_default() {
        let Value::Described(described) = &filter else { continue };
        let is = |(code, name): (u64, &str)| {
            [Descriptor::Code(code), Descriptor::Name(name.into())].contains(&described.descriptor)
        };
        if is(NO_LOCAL_FILTER) {
            return Err(Refusal::not_modelled("no-local filter"));
        }
        if is(SELECTOR_FILTER) {
            let Value::String(text) = &described.value else {
                return Err(Refusal::new("amqp:invalid-field", "a selector is a string"));
            };
            selector.clone_from(text);
            source.filter = Some([(key, filter)].into_iter().collect::<FilterSet>());
        }
    }
    Ok(selector)
}
