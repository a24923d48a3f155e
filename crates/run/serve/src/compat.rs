//! Deprecated names of renamed items, and other items that are kept so that existing programs compile.

use host::real::LinkFault;

use crate::control::Control;
use crate::control::api::{ActiveFault, ErrorResponse, FaultRequest, HealResponse};
use crate::event_formatter::lines;
use crate::kafka::event_formatter::{LeaderLog, log_message};
use crate::rabbitmq::event_formatter::QueueLog;
use crate::{Cluster, EventFormatter, ExitedNode, Layout, LayoutOptions, Node, ServeError};

/// Deprecated name of [`ExitedNode`].
#[deprecated(since = "0.3.0", note = "renamed to `ExitedNode`")]
pub type Ended = ExitedNode;

/// Deprecated name of [`EventFormatter`].
#[deprecated(since = "0.3.0", note = "renamed to `EventFormatter`")]
pub type Journal = EventFormatter;

/// Deprecated name of [`LayoutOptions`].
#[deprecated(since = "0.3.0", note = "renamed to `LayoutOptions`")]
pub type Wishes = LayoutOptions;

/// Deprecated name of [`FaultRequest`].
#[deprecated(since = "0.3.0", note = "renamed to `FaultRequest`")]
pub type Wanted = FaultRequest;

/// Deprecated name of [`ActiveFault`].
#[deprecated(since = "0.3.0", note = "renamed to `ActiveFault`")]
pub type Begun = ActiveFault;

/// Deprecated name of [`HealResponse`].
#[deprecated(since = "0.3.0", note = "renamed to `HealResponse`")]
pub type Healed = HealResponse;

/// Deprecated name of [`ErrorResponse`].
#[deprecated(since = "0.3.0", note = "renamed to `ErrorResponse`")]
pub type Refusal = ErrorResponse;

impl Default for EventFormatter {
    /// Formats the events of both Kafka and RabbitMQ.
    fn default() -> EventFormatter {
        let (mut leaders, mut queues) = (LeaderLog::default(), QueueLog::default());
        EventFormatter {
            log: Box::new(move |events| {
                let own_lines = lines(events, |kind| queues.message(kind).or_else(|| log_message(kind)));
                [own_lines, leaders.lines(events)].concat()
            }),
            refusals: Default::default(),
        }
    }
}

impl Cluster {
    /// Deprecated name of [`Cluster::set_link_faults`].
    #[deprecated(since = "0.3.0", note = "renamed to `set_link_faults`")]
    pub fn harm_links(&mut self, faults: Vec<LinkFault>) {
        self.set_link_faults(faults);
    }

    /// Deprecated name of [`Cluster::take_exited`].
    #[deprecated(since = "0.3.0", note = "renamed to `take_exited`")]
    pub fn ended(&mut self) -> Vec<ExitedNode> {
        self.take_exited()
    }
}

impl ExitedNode {
    /// Deprecated name of [`ExitedNode::error_message`].
    #[deprecated(since = "0.3.0", note = "renamed to `error_message`")]
    pub fn complaint(&self) -> Option<String> {
        self.error_message()
    }
}

impl Layout {
    /// Deprecated name of [`Layout::standalone_node`].
    ///
    /// # Errors
    /// As [`Layout::standalone_node`].
    #[deprecated(since = "0.3.0", note = "renamed to `standalone_node`")]
    pub fn alone(&self, name: &str) -> Result<Node, ServeError> {
        self.standalone_node(name)
    }
}

impl Control {
    /// Deprecated name of [`Control::is_stopped_by_fault`].
    #[deprecated(since = "0.3.0", note = "renamed to `is_stopped_by_fault`")]
    pub fn has_ended(&self, node: Node) -> bool {
        self.is_stopped_by_fault(node)
    }

    /// Deprecated name of [`Control::poll`].
    ///
    /// # Errors
    /// As [`Control::poll`].
    #[deprecated(since = "0.3.0", note = "renamed to `poll`")]
    pub fn tend(&mut self, cluster: &mut Cluster) -> Result<(), ServeError> {
        self.poll(cluster)
    }
}
