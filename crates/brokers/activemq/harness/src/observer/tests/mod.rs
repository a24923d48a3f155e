//! Tests the events and steps that the frames of each protocol give.

mod amqp;
mod openwire;
mod stomp;

use std::rc::Rc;

use bytes::Bytes;
use queue_harness::observer::{Decoder, Observation, describe};
use steps::{Step, StepReader};
use trace::Name;

use super::command::Reader;
use super::connection::{Client, Connection};

/// A connection of OpenWire or STOMP, as its observer and its step reader see it.
struct Observed {
    decoder: Box<dyn Decoder>,
    step_reader: Box<dyn StepReader>,
    observations: Vec<Observation>,
    steps: Vec<Step>,
}

impl Observed {
    fn new(new_reader: fn() -> Box<dyn Reader>, client: Rc<Client>) -> Observed {
        let connection = |client| Box::new(Connection::new(new_reader(), Name::new("mailer-0"), client));
        let (decoder, step_reader) = (connection(client), connection(Rc::default()));
        Observed { decoder, step_reader, observations: Vec::new(), steps: Vec::new() }
    }

    fn send(&mut self, frame: Bytes) -> &mut Observed {
        self.decoder.on_sent(&frame, &mut self.observations);
        self.steps.extend(self.step_reader.on_sent(&frame));
        self
    }

    fn receive(&mut self, frame: Bytes) -> &mut Observed {
        self.decoder.on_received(&frame, &mut self.observations);
        self.steps.extend(self.step_reader.on_received(&frame));
        self
    }

    fn close(&mut self) -> &mut Observed {
        self.decoder.on_closed(&mut self.observations);
        self
    }

    fn take(&mut self) -> Vec<String> {
        describe(&mut self.observations, &["one", "two", "three", "p:1:1:1", "p:1:1:2"])
    }

    /// Each step with its detail, and the positions of the steps that it covers.
    fn describe_steps(&self) -> Vec<String> {
        let describe = |(position, step): (usize, &Step)| {
            let covers = |it: &Step| {
                let has =
                    |stream, index| step.covers.iter().any(|it| it.stream == stream && it.indexes.contains(&index));
                it.items.iter().any(|item| has(item.stream.clone(), item.index))
            };
            let covered: Vec<usize> = (0..position).filter(|it| covers(&self.steps[*it])).collect();
            format!("{} ({}) {covered:?}", step.name, step.detail).replace(" ()", "").replace(" []", "")
        };
        self.steps.iter().enumerate().map(describe).collect()
    }

    /// Passes each frame in both directions, cut at each byte and with each byte replaced.
    fn damage(&mut self, frames: &[Bytes]) -> &mut Observed {
        for (frame, index) in frames.iter().flat_map(|frame| (0..frame.len()).map(move |index| (frame, index))) {
            let replaced = [0, b':', 0xff].map(|byte| [&frame[..index], &[byte], &frame[index + 1..]].concat().into());
            for damaged in replaced.into_iter().chain([frame.slice(..index)]) {
                self.send(damaged.clone()).receive(damaged);
            }
        }
        self
    }
}
