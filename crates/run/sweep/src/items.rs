//! Enumerates the runs of a sweep, and assigns them to shards.

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use plan::Plan;
use results::Key;
use results::sweep::{Extent, Line, Position, RunCommand, Varied};
use runner::error::CliError;
use runner::resume::{key_of_plan, key_of_scenario};
use runner::{Job, directory};
use scenario::{Continuation, Scenario};
use sorted::Map;

/// A scenario with one variant, and with one value of `--vary`.
pub struct Configuration<'a> {
    /// The scenario's file.
    pub file: &'a Path,
    pub scenario: Scenario,
    /// The arguments that all its seeds share.
    pub command: RunCommand,
    varied: Option<Varied>,
    /// The variant under which its results are stored.
    variant: Option<String>,
}

impl<'a> Configuration<'a> {
    /// `scenario` and `command` already have the value of `varied`.
    pub fn new(file: &'a Path, scenario: Scenario, command: RunCommand, varied: Option<Varied>) -> Configuration<'a> {
        let variant = varied.as_ref().map(Varied::name).or(scenario.variant().map(str::to_owned));
        Configuration { file, scenario, command, varied, variant }
    }

    pub(crate) fn variant(&self) -> Option<&str> {
        self.variant.as_deref()
    }

    pub(crate) fn varied(&self) -> Option<&Varied> {
        self.varied.as_ref()
    }
}

/// One seed of one configuration.
pub struct Item<'a> {
    pub configuration: &'a Configuration<'a>,
    /// The seed of the sweep that the run uses up. A continued plan has the seed of the plan that it continues.
    pub seed: u64,
    /// The changes that a guided sweep made to the plan.
    pub continuations: Vec<Continuation>,
    pub position: Position,
    /// The arguments of `odradek run` that repeat the run.
    pub arguments: String,
}

impl Item<'_> {
    /// The run of the plan with these changes of a guided sweep.
    pub fn continued(mut self, continuations: Vec<Continuation>) -> Self {
        self.arguments += &directory::continue_option(&continuations);
        Item { continuations, ..self }
    }

    /// The command that repeats the run.
    pub fn again(&self) -> String {
        format!("odradek run {}", self.arguments)
    }

    /// Returns the key under which the run's result is stored.
    pub fn key(&self) -> Result<Key, CliError> {
        Ok(key_of_plan(self.configuration.scenario.resolve(self.seed, None)?, self.configuration.variant()))
    }

    /// The job that runs the item's plan.
    pub(crate) fn job<'b>(&'b self, plan: &'b Plan, timeout: Duration) -> Job<'b> {
        let job = Job::of_scenario(&self.configuration.scenario, plan, timeout);
        Job { variant: self.configuration.variant(), again: self.again(), ..job }
    }
}

/// Every scenario with every seed, ordered by seed. Items are created on demand, so the number of seeds does not affect
/// memory use.
pub struct Items<'a> {
    pub scenarios: &'a [Configuration<'a>],
    pub seeds: Range<u64>,
    /// I and N of `--shard I/N`.
    pub shard: (u64, u64),
}

impl<'a> Items<'a> {
    /// Counts the runs of all shards.
    pub fn total_runs(&self) -> u64 {
        (self.seeds.end - self.seeds.start) * self.scenarios.len() as u64
    }

    /// Returns the scenarios and seeds of the whole sweep.
    pub fn extent(&self) -> Result<Extent, CliError> {
        let key = |it: &Configuration<'_>| it.scenario.resolve(0, None).map(|plan| key_of_scenario(plan, it.variant()));
        let scenarios = self.scenarios.iter().map(key).collect::<Result<_, _>>()?;
        Ok(Extent { scenarios, seeds: (self.seeds.start, self.seeds.end) })
    }

    /// Counts the runs of this shard.
    pub fn shard_runs(&self) -> u64 {
        let (shard_index, shard_count) = self.shard;
        self.total_runs().saturating_sub(shard_index).div_ceil(shard_count)
    }

    /// Returns this shard's run at `index`.
    pub fn get(&self, index: u64) -> Option<Item<'a>> {
        if index >= self.shard_runs() {
            return None;
        }
        let (shard_index, shard_count) = self.shard;
        let (index, width) = (index * shard_count + shard_index, self.scenarios.len() as u64);
        Some(self.item((index % width) as usize, self.seeds.start + index / width))
    }

    /// Returns the run of the scenario at `index` with this seed.
    pub fn item(&self, index: usize, seed: u64) -> Item<'a> {
        let configuration = &self.scenarios[index];
        let position = Position { shard: self.shard, scenario: index };
        let arguments = configuration.command.arguments(seed);
        Item { configuration, seed, continuations: Vec::new(), position, arguments }
    }

    /// Returns the run of this shard whose result a stored line is. The time does not depend on the number of seeds.
    pub fn find(&self, line: &Line) -> Result<Option<Item<'a>>, CliError> {
        let (record, (shard_index, shard_count)) = (&line.record, self.shard);
        if !self.seeds.contains(&record.seed) {
            return Ok(None);
        }
        let first_of_seed = (record.seed - self.seeds.start) * self.scenarios.len() as u64;
        for (index, it) in self.scenarios.iter().enumerate() {
            let is_in_shard = (first_of_seed + index as u64) % shard_count == shard_index;
            if is_in_shard && it.scenario.name() == record.scenario && it.variant() == record.variant.as_deref() {
                let item = self.item(index, record.seed);
                if item.key()? == line.key {
                    return Ok(Some(item));
                }
            }
        }
        Ok(None)
    }

    /// Returns each scenario's display name, as [`Line::name`] does.
    pub fn names(&self) -> Vec<String> {
        let name = |(it, (_, is_taken)): (&Configuration<'_>, (String, bool))| {
            let file = if is_taken { format!(" ({})", it.file.display()) } else { String::new() };
            let variant = it.variant().map(|variant| format!("/{variant}")).unwrap_or_default();
            format!("{}{file}{variant}", it.scenario.name())
        };
        self.scenarios.iter().zip(self.sources()).map(name).collect()
    }

    /// Whether this sweep has every run whose states were left out of a stored line.
    pub fn includes_runs_before(&self, line: &Line, extent: &Extent) -> bool {
        let is_same_shard = line.position.is_some_and(|position| position.shard == self.shard)
            && (&line.extent.scenarios, line.extent.seeds.0) == (&extent.scenarios, extent.seeds.0);
        line.guided.is_none() && (is_same_shard || (self.shard == (0, 1) && line.extent.seeds.0 >= self.seeds.start))
    }

    /// Returns each scenario's source, and whether the first scenario with its name has another source.
    pub fn sources(&self) -> Vec<(String, bool)> {
        let mut first_sources = Map::new();
        let source = |Configuration { file, scenario, .. }: &'a Configuration<'a>| {
            let source = directory::source_of(file);
            let is_taken = *first_sources.entry(scenario.name()).or_insert_with(|| source.clone()) != source;
            (source, is_taken)
        };
        self.scenarios.iter().map(source).collect()
    }

    /// Iterates over this shard's runs.
    pub fn iter(&self) -> impl Iterator<Item = Item<'a>> + '_ {
        (0..self.shard_runs()).filter_map(|index| self.get(index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use results::sweep::extent;

    #[test]
    fn shards_cover_every_run_exactly_once() {
        let scenario = |name: &str| {
            let text =
                format!("schema = 1\nname = \"{name}\"\nintent = \"i\"\n[cluster]\nbrokers = 1\nzookeepers = 1\n");
            Scenario::parse(name, &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"))
        };
        let scenarios = [("a.toml", "a"), ("b.toml", "b")].map(|(file, name)| {
            let command = RunCommand { scenario: file.to_owned(), options: String::new() };
            Configuration::new(Path::new(file), scenario(name), command, None)
        });
        let items = |shard| Items { scenarios: &scenarios, seeds: 3..7, shard };
        let named = |shard| items(shard).iter().map(|it| (it.seed, it.configuration.file)).collect::<Vec<_>>();
        let all = named((0, 1));
        let [a, b] = ["a.toml", "b.toml"].map(Path::new);
        assert_eq!(all, [(3, a), (3, b), (4, a), (4, b), (5, a), (5, b), (6, a), (6, b)]);
        let parts: Vec<_> = (0..3).map(|shard_index| named((shard_index, 3))).collect();
        assert_eq!(parts[1], [(3, b), (5, a), (6, b)]);
        assert_eq!(parts.iter().map(Vec::len).sum::<usize>(), all.len());
        assert!(all.iter().all(|it| parts.iter().flatten().any(|run| run == it)));
        let extent_of = |shard| items(shard).extent().expect("both can be resolved");
        assert_eq!(
            (extent_of((1, 3)), extent::runs([&extent_of((2, 3))])),
            (extent_of((0, 1)), 8),
            "every shard records the whole extent"
        );
        assert_eq!((items((8, 9)).shard_runs(), items((0, 9)).total_runs()), (0, 8), "a shard may be empty");
        assert_eq!(items((0, 1)).get(1).unwrap().again(), "odradek run b.toml --seed 3");
    }
}
