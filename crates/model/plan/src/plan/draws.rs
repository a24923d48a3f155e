//! Draws a plan's nodes and the parameters of faults from a random stream.

use crate::values::random::Stream;
use crate::{Keep, Plan, Selector};

impl Stream {
    /// Draws a broker by name.
    pub fn broker(&mut self, plan: &Plan) -> Selector {
        Selector::Node(format!("broker-{}", self.between(1, u64::from(plan.machines().brokers))))
    }

    /// Draws one node of a client. The plan must have a client.
    pub fn client(&mut self, plan: &Plan) -> Selector {
        let clients: Vec<(&str, u32)> = plan.clients().collect();
        let (name, count) = *self.pick(&clients);
        Selector::Node(format!("{name}-{}", self.below(u64::from(count.max(1)))))
    }

    /// Draws the unsynced pages that survive a power loss.
    pub fn keep(&mut self) -> Keep {
        *self.pick(&[Keep::Random, Keep::Random, Keep::None, Keep::All])
    }
}
