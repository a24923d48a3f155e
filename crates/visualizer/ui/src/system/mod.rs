//! Chooses the code and the texts for a trace's kind of broker. Shared code calls through [`Support`], and does not test
//! the system.

mod activemq;
mod kafka;
mod queue;
mod rabbitmq;

use plan::System;

use crate::app::Navigation;
use crate::layout::Layouts;
use crate::model::Indexing;
use crate::panels::Panels;
use crate::run::FaultExamples;

/// The app's support for one kind of broker, with one table for each layer.
pub(crate) struct Support {
    pub texts: Texts,
    pub indexing: Indexing,
    pub layouts: Layouts,
    pub panels: Panels,
    pub navigation: Navigation,
    pub fault_examples: FaultExamples,
}

impl Support {
    pub fn of(system: System) -> &'static Support {
        match system {
            System::Kafka => &kafka::SUPPORT,
            System::RabbitMq => &rabbitmq::SUPPORT,
            System::ActiveMq => &activemq::SUPPORT,
        }
    }
}

/// The titles and phrases that only the app has. Single words come from [`plan::Terms`].
pub(crate) struct Texts {
    /// The title of the panel that shows the contents of the brokers.
    pub contents_pane: &'static str,
    /// The name of the layout that gives that panel the full width.
    pub contents_layout: &'static str,
    /// The name of the panel and the layout with a row of records for each partition or queue.
    pub records_pane: &'static str,
    /// The units of network traffic.
    pub frames: &'static str,
    /// The same as a heading.
    pub frames_heading: &'static str,
    /// The words after the count of partitions or queues that have no running leader.
    pub leaderless: &'static str,
    /// The same for those that have too few replicas for a write, if the broker has replicas.
    pub below_minimum: Option<&'static str>,
    /// The same for those that lack any replica.
    pub degraded: Option<&'static str>,
    /// The role of a stopped broker that was the last leader.
    pub former_leader: &'static str,
    /// The caption of the map's column between the producers and the brokers.
    pub exchanges: &'static str,
    /// The job of the node `setup`.
    pub setup_job: &'static str,
    /// The node `setup` as the subject of an event.
    pub setup_label: &'static str,
    /// The caption at the start of the last phase.
    pub verify_caption: &'static str,
    /// The hint in the empty field of the search for records.
    pub record_search_hint: &'static str,
    /// Valid event searches.
    pub event_searches: &'static [&'static str],
}
