//! Starts the application without inputs, and fits the warm-up and the sample to that run.

use std::collections::{BTreeMap, BTreeSet};

use flows::inventory::{Inventory, PlaceKind};
use plan::{HttpUrl, Plan};
use steps::Role;

use crate::destinations::{self, declare, has_topics};
use crate::document::Document;
use crate::samples::{Request, Sample, Setting, Uniqueness, with_unused_base};
use crate::way::Way;
use crate::{Additions, MAX_DECLARATIONS, RunResult, Runner, SEED, indented, plans, totals};

const SECOND: u64 = 1_000_000_000;
/// The seconds between the measured start and the first input, which cover the variation between seeds.
const MARGIN: u64 = 5;

/// The result of the run without inputs.
pub struct Start {
    plan: Plan,
    additions: Additions,
    /// The topics or queues that the programs have reported as missing, and have started without.
    missing: BTreeSet<String>,
    pub inventory: Inventory,
    /// The time by which all services had listened, subscribed and finished their jobs.
    pub seconds: u64,
}

impl Start {
    /// Fails with the problems of all services that do not start. Lengthens the document's warm-up if that is too short.
    pub fn measure(
        document: &mut Document,
        sample: Option<&Sample>,
        additions: &Additions,
        runner: &mut dyn Runner,
    ) -> Result<Start, String> {
        let plan = runner.resolve(&document.text(), SEED)?;
        if document.has_parts_in_variants() {
            return Err("error: --learn cannot complete a scenario whose variants declare its parts\n\
                        help: copy one variant into a file of its own"
                .into());
        } else if !plan.has_programs() {
            return Err("error: the scenario has no program of yours to learn from\nhelp: add --from with a compose file, or --command".into());
        } else if sample.is_none() && plan.callers.is_empty() && plan.producers.is_empty() {
            return Err("error: the scenario has no input\nhelp: add --request \"curl localhost:8080/orders --json ...\", or --message 'orders={...}'".into());
        }
        additions.check(&plan)?;
        additions
            .destinations
            .iter()
            .for_each(|name| _ = declare(document, &plan, name.trim(), "Named with --writes."));
        let (additions, missing, inventory) = (additions.clone(), BTreeSet::new(), Inventory::default());
        let mut start = Start { plan, additions, missing, inventory, seconds: 0 };
        let (plan, run) = start.run(document, sample, runner)?;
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

    /// Repeats the run while a program fails and names a topic or queue to declare.
    fn run(
        &mut self,
        document: &mut Document,
        sample: Option<&Sample>,
        runner: &mut dyn Runner,
    ) -> Result<(Plan, RunResult), String> {
        let mut rounds = 0..MAX_DECLARATIONS;
        loop {
            let mut with_input = document.clone();
            // The sample's topic and set-up requests belong to the start. The address of a request may be known only after it.
            _ = self.add_input(&mut with_input, sample, Uniqueness::None);
            let plan = plans::without_inputs(&runner.resolve(&with_input.text(), SEED)?);
            let run = runner.run("starting the services", &plan)?;
            self.missing = destinations::missing(&run);
            let has_failed = !run.inventory.problems.is_empty() || !run.inventory.exits.is_empty();
            if !has_failed || rounds.next().is_none() || !destinations::declare_missing(document, &plan, &self.missing)
            {
                return Ok((plan, run));
            }
        }
    }

    /// The ways of a later run's inputs, with the totals that have moved since this one.
    pub fn ways<'a>(&'a self, plan: &Plan, inventory: &'a Inventory) -> Vec<Way<'a>> {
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
                document.add_table(
                    "caller",
                    "The input: requests like your sample.",
                    &(head + &delay + &keys + &setup),
                );
            }
            Sample::Message(_) if !self.plan.has_cluster() => {
                return Err("error: --message needs a broker, and the scenario has none".into());
            }
            Sample::Message(message) => {
                if has_topics(&self.plan) {
                    declare(document, &self.plan, &message.destination, "The topic of the sample.");
                } else if !destinations::programs_declare_queues(&self.plan) {
                    declare(document, &self.plan, &message.destination, "The queue of the sample.");
                }
                let is_queue = self.plan.queueing().queue(&message.destination).is_some()
                    || self.inventory.places.iter().any(|place| place.name == message.destination);
                let setting = Setting {
                    system: self.plan.system(),
                    delay: &delay(0),
                    is_for_stomp: self.inventory.steps.iter().any(|step| step.name.verb() == "SUBSCRIBE"),
                    is_queue,
                    scenario: &document.text(),
                };
                let keys = message.keys(&setting, uniqueness);
                let keys = with_unused_base(&keys, &document.text());
                document.add_table("producer", "The input: messages like your sample.", &(head + &keys));
                document.set_in_producer(&name, "headers", &self.additions.headers);
                document.set_in_producer(&name, "properties", &self.additions.properties);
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

    /// Declares the topics or queues that a program has missed since the inputs began. One that was missing at the start is declared
    /// only if the run has gone wrong, since a consumer may subscribe to topics that are seldom written.
    pub fn declare_missing(&self, document: &mut Document, plan: &Plan, run: &RunResult) -> bool {
        let mut names = destinations::missing(run);
        if run.inventory.exits.is_empty() && self.ways(plan, &run.inventory).iter().any(Way::has_destination) {
            names.retain(|name| !self.missing.contains(name));
        }
        destinations::declare_missing(document, plan, &names)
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
            .filter(|it| has_topics(plan) && it.kind == PlaceKind::Messages && !it.entries.is_empty());
        let comment = "Created at the start, so that consumers find the topic before the first input.";
        written.filter(|it| !known.contains(&it.name) && declare(document, plan, &it.name, comment)).count() > 0
    }
}
