//! A cluster for a test: the scenario, the services in it, and what must hold.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use scenario::{Destination, Diagnostic, Options, Plan, Properties, Scenario};
use sim::{Body, Broken, Check, Guests, Outcome, RunOptions};
use trace::Mode;

use crate::checks::Facts;
use crate::failure::{Found, tell};
use crate::files::{read, read_properties};
use crate::watchdog::watch;

/// Repeats this seed alone.
const SEED: &str = "ODRADEK_SEED";

/// Where cargo puts what it builds: this test is there.
fn target() -> PathBuf {
    let test = std::env::current_exe().unwrap_or_default();
    let found = test.ancestors().find(|folder| folder.join("CACHEDIR.TAG").exists());
    found.map_or_else(|| "target".into(), Path::to_owned)
}

/// Ends the test with an error that may quote the scenario.
fn refuse(error: &dyn std::fmt::Display) -> ! {
    panic!("{}", state::printable(&error.to_string()))
}

/// Writes to standard error itself, because the test harness hides what a passing test prints with `eprintln!`.
fn warn(warning: &Diagnostic) {
    let line = format!("warning: {}\n", state::printable(&warning.to_string()));
    let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
}

/// A file of Kafka's, and the path in the scenario that its settings went to.
#[derive(Clone)]
struct PropertiesFile {
    file: String,
    path: String,
    properties: Properties,
}

/// A cluster for a test. What is wrong with it ends the test with a message.
#[derive(Clone)]
pub struct Cluster {
    file: PathBuf,
    text: String,
    options: Options,
    properties: Vec<PropertiesFile>,
    guests: Guests,
    seeds: Range<u64>,
    out: PathBuf,
    patience: Duration,
}

impl Cluster {
    /// The cluster of a scenario file, relative to the package's folder.
    ///
    /// # Panics
    /// If the file cannot be read.
    pub fn from_file(file: impl AsRef<Path>) -> Cluster {
        let file = file.as_ref();
        Cluster::new(file.to_owned(), read(file))
    }

    /// The cluster of a scenario's text.
    pub fn from_toml(text: impl Into<String>) -> Cluster {
        Cluster::new("cluster.toml".into(), text.into())
    }

    fn new(file: PathBuf, text: String) -> Cluster {
        let (options, guests) = (Options::default(), Guests::default());
        let patience = Duration::from_secs(60);
        Cluster {
            file,
            text,
            options,
            properties: Vec::new(),
            guests,
            seeds: 0..20,
            out: target().join("odradek"),
            patience,
        }
    }

    /// Changes the scenario, as `--set` does: `cluster.brokers=5`.
    #[must_use]
    pub fn set(mut self, change: impl Into<String>) -> Cluster {
        self.options.set.push(change.into());
        self
    }

    /// Takes the settings of a file of Kafka's own, as `--properties` does: `server.properties` for the cluster, or
    /// `producer.orders=producer.properties` for a service. A setting that is not applied and may change the result is a warning
    /// on standard error.
    ///
    /// # Panics
    /// If the file cannot be read, or Kafka would refuse a line of it.
    #[must_use]
    pub fn properties(mut self, file: &str) -> Cluster {
        let (destination, file) = Destination::split(file);
        let properties = Properties::parse(&read_properties(Path::new(file)), destination.scope);
        let properties = properties.unwrap_or_else(|(line, problem)| {
            refuse(&Diagnostic::of_file(&format!("{file}:{line}"), problem.message, problem.help.as_deref()))
        });
        if !properties.not_simulated.is_empty() {
            println!("{file}: not simulated: {}", properties.not_simulated.join(", "));
        }
        properties.warnings(file).iter().for_each(warn);
        self.options.set.extend(properties.changes(destination.path));
        self.properties.push(PropertiesFile { file: file.to_owned(), path: destination.path.to_owned(), properties });
        self
    }

    /// Runs this code in place of the scenario's producer or consumer of that name, on each of its machines. It is called again when a
    /// machine comes back. What must survive its process belongs outside of it, as in a database.
    #[must_use]
    pub fn service<F>(mut self, name: &str, body: impl Fn() -> F + Send + Sync + 'static) -> Cluster
    where
        F: Future<Output = ()> + 'static,
    {
        let body: Body = Arc::new(move |_| Box::pin(rdkafka::blocking(body())));
        self.guests.services.insert(name.to_owned(), body);
        self
    }

    /// Demands something of what the services [said that they did](crate::did).
    #[must_use]
    pub fn expect(
        mut self,
        name: &str,
        check: impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + 'static,
    ) -> Cluster {
        let judge: sim::Judgement = Arc::new(move |facts| check(Facts(facts)).err().into_iter().collect());
        self.guests.checks.push(Check { name: name.to_owned(), judge });
        self
    }

    /// The seeds that [`Cluster::test`] runs; 0 to 19 if not said.
    #[must_use]
    pub fn seeds(mut self, seeds: Range<u64>) -> Cluster {
        self.seeds = seeds;
        self
    }

    /// Where a failing run is kept; `odradek` in cargo's target folder if not said.
    #[must_use]
    pub fn out(mut self, folder: impl Into<PathBuf>) -> Cluster {
        self.out = folder.into();
        self
    }

    /// For how long, in real time, the simulated clock may stand still before the test ends: a minute if not said.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Cluster {
        self.patience = patience;
        self
    }

    /// Runs one seed.
    ///
    /// # Panics
    /// If the scenario is wrong, or a service's spawned task panics.
    pub fn run(&self, seed: u64) -> Outcome {
        self.warn_of_conflicts();
        self.run_plan(&self.plan(seed), Mode::Full).unwrap_or_else(|error| panic!("seed {seed}: {error}"))
    }

    /// Runs all seeds, as many at once as there are cores.
    ///
    /// # Panics
    /// At the first seed that fails: with its story, the cause, a smaller plan that fails the same way, and how to repeat it.
    /// Also if there is no seed.
    pub fn test(&self) {
        let seeds = match std::env::var(SEED) {
            Ok(seed) => {
                let seed = seed.trim().parse().unwrap_or_else(|_| panic!("{SEED}={seed} is no seed: a whole number"));
                seed..seed + 1
            }
            Err(_) => self.seeds.clone(),
        };
        assert!(!seeds.is_empty(), "the seeds {seeds:?} hold no seed, so nothing would be tested; the end is excluded");
        self.warn_of_conflicts();
        self.is_deterministic(seeds.start);
        if let Some(found) = self.first_failure(seeds) {
            panic!("{}", state::printable(&tell(self, found, &self.out)));
        }
    }

    /// The failing run with the lowest seed.
    fn first_failure(&self, seeds: Range<u64>) -> Option<Found> {
        let (next, failed) = (AtomicU64::new(seeds.start), AtomicU64::new(seeds.end));
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let work = || {
            let mut own: Option<Found> = None;
            loop {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                if seed >= failed.load(Ordering::Relaxed) {
                    return own;
                }
                let plan = self.plan(seed);
                if let Some(signature) = self.signature(&plan) {
                    failed.fetch_min(seed, Ordering::Relaxed);
                    own = Some(Found { plan, signature });
                }
            }
        };
        std::thread::scope(|scope| {
            let threads: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
            let found = threads.into_iter().filter_map(|thread| match thread.join() {
                Ok(found) => found,
                Err(panic) => std::panic::resume_unwind(panic),
            });
            found.min_by_key(|found| found.plan.seed)
        })
    }

    /// Runs one seed twice: a service that asks the machine for the time, or walks a map in random order, cannot be tested so.
    fn is_deterministic(&self, seed: u64) {
        let plan = self.plan(seed);
        let run = || self.run_plan(&plan, Mode::Full);
        let (Ok(first), Ok(second)) = (run(), run()) else { return };
        if first.record.fingerprint == second.record.fingerprint {
            return;
        }
        let places = first.events.iter().zip(&second.events);
        let parted = places.clone().find(|(one, other)| one != other);
        let what = parted.map_or("one run goes on where the other ends".to_owned(), |(one, other)| {
            format!("once   {}\nagain  {}", state::line(one), state::line(other))
        });
        panic!(
            "seed {seed} ran twice, and not the same way. Something in a service is left to chance: the machine's clock, a thread, \
             a random number that is not drawn from `rand` under madsim. Here the runs part:\n{what}"
        );
    }

    fn scenario(&self) -> Scenario {
        Scenario::parse_with(&self.file.display().to_string(), &self.text, &self.options).unwrap_or_else(|mut error| {
            self.properties.iter().for_each(|it| it.properties.cite(&it.file, &it.path, &mut error));
            refuse(&error)
        })
    }

    /// Warns of what the properties files say and the scenario does not do.
    fn warn_of_conflicts(&self) {
        for PropertiesFile { file, path, properties } in &self.properties {
            properties.conflicts(file, path, &self.scenario()).iter().for_each(warn);
        }
    }

    pub(crate) fn plan(&self, seed: u64) -> Plan {
        let file = self.file.display().to_string();
        let plan = self.scenario().resolve(seed, None).unwrap_or_else(|error| refuse(&error));
        for name in self.guests.services.keys() {
            let known: Vec<&str> = plan.clients().map(|(client, _)| client).collect();
            let there_are = known.join(", ");
            assert!(
                known.contains(&name.as_str()),
                "{file} has no producer or consumer `{name}`: there are {there_are}"
            );
        }
        plan
    }

    /// The scenario's file.
    pub(crate) fn file(&self) -> &Path {
        &self.file
    }

    /// Whether this service is the test's own.
    pub(crate) fn runs(&self, service: &str) -> bool {
        self.guests.services.contains_key(service)
    }

    pub(crate) fn run_plan(&self, plan: &Plan, trace: Mode) -> Result<Outcome, sim::RunError> {
        let options = RunOptions { trace, ..RunOptions::default() };
        let _running = watch(plan.seed, options.progress.clone(), self.patience);
        sim::run_plan_with(plan, &options, &self.guests)
    }

    /// Under which name a failing run is filed; none if it passes.
    pub(crate) fn signature(&self, plan: &Plan) -> Option<String> {
        match self.run_plan(plan, Mode::None) {
            Ok(outcome) => outcome.record.signature(),
            Err(error) => Some(format!("broken/{error}")),
        }
    }
}
