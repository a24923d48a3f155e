//! Adapts commands to plans on an original broker, whose runs take minutes and need a release.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use original::location;
use outcome::RunRecord;
use plan::{Plan, System};
use scenario::Scenario;

use crate::arguments::Release;
use runner::error::CliError;

/// The time after which a preparation is announced. With a filled cache it ends sooner.
const QUIET_PREPARATION: Duration = Duration::from_secs(4);
/// The wall time that a run may take besides that for its simulated time.
const BASE_TIMEOUT: Duration = Duration::from_secs(900);
/// The wall seconds that a run may take for each simulated second. It takes about one on an idle machine.
const TIMEOUT_FACTOR: u32 = 10;

/// Checks that the plan's original can run it, and fills the cache, so that workers neither fail nor all fill it.
/// Returns its version, or `None` for a plan on the built-in brokers.
pub fn prepare(plan: &Plan) -> Result<Option<String>, CliError> {
    if !plan.original.is_selected() {
        return Ok(None);
    }
    let (running, ended) = channel::<()>();
    let result = std::thread::scope(|scope| {
        let product = plan.system().title();
        scope.spawn(move || {
            if ended.recv_timeout(QUIET_PREPARATION) == Err(RecvTimeoutError::Timeout) {
                errln!("preparing the original {product}; the first use of a release takes about half a minute");
            }
        });
        let result = sim::prepare_original(plan);
        drop(running);
        result
    });
    Ok(result?)
}

/// The wall time after which a run of these plans counts as hung: `--timeout`, or else `default` or more.
pub fn timeout<'a>(given: Option<Duration>, default: Duration, plans: impl IntoIterator<Item = &'a Plan>) -> Duration {
    let needed = |plan: &Plan| BASE_TIMEOUT + Duration::from_nanos(plan.latest_end().nanos()) * TIMEOUT_FACTOR;
    let on_originals = plans.into_iter().filter(|plan| plan.original.is_selected());
    given.unwrap_or_else(|| on_originals.map(needed).fold(default, Duration::max))
}

/// The number of workers for these plans: `--jobs`, or else one for each core as far as the memory allows.
pub fn jobs<'a>(given: Option<usize>, plans: impl IntoIterator<Item = &'a Plan>) -> usize {
    let fitting = plans.into_iter().filter_map(runner::memory::originals_that_fit).filter(|_| given.is_none());
    fitting.fold(runner::pool::size(given), usize::min)
}

/// Refuses a plan on an original for a command that needs the built-in brokers. `reason` follows the word "but".
pub fn refuse(plan: &Plan, reason: &str, alternative: &str) -> Result<(), CliError> {
    match plan.original.is_selected() {
        true => Err(CliError::input(format!(
            "error: {} runs on an original broker, but {reason}\n\
             help: {alternative}; or remove --original and `original.release`",
            plan.name
        ))),
        false => Ok(()),
    }
}

/// Whether a release can be that of this kind of broker. One that is not recognised is refused later.
pub fn fits(release: &Release, system: System) -> bool {
    let systems = location::systems_of(&release.absolute);
    systems.is_empty() || systems.contains(&system)
}

/// Of the chosen variants of a scenario that compares systems, keeps those that the release can run.
pub fn fitting_variants(release: &Release, chosen: Vec<Scenario>) -> Result<Vec<Scenario>, CliError> {
    let Some(first) = chosen.first().filter(|it| it.compares_systems()).cloned() else { return Ok(chosen) };
    let fitting = first.variant_systems().iter().filter(|(_, system)| fits(release, *system));
    let fitting: Vec<&str> = fitting.map(|(name, _)| name.as_str()).collect();
    let name = |scenario: &Scenario| scenario.variant().or(scenario.default_variant()).unwrap_or_default().to_owned();
    let (kept, others): (Vec<_>, Vec<_>) = chosen.into_iter().partition(|it| fitting.contains(&name(it).as_str()));
    let others_text = others.iter().map(name).collect::<Vec<_>>().join(", ");
    let problem = format!("--original {} is another kind of broker than that of", release.argument);
    match (fitting.as_slice(), kept.is_empty()) {
        // Preparing the first says what the release is.
        ([], _) => return Ok(others),
        (_, true) => {
            let help = format!("add --variant {}", fitting.join(", or --variant "));
            return Err(CliError::input(format!("error: {problem} the variant {others_text}\nhelp: {help}")));
        }
        _ if others.is_empty() => {}
        _ => errln!("note: {problem} these variants of {}, which are left out: {others_text}", first.name()),
    }
    Ok(kept)
}

/// Describes how the release of a replay differs from the recorded one, if it does.
pub fn describe_other_release(recorded: &RunRecord, replayed: &RunRecord) -> Option<String> {
    let (then, now) = (&recorded.original.as_ref()?.releases, &replayed.original.as_ref()?.releases);
    let describe = || format!("recorded on another release: {}, this is {}", then.join(" and "), now.join(" and "));
    (then != now).then(describe)
}

#[cfg(test)]
mod tests {
    use outcome::OriginalRecord;

    use super::*;
    use crate::input::examples::hung;
    use runner::warnings::{UNCHECKED, describe_unchecked};

    fn record(release: &str, unchecked: &str) -> RunRecord {
        let mut original = OriginalRecord::default();
        (original.releases, original.unchecked) = (vec![release.into()], unchecked.chars().map(Into::into).collect());
        RunRecord { original: Some(original), ..hung() }
    }

    #[test]
    fn a_short_result_names_the_first_unchecked_oracles_and_counts_the_others() {
        let described = ["", "ab", "abcdefg"].map(|it| describe_unchecked(&record("", it)).unwrap_or_default());
        assert_eq!(described.map(|it| it.replace(UNCHECKED, "")), ["", "a, b", "a, b, c, d, e and 2 more"]);
    }

    #[test]
    fn a_replay_on_another_release_names_both() {
        let (old, new) = (record("Kafka 3.6.1", ""), record("Kafka 3.9.1", ""));
        assert!(describe_other_release(&old, &new).unwrap().ends_with("Kafka 3.6.1, this is Kafka 3.9.1"));
        assert_eq!([describe_other_release(&old, &old), describe_other_release(&old, &hung())], [None, None]);
    }

    #[test]
    fn only_the_default_timeout_grows_on_an_original() {
        let text = "schema = 1\nname = \"s\"\nintent = \"i\"\nseed = 1\ncluster = { brokers = 1, zookeepers = 1 }\n";
        let built_in = scenario::parse_plan("plan.toml", text).unwrap();
        let on_original = scenario::parse_plan("plan.toml", &format!("{text}original.release = \"3.9.1\"")).unwrap();
        let short = Duration::from_secs(1);
        assert_eq!([timeout(None, short, [&built_in]), timeout(Some(short), short, [&on_original])], [short; 2]);
        assert!(timeout(None, short, [&built_in, &on_original]) > BASE_TIMEOUT);
    }
}
