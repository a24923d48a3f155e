//! Generates the parts of a producer's messages, and identifies a delivered message.

use std::collections::BTreeMap;

use harness::component::input::{InputRecords, Record};
use harness::context::RunState;
use harness::services::excerpt;
use host::Host;
use plan::input::Input;
use plan::{Plan, Producer, Publisher, Renderer};
use trace::{Name, RecordText, Text};

/// Generates the messages of one node. Message `number` is the same in every attempt.
pub struct MessageSource<'a> {
    node: Name,
    /// The producer's options.
    pub publisher: &'a Publisher,
    /// Whether the body is a JMS `TextMessage`.
    pub is_text_message: bool,
    host: &'a Host,
    state: &'a RunState,
    renderer: Renderer,
    /// Replaces `renderer`, if the producer has an `Input`.
    input: Option<InputRecords>,
    /// The producer's `Input`, whose histories may have routing keys of their own.
    templates: Option<&'a Input>,
}

impl<'a> MessageSource<'a> {
    /// Creates the source of one producer node.
    pub fn new(
        host: &'a Host,
        plan: &'a Plan,
        producer: &'a Producer,
        instance: u32,
        state: &'a RunState,
    ) -> MessageSource<'a> {
        MessageSource {
            node: host.name(),
            publisher: producer.publisher.as_ref().expect("every producer has its options"),
            is_text_message: producer.input.as_ref().is_some_and(|input| input.is_text_message),
            host,
            state,
            renderer: producer.renderer(plan.warmup_seed(), instance),
            input: InputRecords::new(plan, producer, instance),
            templates: producer.input.as_ref(),
        }
    }

    /// Fixes the time in the templates of a new message.
    #[inline]
    pub fn create(&mut self, number: u64) {
        if let Some(input) = &mut self.input {
            input.create(number, self.host.wall());
        }
    }

    /// The message's id in events.
    #[inline]
    pub fn id(&self, number: u64) -> u64 {
        trace::message_id(self.id_property(number).as_bytes())
    }

    /// The message's `message-id`.
    #[inline]
    pub fn id_property(&self, number: u64) -> String {
        format!("{}:{number}", self.node)
    }

    /// The routing key of the message with this number.
    #[inline]
    pub fn routing_key(&self, number: u64) -> String {
        let number = self.state.contents.original_of(self.node, number);
        let own = self.templates.and_then(|input| {
            input.history_message(self.state.contents.history_number(self.node, number))?.1.key.clone()
        });
        own.unwrap_or_else(|| self.publisher.routing_key_for(self.renderer.key_number(number)))
    }

    /// The body, the headers and the properties of the message with this number.
    #[inline]
    pub fn content(&mut self, number: u64) -> Record {
        let number = self.state.contents.original_of(self.node, number);
        match &mut self.input {
            Some(input) => input.get(number, self.host.wall(), self.node, self.state),
            None => Record {
                key: Vec::new(),
                value: self.renderer.render(number).1.to_vec(),
                headers: self.publisher.headers_for(self.renderer.key_number(number)),
                properties: BTreeMap::new(),
            },
        }
    }

    /// The message's `message-id` and the beginning of its body, for a full trace.
    #[inline]
    pub fn text(&mut self, number: u64, timestamp: i64) -> Text {
        let (key, value) = (self.id_property(number), excerpt(&self.content(number).value));
        Text(Some(Box::new(RecordText { key, value, timestamp })))
    }
}

/// The parts of a received message that events report.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MessageInfo {
    /// The message's id in events.
    pub id: u64,
    /// The message's number at its producer, if a built-in producer sent it.
    pub number: Option<u64>,
    /// The number of earlier deliveries that the broker reports.
    pub delivery_count: u32,
    /// The number of times that the message was dead-lettered.
    pub deaths: u32,
}

/// The number in a `message-id` of [`MessageSource`].
#[inline]
pub fn number_in(id_property: &str) -> Option<u64> {
    id_property.rsplit_once(':')?.1.parse().ok()
}
