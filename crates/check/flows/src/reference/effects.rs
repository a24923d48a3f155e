//! Lists the inputs of a run, and the rows, messages and requests that its programs have left.

use std::collections::{BTreeMap, BTreeSet};

use judge::service_of;
use plan::{Flow, FlowEnd, FlowKey, Times};
use serde::{Deserialize, Serialize};

use crate::collect::{self, FinishedRun, Side, SourceInput};
use crate::ids::{FlatFields, flatten, flatten_body, parse_body};
use crate::item::{Item, Stamp};

/// The inputs and the results of one run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Effects {
    /// In the order of time.
    pub(crate) inputs: Vec<SourceInput>,
    /// By their labels, such as `queue invoices` or `db.orders`.
    pub(crate) places: BTreeMap<String, Place>,
    /// The beginnings of the labels of places that could not be read whole.
    pub(crate) unread: BTreeSet<String>,
    /// The arrival of each input.
    #[serde(skip)]
    pub(crate) arrivals: Vec<Stamp>,
}

/// The items in one table, topic or queue, or the requests to one stub.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Place {
    pub kind: Kind,
    pub items: Vec<FlatFields>,
    /// The indexes of the messages that a reader has finished.
    pub finished: BTreeSet<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    Rows,
    Messages,
    Requests,
}

impl Effects {
    /// The number of distinct inputs.
    pub fn input_count(&self) -> usize {
        self.inputs.len()
    }

    /// Adds the rows of a table, under a label such as `db.orders`.
    pub fn add_rows(&mut self, label: &str, rows: &[String]) {
        for row in rows {
            self.place(label, Kind::Rows).items.push(flatten_body(row.as_bytes()));
        }
    }

    /// Notes that the places whose labels begin with this text could not be read.
    pub fn add_unread(&mut self, label: String) {
        self.unread.insert(label);
    }

    /// Adds the inputs, the messages of programs, and the requests that stubs have accepted.
    pub fn add_run(&mut self, run: &FinishedRun<'_>) {
        for (input, item) in collect::source_inputs(run) {
            self.inputs.push(input);
            self.arrivals.push(item.stored);
        }
        self.add_messages(run);
        for fact in BTreeSet::from_iter(run.plan.stubs.iter().flat_map(|stub| stub.facts())) {
            let end = FlowEnd::Facts(fact.to_owned());
            let place = self.place(&run.plan.describe_end(&end), Kind::Requests);
            for request in collect::end(run, &flow_to(&end), &end, Side::Output).items {
                place.add(&request);
            }
        }
    }

    fn add_messages(&mut self, run: &FinishedRun<'_>) {
        let mut topics = BTreeSet::new();
        for message in run.all_messages.iter().filter(|message| run.plan.program(service_of(message.writer)).is_some())
        {
            let Some(name) = message.item.location.place().filter(|name| !name.as_str().starts_with("__")) else {
                continue;
            };
            let end = FlowEnd::Messages(steps::labels::stable_name(name.as_str()).to_string());
            let label = run.plan.describe_end(&end);
            // Retention and compaction remove records.
            let is_new_topic = message.item.location.is_record() && topics.insert(name);
            if is_new_topic && (run.messages)(name, &flow_to(&end), Side::Output).gap.is_some() {
                self.add_unread(label.clone());
            }
            let place = self.place(&label, Kind::Messages);
            let first = place.items.len();
            place.add(&collect::decoded(run, &message.item));
            if message.is_finished {
                place.finished.extend(first..place.items.len());
            }
        }
    }

    fn place(&mut self, label: &str, kind: Kind) -> &mut Place {
        self.places.entry(label.to_owned()).or_insert(Place { kind, items: Vec::new(), finished: BTreeSet::new() })
    }
}

impl Place {
    /// Adds the items of a batch one by one, since its bounds depend on the timing. Lines of plain text may belong together.
    fn add(&mut self, item: &Item) {
        let parts = collect::items_of(item);
        if parts.iter().all(|part| part.value.as_deref().and_then(parse_body).is_some()) {
            self.items.extend(parts.iter().map(flatten));
        } else {
            self.items.push(flatten(item));
        }
    }
}

fn flow_to(end: &FlowEnd) -> Flow {
    Flow::new(end.clone(), end.clone(), FlowKey::Value, Times::AtLeastOnce)
}
