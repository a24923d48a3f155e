//! Creates and deletes temporary destinations, and sends the advisories about them.
//!
//! Each Java client subscribes to these advisories, and refuses to send to a temporary destination of which it has had none.

use activemq_openwire::{
    self as openwire, ConsumerId, ConsumerInfo, DestinationInfo, DestinationKind, DestinationOperation, Kind,
    MessageDispatch, MessageId, ProducerId,
};

use super::parse_destination;
use crate::client::Context;
use crate::destinations::{Destination, Refusal};

const QUEUE_ADVISORIES: &str = "ActiveMQ.Advisory.TempQueue";
const TOPIC_ADVISORIES: &str = "ActiveMQ.Advisory.TempTopic";

pub fn apply(context: &mut Context, info: &DestinationInfo) -> Result<(), Refusal> {
    let destination = parse_destination(&info.destination)?;
    match (info.operation, destination.is_temporary()) {
        (DestinationOperation::Add, true) => context.destinations.add_temporary(context.id, destination),
        (DestinationOperation::Add, false) => context.destinations.resolve(&destination).map(drop),
        (DestinationOperation::Remove, true) => context.destinations.remove_temporary(context.id, &destination),
        (DestinationOperation::Remove, false) => Err(Refusal::not_modelled("deletion of queues and topics")),
    }
}

/// The consumer that the Java client adds to each connection. Its acknowledgements are ignored.
pub struct Advisories {
    pub consumer: ConsumerId,
    last_sequence: i64,
}

impl Advisories {
    pub fn is_requested_by(info: &ConsumerInfo) -> bool {
        let topics = info.destination.name.split(',').map(|name| name.trim_start_matches("topic://"));
        info.destination.kind == DestinationKind::Topic && topics.eq([QUEUE_ADVISORIES, TOPIC_ADVISORIES])
    }

    pub fn watch(context: &mut Context, info: ConsumerInfo) -> Advisories {
        context.destinations.watch_temporaries(context.id, true);
        Advisories { consumer: info.consumer_id, last_sequence: 0 }
    }

    pub fn dispatch(&mut self, context: &Context, subject: &Destination, exists: bool) -> MessageDispatch {
        self.last_sequence += 1;
        let name = if subject.is_topic() { TOPIC_ADVISORIES } else { QUEUE_ADVISORIES };
        let topic = openwire::Destination { kind: DestinationKind::Topic, name: name.into() };
        let producer_id = ProducerId { connection_id: format!("ID:{}", context.host.name()), ..ProducerId::default() };
        let change = DestinationInfo {
            destination: openwire::Destination::parse(&subject.address()),
            operation: if exists { DestinationOperation::Add } else { DestinationOperation::Remove },
            ..DestinationInfo::default()
        };
        let message = openwire::Message {
            destination: topic.clone(),
            message_id: MessageId { producer_id, producer_sequence_id: self.last_sequence, ..MessageId::default() },
            jms_type: Some("Advisory".into()),
            data_structure: Some(Box::new(Kind::DestinationInfo(change).into())),
            ..openwire::Message::default()
        };
        let (consumer_id, message) = (self.consumer.clone(), Some(Box::new(message)));
        MessageDispatch { consumer_id, destination: Some(topic), message, redelivery_counter: 0 }
    }
}
