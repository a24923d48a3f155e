//! Finds the steps of a program in its AMQP frames.

#[cfg(test)]
mod tests;
mod v091;
mod v10;

use bytes::Bytes;
use steps::labels::stable_name;
use steps::{Step, StepReader};

/// The texts after which the rest of a queue's name is generated: by RabbitMQ, Spring AMQP and JMS clients.
const GENERATED_AFTER: [&str; 5] = ["amq.gen-", "amq.rabbitmq.reply-to.", "spring.gen-", ".anonymous.", "ID:"];

/// The reader of a connection, whose protocol header selects the version.
#[derive(Default)]
pub(crate) struct AmqpSteps(Option<Box<dyn StepReader>>);

impl StepReader for AmqpSteps {
    fn timeout_ms(&self) -> u64 {
        self.0.as_ref().map_or(0, |reader| reader.timeout_ms())
    }

    fn on_sent(&mut self, frame: &Bytes) -> Vec<Step> {
        let new = || -> Box<dyn StepReader> {
            match amqp::framing::is_v10_header(frame) {
                true => Box::<v10::Connection>::default(),
                false => Box::<v091::Connection>::default(),
            }
        };
        self.0.get_or_insert_with(new).on_sent(frame)
    }

    fn on_received(&mut self, frame: &Bytes) -> Vec<Step> {
        self.0.as_mut().map_or_else(Vec::new, |reader| reader.on_received(frame))
    }
}

/// A queue, an exchange or an address in the name of a step.
pub fn label(name: &str) -> String {
    match GENERATED_AFTER.iter().find_map(|marker| Some(name.find(marker)? + marker.len())) {
        Some(end) => stable_name(&format!("{}*", &name[..end])),
        None if name.is_empty() => "*".into(),
        None => stable_name(name),
    }
}
