//! Models the user's own programs, the HTTP stubs that they call, and the flows by which their work is judged.

mod endpoints;
pub mod matching;
pub mod placeholders;
mod stub_preset;
mod write;

use std::fmt;

use indexmap::IndexMap;

pub use self::endpoints::{Alias, Endpoint};
pub use self::stub_preset::StubPreset;
use crate::container::Container;
use crate::{Allowance, Duration};

/// An unmodified program that is a [`Service`], or runs in place of a built-in producer, consumer or processor.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Program {
    /// The name of its entry in the plan's producers, consumers or services.
    pub service: String,
    /// The program and its arguments, with placeholders.
    pub command: Vec<String>,
    /// The environment variables in addition to the default ones, with placeholders.
    pub env: IndexMap<String, String>,
    /// The folder with the program's files. A relative one is relative to the file that holds the scenario or the plan.
    pub dir: String,
    /// The regular expression for each kind of fact. Its first group is the id of the fact that a line of output reports.
    pub facts: IndexMap<String, String>,
    /// The delay before a program that has exited is started again.
    pub restart: Duration,
    /// The time between SIGTERM and SIGKILL.
    pub grace: Duration,
    /// The hash of each of the program's files at the time of a run, by path. Only the plan in a run's folder has them.
    pub hashes: IndexMap<String, String>,
    /// The TCP port on which the program must listen.
    pub port: Option<u16>,
    /// The host names besides those of its service and its nodes.
    pub aliases: Vec<Alias>,
    /// The only folders in which the program changes the host's files, absolute or relative to `dir`. With `None` it
    /// changes all but those in `dir`, the temporary folders and the home folder.
    pub shared_folders: Option<Vec<String>>,
    /// The paths at which the program does not see the host's files. Each leads to its source, or is an empty folder.
    /// Both are absolute or relative to `dir`.
    pub volumes: IndexMap<String, Option<String>>,
    /// The image from which the program runs. `command` then replaces the image's `CMD` unless it is empty.
    pub container: Option<Container>,
    /// The programs and servers that must be ready before this one first starts.
    pub depends_on: Vec<String>,
    /// A command that succeeds on the program's node once that is ready, with placeholders. Empty for none.
    pub health: Vec<String>,
    /// Whether the program has finished when it exits with status 0.
    pub is_job: bool,
}

/// The nodes of a [`Program`] that declares no topics or queues, and need not use a broker.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Service {
    /// The name, which is also the host name that its nodes share.
    pub name: String,
    /// The number of nodes.
    pub count: u32,
}

impl Service {
    #[doc(hidden)]
    pub fn new(name: String, count: u32) -> Service {
        Service { name, count }
    }
}

/// An HTTP server with fixed responses, which is a node of its own.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Stub {
    /// The name of the node, which is also its host name.
    pub name: String,
    /// The TCP port.
    pub port: u16,
    /// The responses. The first route that matches a request applies.
    pub routes: Vec<StubRoute>,
    /// The other host names.
    pub aliases: Vec<Alias>,
    /// The built-in server that responds in place of routes.
    pub preset: Option<StubPreset>,
    /// Whether programs must use TLS.
    pub tls: bool,
}

impl Stub {
    #[doc(hidden)]
    pub fn new(name: String, port: u16, routes: Vec<StubRoute>) -> Stub {
        Stub { name, port, routes, aliases: Vec::new(), preset: None, tls: false }
    }
}

/// The response of a [`Stub`] to some requests.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct StubRoute {
    /// The request's method in upper case, or `None` for any.
    pub method: Option<String>,
    /// The request's path without its query. `*` matches any text, and [`StubRoute::ID`] one segment.
    pub path: String,
    /// The response's status code.
    pub status: u16,
    /// The response's body.
    pub body: String,
    /// The time between the request and the response.
    pub latency: Duration,
    /// The name of the fact that each request reports.
    pub fact: String,
    /// Whether a request counts as an output of a flow. `None` if the status decides.
    pub accepted: Option<bool>,
}

impl StubRoute {
    #[doc(hidden)]
    pub fn new(
        method: Option<String>,
        path: String,
        status: u16,
        body: String,
        latency: Duration,
        fact: String,
    ) -> StubRoute {
        StubRoute { method, path, status, body, latency, fact, accepted: None }
    }

    /// Whether a request counts as an output of a flow.
    pub fn accepts(&self) -> bool {
        self.accepted.unwrap_or(self.status < 400)
    }

    /// The segment of `path` whose text in a request is the id of the fact.
    pub const ID: &str = "{id}";
}

/// An expectation that each item of one place appears in another.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Flow {
    /// The place of the inputs.
    pub from: FlowEnd,
    /// The place of the outputs.
    pub to: FlowEnd,
    /// The part of an item by which an output is matched with its input, if one key or field serves all ends.
    pub by: FlowKey,
    /// The number of outputs that each input must have.
    pub times: Times,
    /// The unit of input to which `times` applies.
    #[doc(hidden)]
    pub per: matching::Per,
    /// The further places at which an output counts, if `to` is a list.
    pub alternatives: Vec<FlowEnd>,
    /// The id at each of [`Flow::ends`]. Empty if `by` serves all.
    #[doc(hidden)]
    pub parts: Vec<matching::Part>,
    /// The entries of `where`.
    #[doc(hidden)]
    pub filters: Vec<matching::Filter>,
    /// The entries of `where_output`.
    #[doc(hidden)]
    pub output_filters: Vec<matching::Filter>,
    /// The entries of `values`.
    #[doc(hidden)]
    pub values: Vec<matching::ValueCheck>,
    /// The longest permitted time from an input to its first output.
    pub within: Option<Duration>,
    /// The part of an input within whose values the outputs must keep the order of their inputs.
    #[doc(hidden)]
    pub order: Option<matching::Field>,
}

/// One end of a [`Flow`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlowEnd {
    /// The records of a topic, or the messages of a queue.
    Messages(String),
    /// The facts with this name.
    Facts(String),
}

/// The part of an item that a [`Flow`] compares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlowKey {
    /// The key.
    Key,
    /// The whole value or body.
    Value,
    /// A field of a JSON value, given by the names on its path.
    Field(Vec<String>),
}

/// The number of outputs that a [`Flow`] requires for each input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Times {
    /// One or more.
    AtLeastOnce,
    /// One.
    ExactlyOnce,
    /// None or one.
    AtMostOnce,
}

impl Program {
    /// The beginning of the signature of a program that does not keep running, or never connects.
    pub const SLUG: &'static str = "program";
    /// The beginning of the signature of a service that does not accept its callers as it did before the faults.
    pub const UNAVAILABLE: &'static str = "program/unavailable";
    /// The beginning of the signature of a program that does no work while its peers could serve it.
    pub const STALLED: &'static str = "program/stalled";
    /// The beginning of the signature of a program that repeats a failing request without a pause.
    pub const REQUEST_LOOP: &'static str = "program/request-loop";
    /// The default of [`Program::restart`].
    pub const RESTART: Duration = Duration::from_secs(2);
    /// The default of [`Program::grace`], as in Docker.
    pub const GRACE: Duration = Duration::from_secs(10);

    /// A program with the default `restart` and `grace`, whose other fields are empty.
    #[doc(hidden)]
    pub fn new(service: String, command: Vec<String>) -> Program {
        let (env, facts, hashes) = Default::default();
        Program {
            service,
            command,
            env,
            dir: String::new(),
            facts,
            restart: Program::RESTART,
            grace: Program::GRACE,
            hashes,
            port: None,
            aliases: Vec::new(),
            shared_folders: None,
            volumes: IndexMap::new(),
            container: None,
            depends_on: Vec::new(),
            health: Vec::new(),
            is_job: false,
        }
    }

    /// The words of `entrypoint` and `command`.
    #[doc(hidden)]
    pub fn words(&self) -> impl Iterator<Item = &String> {
        self.container.iter().flat_map(|container| container.entrypoint.iter().flatten()).chain(&self.command)
    }

    /// The image if there is one, and then [`Program::words`].
    #[doc(hidden)]
    pub fn described_words(&self) -> Vec<String> {
        let image = self.container.iter().flat_map(|container| ["image".to_owned(), container.image.clone()]);
        image.chain(self.words().cloned()).collect()
    }

    /// The lists of words that may have placeholders.
    #[doc(hidden)]
    pub fn commands_mut(&mut self) -> impl Iterator<Item = &mut Vec<String>> {
        self.container
            .iter_mut()
            .flat_map(|container| &mut container.entrypoint)
            .chain([&mut self.command, &mut self.health])
    }

    /// Forgets the version of the program that a run has recorded.
    #[doc(hidden)]
    pub fn clear_version(&mut self) {
        self.hashes.clear();
        self.container.iter_mut().for_each(|container| container.digest = None);
    }
}

impl Flow {
    #[doc(hidden)]
    pub fn new(from: FlowEnd, to: FlowEnd, by: FlowKey, times: Times) -> Flow {
        Flow {
            from,
            to,
            by,
            times,
            per: matching::Per::Input,
            alternatives: Vec::new(),
            parts: Vec::new(),
            filters: Vec::new(),
            output_filters: Vec::new(),
            values: Vec::new(),
            within: None,
            order: None,
        }
    }

    /// The name of a flow's violations in signatures, in `expect.violation` and in `expect.allow`.
    pub const SLUG: &'static str = "flow";

    /// The ways in which a flow fails. A signature continues with `/FROM/TO`.
    #[rustfmt::skip] // one row per line
    pub const ANOMALIES: &'static [Allowance] = &[
        Allowance { slug: "flow/missing", meaning: "An input has no output, although the service has committed or acknowledged it, or is idle." },
        Allowance { slug: "flow/skipped", meaning: "An input has no output, because the service never fetched it and committed a later offset." },
        Allowance { slug: "flow/duplicate", meaning: "An input has more outputs than `times` permits." },
        Allowance { slug: "flow/unexpected", meaning: "An output has no input, or only one that `where` excludes." },
        Allowance { slug: "flow/dead-lettered", meaning: "An input has no output, because its queue dead-lettered it." },
        Allowance { slug: "flow/dropped", meaning: "An input has no output, because its queue dropped it." },
        Allowance { slug: "flow/lost", meaning: "An input has no output, because the broker lost it." },
        Allowance { slug: "flow/unfinished", meaning: "An input has no output yet when the run ends: the service is slow or stuck." },
        Allowance { slug: "flow/stalled", meaning: "None of the inputs that arrived after the last fault has an output, although `times` or `allow` permits single losses." },
        Allowance { slug: "flow/idle", meaning: "No input is known to have arrived after the last fault, so the run is incomplete. Allow this for a finite input." },
        Allowance { slug: "flow/late", meaning: "The first output of an input came later than `within` permits." },
        Allowance { slug: "flow/reordered", meaning: "The first output of an input came before that of an earlier input with the same value of `order`." },
        Allowance { slug: "flow/wrong", meaning: "An output does not have the `values` that the flow requires." },
        Allowance { slug: "flow/stuck", meaning: "An input has no output, and its row is still unfinished, or its message still waits for the next service." },
        Allowance { slug: "flow/parked", meaning: "An input has no output, because a program copied it to a topic or queue from which nothing takes it." },
        Allowance { slug: "flow/ended-otherwise", meaning: "An input has no output, because the service took another path, such as cancelling the order." },
        Allowance { slug: "flow/waiting", meaning: "An input still waits for its retry in a topic or queue, so the run is incomplete." },
    ];
}

impl Times {
    /// Every number with its name.
    pub const NAMES: [(&'static str, Times); 3] = [
        ("at-least-once", Times::AtLeastOnce),
        ("exactly-once", Times::ExactlyOnce),
        ("at-most-once", Times::AtMostOnce),
    ];
}

impl fmt::Display for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Times::NAMES[*self as usize].0)
    }
}

/// Prints the value of `from` or `to`.
impl fmt::Display for FlowEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FlowEnd::Messages(name) => f.write_str(name),
            FlowEnd::Facts(name) => write!(f, "fact({name})"),
        }
    }
}

/// Prints the value of `by`.
impl fmt::Display for FlowKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FlowKey::Key => f.write_str("key"),
            FlowKey::Value => f.write_str("value"),
            FlowKey::Field(names) => match names.join(".") {
                path if path == "key" || path == "value" || path.starts_with("$.") => write!(f, ".{path}"),
                path if path.starts_with("header(") || path.starts_with("segment(") => write!(f, ".{path}"),
                path => f.write_str(&path),
            },
        }
    }
}

impl crate::Plan {
    /// Removes a queue and its bindings, so that a program declares them.
    #[doc(hidden)]
    pub fn leave_queue_to_programs(&mut self, name: &str) {
        self.queueing.queues.retain(|queue| queue.name != name);
        self.queueing.bindings.retain(|binding| binding.to_exchange || binding.destination != name);
        self.provisional_queues.retain(|queue| queue != name);
        self.undeclared.push(name.to_owned());
        self.undeclared.sort();
    }

    /// The programs that run until the end, and so are no jobs.
    #[doc(hidden)]
    pub fn lasting_programs(&self) -> Vec<&Program> {
        self.programs.iter().filter(|program| !program.is_job).collect()
    }

    /// The stub with this name, if any.
    pub fn stub(&self, name: &str) -> Option<&Stub> {
        self.stubs.iter().find(|stub| stub.name == name)
    }

    /// The `[[service]]` with this name, if any.
    pub fn service(&self, name: &str) -> Option<&Service> {
        self.services.iter().find(|service| service.name == name)
    }

    /// The program of this service, producer or consumer, if any.
    pub fn program(&self, service: &str) -> Option<&Program> {
        self.programs.iter().find(|program| program.service == service)
    }
}
