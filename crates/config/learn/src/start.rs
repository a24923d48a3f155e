//! Starts the application without inputs, and fits the warm-up and the sample to that run.

use std::collections::{BTreeMap, BTreeSet};

use flows::inventory::{Inventory, PlaceKind};
use plan::{HttpUrl, Plan, Terms};
use steps::Role;

use crate::document::Document;
use crate::samples::{Request, Sample, Uniqueness, with_unused_base};
use crate::way::Way;
use crate::{Runner, indented, plans, totals};

const SECOND: u64 = 1_000_000_000;
/// The seconds between the measured start and the first input, which cover the variation between seeds.
const MARGIN: u64 = 5;

/// The result of the run without inputs.
pub struct Start {
    plan: Plan,
    pub inventory: Inventory,
    /// The time by which all services had listened, subscribed and finished their jobs.
    pub seconds: u64,
}

impl Start {
    /// Fails with the problems of all services that do not start. Lengthens the document's warm-up if that is too short.
    pub fn measure(document: &mut Document, sample: Option<&Sample>, runner: &mut dyn Runner) -> Result<Start, String> {
        let plan = runner.resolve(&document.text(), 1)?;
        if document.has_parts_in_variants() {
            return Err("error: --learn cannot complete a scenario whose variants declare its parts\n\
                        help: copy one variant into a file of its own"
                .into());
        } else if plan.programs.is_empty() {
            return Err("error: the scenario has no program of yours to learn from\nhelp: add --from with a compose file, or --command".into());
        } else if sample.is_none() && plan.callers.is_empty() && plan.producers.is_empty() {
            return Err("error: the scenario has no input\nhelp: add --request \"curl localhost:8080/orders --json ...\", or --message 'orders={...}'".into());
        }
        let (mut start, mut with_input) =
            (Start { plan, inventory: Inventory::default(), seconds: 0 }, document.clone());
        // The sample's topic and set-up requests belong to the start. The address of a request may be known only after it.
        _ = start.add_input(&mut with_input, sample, Uniqueness::None);
        let plan = plans::without_inputs(&runner.resolve(&with_input.text(), 1)?);
        let run = runner.run("starting the services", &plan)?;
        if !run.inventory.problems.is_empty() {
            return Err(format!(
                "error: the application does not start:{}",
                indented(
                    run.inventory.problems.values().chain(&run.inventory.exits).chain(&run.warnings).chain(&run.errors)
                )
            ));
        }
        let subscriptions =
            run.inventory.steps.iter().filter(|it| it.role == Role::Control && it.at < plan.phases.warmup.nanos());
        let first = BTreeMap::from_iter(subscriptions.rev().map(|step| ((&step.service, &step.name), step.at)));
        start.seconds = first.values().chain(run.inventory.started.values()).max().unwrap_or(&0).div_ceil(SECOND);
        start.inventory = run.inventory;
        let warmup = start.seconds + 2 * MARGIN + plan.callers.iter().map(|it| it.setup.len() as u64).sum::<u64>();
        if warmup * SECOND > start.plan.phases.warmup.nanos() {
            document.set_warmup(&format!("{warmup}s"));
        }
        Ok(start)
    }

    /// The ways of a later run's inputs, with the totals that have moved since this one.
    pub fn ways<'a>(&self, plan: &Plan, inventory: &'a Inventory) -> Vec<Way<'a>> {
        let mut ways = Way::all(plan, inventory);
        totals::add_totals(&mut ways, &self.inventory, inventory);
        ways
    }

    /// Adds the caller or the producer of a sample, and returns its name.
    pub fn add_input(
        &self,
        document: &mut Document,
        sample: Option<&Sample>,
        uniqueness: Uniqueness,
    ) -> Result<Option<String>, String> {
        let Some(sample) = sample else { return Ok(None) };
        let name = crate::names::unused("input", |name| self.plan.group(name).is_some());
        let head = format!("name = \"{name}\"\nrate = \"1/s\"\n");
        let delay = |since: u64| format!("delay = \"{}s\"\n", self.seconds + MARGIN - since / SECOND);
        match sample {
            Sample::Requests { setup, input } => {
                let (service, keys) = self.request(&input.with_unique_values(uniqueness))?;
                let setup = setup.iter().map(|request| Ok(format!("\n[[setup]]\n{}", self.request(request)?.1)));
                let setup = setup.collect::<Result<String, String>>()?;
                let delay = delay(self.inventory.started.get(&service).copied().unwrap_or(0));
                let keys = with_unused_base(&keys, &document.text());
                document.add_table("caller", "The sample request.", &(head + &delay + &keys + &setup));
            }
            Sample::Message(_) if !self.plan.has_cluster() => {
                return Err("error: --message needs a broker, and the scenario has none".into());
            }
            Sample::Message(message) => {
                if self.has_topics() {
                    declare_topic(document, &self.plan, &message.destination, "The topic of the sample.");
                } else if !self.programs_declare_queues() && self.plan.queueing.queue(&message.destination).is_none() {
                    document.add_table(
                        "queue",
                        "The queue of the sample.",
                        &format!("name = {}\n", plan::write::text(&message.destination)),
                    );
                }
                let keys = with_unused_base(&message.keys(self.plan.system, uniqueness, &delay(0)), &document.text());
                document.add_table("producer", "The sample message.", &(head + &keys));
            }
        }
        Ok(Some(name))
    }

    /// The service that gets a request, and the request's keys. Any other host is replaced, so a sample may come from production.
    fn request(&self, request: &Request) -> Result<(String, String), String> {
        let url = HttpUrl::parse(&request.url).map_err(|problem| format!("error: the sample's {}", problem.message))?;
        if let [only] =
            &Vec::from_iter(self.plan.endpoints().into_iter().filter(|it| url.names(it) && url.has_port_of(it)))[..]
        {
            return Ok((only.name.clone(), request.keys()));
        }
        let all =
            Vec::from_iter(self.inventory.ports.iter().filter(|(service, _)| self.plan.program(service).is_some()));
        let on_port = Vec::from_iter(all.iter().copied().filter(|(_, port)| *port == url.port));
        let (([(service, port)], _) | ([], [(service, port)])) = (&on_port[..], &all[..]) else {
            return Err(format!(
                "error: it is not clear which service {} is. These listen:{}\nhelp: write one of them in the sample's URL. A service must listen on 0.0.0.0",
                url.authority(),
                indented(
                    all.iter()
                        .map(|(service, port)| format!("{service}:{port}"))
                        .chain(all.is_empty().then(|| "none".into()))
                )
            ));
        };
        let mut request = Request { url: format!("http://{service}:{port}{}", url.target), ..request.clone() };
        request.set_default_header("Host", &url.authority());
        Ok((service.clone(), request.keys()))
    }

    /// Whether a declaration of the scenario could contradict that of a program.
    fn programs_declare_queues(&self) -> bool {
        self.plan.system.keys_of("queue").any(|key| key.name == "provisional")
    }

    fn has_topics(&self) -> bool {
        Terms::of(self.plan.system).topic == "topic"
    }

    /// Declares the topics that the first input has created, since a consumer may notice a new topic only after minutes. Returns whether
    /// that may let the inputs go further.
    pub fn declare_late_topics(&self, document: &mut Document, plan: &Plan, inventory: &Inventory) -> bool {
        let known = BTreeSet::from_iter(
            self.inventory.places.iter().filter(|it| it.kind == PlaceKind::Messages).map(|it| &it.name),
        );
        let written = inventory
            .places
            .iter()
            .filter(|it| self.has_topics() && it.kind == PlaceKind::Messages && !it.entries.is_empty());
        let comment = "Declared, so that its consumers find it before the first input.";
        written.filter(|it| !known.contains(&it.name) && declare_topic(document, plan, &it.name, comment)).count() > 0
    }
}

/// Declares a topic with as many replicas as the others have, and otherwise as the broker would create it. Returns false if the plan has it.
fn declare_topic(document: &mut Document, plan: &Plan, name: &str, comment: &str) -> bool {
    let is_new = plan.topics.iter().all(|topic| topic.name != name);
    if is_new {
        let [partitions, replication] =
            ["num.partitions", "default.replication.factor"].map(|it| plan.cluster.broker_config(1).integer(it));
        let replication = plan.topics.iter().map(|topic| i64::from(topic.replication)).max().unwrap_or(replication);
        document.add_table(
            "topic",
            comment,
            &format!("name = {}\npartitions = {partitions}\nreplication = {replication}\n", plan::write::text(name)),
        );
    }
    is_new
}
