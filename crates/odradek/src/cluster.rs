//! Configures and runs a test: the scenario, the user's services, the checks and the seeds.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use encoding::Charset;
use harness::services::user::{Broken, Check, ObserverFn, UserServices};
use plan::{Diagnostic, Plan};
use scenario::{Destination, Options, Properties, Scenario};
use sim::{Outcome, RunRequest};
use trace::Mode;

use crate::checks::Facts;
use crate::failure::render_failure;
use crate::files::read;
use crate::labels::UsedLabels;
use crate::observations::Observations;
use crate::service::{self, ServiceOutput};
use crate::watchdog::start_watchdog;
use crate::{console, sweep};

/// The environment variable that restricts a test to one seed.
const SEED_VARIABLE: &str = "ODRADEK_SEED";

/// Finds Cargo's target folder among the ancestors of the test binary.
fn target_dir() -> PathBuf {
    let test = std::env::current_exe().unwrap_or_default();
    let found = test.ancestors().find(|folder| folder.join("CACHEDIR.TAG").exists());
    found.map_or_else(|| "target".into(), Path::to_owned)
}

/// Fails the test with an error. Escapes control characters, since the error may quote the scenario.
fn panic_with(error: &dyn std::fmt::Display) -> ! {
    panic!("{}", state::printable(&error.to_string()))
}

fn warn(warning: &Diagnostic) {
    console::print_line(&format!("warning: {warning}"));
}

/// A Kafka properties file, and the path in the scenario to which its settings were applied.
#[derive(Clone)]
struct PropertiesFile {
    file: String,
    path: String,
    /// `[PATH=]FILE`.
    argument: String,
    properties: Properties,
}

/// A simulated Kafka cluster that runs your services in a test. An invalid configuration fails the test with a panic.
#[derive(Clone)]
pub struct Cluster {
    file: PathBuf,
    text: String,
    options: Options,
    properties: Vec<PropertiesFile>,
    user_services: UserServices,
    /// The labels of each check in `user_services`.
    used_labels: Vec<Arc<Mutex<UsedLabels>>>,
    test_name: String,
    seeds: Range<u64>,
    out: PathBuf,
    hang_timeout: Duration,
}

impl Cluster {
    /// Creates a cluster from a scenario file. A relative path starts at the package's folder.
    ///
    /// # Panics
    /// If the file cannot be read.
    pub fn from_file(file: impl AsRef<Path>) -> Cluster {
        let file = file.as_ref();
        Cluster::new(file.to_owned(), read(file, Charset::Utf8))
    }

    /// Creates a cluster from the TOML text of a scenario.
    pub fn from_toml(text: impl Into<String>) -> Cluster {
        Cluster::new("cluster.toml".into(), text.into())
    }

    fn new(file: PathBuf, text: String) -> Cluster {
        let (options, user_services) = (Options::default(), UserServices::default());
        let hang_timeout = Duration::from_secs(60);
        Cluster {
            file,
            text,
            options,
            properties: Vec::new(),
            user_services,
            used_labels: Vec::new(),
            test_name: String::new(),
            seeds: 0..20,
            out: target_dir().join("odradek"),
            hang_timeout,
        }
    }

    /// Overrides one key of the scenario, like the `--set` option: `cluster.brokers=5`.
    #[must_use]
    pub fn set(mut self, change: impl Into<String>) -> Cluster {
        self.options.set.push(change.into());
        self
    }

    /// Chooses one of the scenario's variants, like the `--variant` option. Your own services need a variant on Kafka.
    #[must_use]
    pub fn variant(mut self, name: impl Into<String>) -> Cluster {
        self.options.variant = Some(name.into());
        self
    }

    /// Applies the settings of a Kafka properties file, like the `--properties` option: `server.properties` for the
    /// cluster, or `producer.orders=producer.properties` for a service. If a setting of durability,
    /// replication or timeouts is not applied, runs are incomplete until you set `expect.ignored_settings=[]`.
    ///
    /// # Panics
    /// If the file cannot be read, or has a line that Kafka would reject.
    #[must_use]
    pub fn properties(mut self, argument: &str) -> Cluster {
        let (destination, file) = Destination::split(argument);
        let properties = Properties::parse(&read(Path::new(file), Charset::Latin1), destination.scope);
        let properties = properties.unwrap_or_else(|(line, problem)| {
            panic_with(&Diagnostic::of_file(&format!("{file}:{line}"), problem.message, problem.help.as_deref()))
        });
        if !properties.not_simulated.is_empty() {
            println!("{file}: not simulated: {}", properties.not_simulated.join(", "));
        }
        properties.warnings(file).iter().for_each(warn);
        self.options.set.extend(properties.changes(destination.path));
        self.properties.push(PropertiesFile {
            file: file.to_owned(),
            path: destination.path.to_owned(),
            argument: argument.to_owned(),
            properties,
        });
        self
    }

    /// Runs your service instead of the scenario's producer or consumer called `name`, on each of its machines.
    ///
    /// `body` is called again whenever a machine restarts. Keep state that must survive a restart outside the service,
    /// as you would in a database.
    ///
    /// If the future returns an `Err`, the process ends, the error is shown, and the service starts again as under a
    /// supervisor. With `()` or `Ok` the process stays down.
    #[must_use]
    pub fn service<F>(mut self, name: &str, body: impl Fn() -> F + Send + Sync + 'static) -> Cluster
    where
        F: Future<Output: ServiceOutput> + 'static,
    {
        self.user_services.services.insert(name.to_owned(), service::entry_point(body));
        self
    }

    /// Adds a named check of the facts that the services report with [`did`](crate::did). The check runs at the end of
    /// each run.
    #[must_use]
    pub fn expect(
        mut self,
        name: &str,
        check: impl Fn(Facts<'_>) -> Result<(), Broken> + Send + Sync + 'static,
    ) -> Cluster {
        let used_labels = Arc::new(Mutex::default());
        self.used_labels.push(used_labels.clone());
        let judge: harness::services::user::CheckFn =
            Arc::new(move |all| check(Facts { all, used_labels: &used_labels }).err().into_iter().collect());
        self.user_services.checks.push(Check { name: name.to_owned(), judge });
        self
    }

    /// Sets the seeds that [`Cluster::test`] runs. The default is `0..20`.
    #[must_use]
    pub fn seeds(mut self, seeds: Range<u64>) -> Cluster {
        self.seeds = seeds;
        self
    }

    /// Sets the folder in which failing runs are saved. The default is `odradek` in Cargo's target folder.
    #[must_use]
    pub fn out(mut self, folder: impl Into<PathBuf>) -> Cluster {
        self.out = folder.into();
        self
    }

    /// Sets the timeout for hung services. If the simulated clock does not advance for this long in real time, the test
    /// process exits. The default is one minute.
    #[must_use]
    pub fn patience(mut self, hang_timeout: Duration) -> Cluster {
        self.hang_timeout = hang_timeout;
        self
    }

    /// Runs one seed and returns its outcome, with a full trace.
    ///
    /// # Panics
    /// If the scenario is invalid, or a task that a service spawned panics.
    pub fn run(&self, seed: u64) -> Outcome {
        self.warn_of_conflicts();
        self.run_plan(&self.plan(seed), Mode::Full).outcome.unwrap_or_else(|error| panic!("seed {seed}: {error}"))
    }

    /// Runs all seeds in parallel, with one thread per core, and shows the progress on standard error. The environment
    /// variable `ODRADEK_SEED` selects a single seed instead.
    ///
    /// # Panics
    /// At the first seed that fails. The message has the story of a smaller run that fails the same way, the cause, and
    /// the command to repeat it. Also panics if the range of seeds is empty, if two runs of the first seed differ, or
    /// if no run reports the labels of a check.
    pub fn test(&self) {
        let single_seed = std::env::var(SEED_VARIABLE).ok().map(|seed| {
            let parsed = seed.trim().parse::<u64>();
            parsed.unwrap_or_else(|_| panic!("{SEED_VARIABLE}={seed} is not a valid seed: expected a whole number"))
        });
        let seeds = single_seed.map_or_else(|| self.seeds.clone(), |seed| seed..seed + 1);
        assert!(
            !seeds.is_empty(),
            "the seed range {seeds:?} is empty, so nothing would be tested; the end is exclusive"
        );
        self.warn_of_conflicts();
        let cluster = Cluster { test_name: console::test_name(), ..self.clone() };
        sweep::assert_deterministic(&cluster, seeds.start);
        let labels = sweep::run_seeds(&cluster, seeds)
            .unwrap_or_else(|failed_run| panic_with(&render_failure(&cluster, &failed_run, &self.out)));
        for (check, used) in self.user_services.checks.iter().zip(&self.used_labels) {
            let vacuity = used.lock().expect("the lock is not poisoned").describe_vacuity(&check.name, &labels);
            match vacuity {
                // A rare label may occur only with other seeds.
                Some(vacuity) if single_seed.is_some() => console::warn_once(&vacuity, ""),
                Some(vacuity) => panic_with(&vacuity),
                None => {}
            }
        }
    }

    fn scenario(&self) -> Scenario {
        let scenario = self.parse(&self.options);
        let ignored = self.properties.iter().flat_map(|PropertiesFile { file, argument, properties, .. }| {
            properties.ignored_in(file, Destination::split(argument).0, &scenario)
        });
        let Some(change) = scenario.change_that_ignores(ignored.collect()) else { return scenario };
        let mut options = self.options.clone();
        options.set.insert(0, change);
        self.parse(&options)
    }

    fn parse(&self, options: &Options) -> Scenario {
        let options = Options { encoders: Some(&formats::AllEncoders), ..options.clone() };
        Scenario::parse(&self.file.display().to_string(), &self.text, &options).unwrap_or_else(|mut error| {
            self.properties.iter().for_each(|it| it.properties.cite(&it.file, &it.path, &mut error));
            panic_with(&error)
        })
    }

    /// Warns about settings in the properties files that conflict with the scenario.
    fn warn_of_conflicts(&self) {
        for PropertiesFile { file, path, properties, .. } in &self.properties {
            properties.conflicts(file, path, &self.scenario()).iter().for_each(warn);
        }
    }

    pub(crate) fn plan(&self, seed: u64) -> Plan {
        let file = self.file.display().to_string();
        let scenario = self.scenario();
        let plan = scenario.resolve(seed, None).unwrap_or_else(|error| panic_with(&error));
        if scenario.chaos.is_some()
            && let Some(warning) = harness::conclude::warnings::of_empty_chaos(&plan)
        {
            console::warn_once(&format!("{file}: {}", warning.message), &format!(" (first with seed {seed})"));
        }
        // A program is traced by the process that started it, and the tests of a package share one process.
        if let Some(program) = plan.all_programs().next() {
            panic_with(&format!(
                "{file}: `{}` has a `command`, and this library runs only services that are functions\n\
                 help: run the scenario with `odradek sweep {file} --seeds 50`, or remove `command` and pass the \
                 service to `Cluster::service`",
                program.service
            ));
        }
        for name in self.user_services.services.keys() {
            let known: Vec<&str> = plan.clients().map(|(client, _)| client).collect();
            let available = known.join(", ");
            assert!(
                known.contains(&name.as_str()),
                "{file} has no producer or consumer `{name}`; available: {available}"
            );
        }
        plan
    }

    /// The path of the scenario file.
    pub(crate) fn file(&self) -> &Path {
        &self.file
    }

    /// The name of the running test. Empty outside [`Cluster::test`].
    pub(crate) fn test_name(&self) -> &str {
        &self.test_name
    }

    /// The producers and consumers for which the test supplies the code.
    pub(crate) fn service_names(&self) -> Vec<String> {
        self.user_services.services.keys().cloned().collect()
    }

    /// Runs a plan, and prints the warnings that are new.
    pub(crate) fn run_plan(&self, plan: &Plan, trace: Mode) -> Run {
        let again = console::repeat_command(plan.seed, &self.test_name);
        let shared = Arc::new(Mutex::new(Observations::default()));
        let collector = shared.clone();
        let observer: ObserverFn =
            Arc::new(move |event| collector.lock().expect("the lock is not poisoned").observe(event));
        let user_services = UserServices { observer: Some(observer), ..self.user_services.clone() };
        let request = RunRequest { trace, again, user_services, ..RunRequest::default() };
        let _watchdog = start_watchdog(plan.seed, &request, self.hang_timeout);
        let outcome = sim::run(plan, request);
        let observations = std::mem::take(&mut *shared.lock().expect("the lock is not poisoned"));
        let suffix = match self.test_name.as_str() {
            "" => format!(" (first with seed {})", plan.seed),
            test => format!(" (first with seed {} of {test})", plan.seed),
        };
        observations.warnings.iter().for_each(|warning| console::warn_once(warning, &suffix));
        let warnings = outcome.iter().flat_map(|outcome| &outcome.warnings);
        warnings.for_each(|warning| console::warn_once_by(&warning.signature, &warning.message, &suffix));
        Run { outcome, observations }
    }
}

/// The results of one run.
pub(crate) struct Run {
    pub outcome: Result<Outcome, sim::RunError>,
    pub observations: Observations,
}

impl Run {
    /// Returns the signature of the run's failure, or `None` if it has passed.
    pub fn signature(&self) -> Option<String> {
        match &self.outcome {
            Ok(outcome) => outcome.record.signature(),
            Err(error) => Some(format!("broken/{error}")),
        }
    }
}
