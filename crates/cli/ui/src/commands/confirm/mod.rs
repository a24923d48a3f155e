//! `odradek confirm`: repeats a run on a real broker and prints both results side by side.

mod report;
mod simulated;

use std::path::Path;

use confirm::{Cluster, Comparison, ConfirmError, RealPlan};
use plan::Plan;
use runner::error::CliError;
use runner::{Status, programs};
use sim::RunRequest;
use trace::Mode;

use super::serve::INTERRUPTED;
use super::serve_scenario::{DataFolder, load_one_variant, run_in_real_time};
use crate::arguments::Confirm;
use crate::brokers::{FoundInstallation, Profile};
use crate::input;

/// Runs the plan in the simulator and on the real broker, and reports whether the results agree.
pub fn confirm(arguments: &Confirm) -> Result<Status, CliError> {
    let broken = |error: ConfirmError| CliError::broken(format!("error: {error}"));
    if confirm::is_in_namespaces() {
        std::thread::spawn(|| {
            confirm::wait_for_parent_exit();
            errln!("interrupted: there is no result");
            std::process::exit(INTERRUPTED);
        });
    }
    let mut plan = plan(arguments)?;
    if arguments.simulated && !plan.has_cluster() {
        let name = &plan.name;
        return Err(CliError::input(format!(
            "error: {name} has no cluster, so there is no broker to compare\nhelp: use `odradek run`"
        )));
    }
    if arguments.simulated || plan.original.is_selected() {
        return simulated::confirm(arguments, plan);
    }
    let help = "add --simulated, which runs the original broker beside your programs";
    programs::refuse_in_real_time(&plan, "confirm", help)?;
    let installation = installation(arguments, &plan).map_err(|error| CliError::input(format!("error: {error}")))?;
    if !confirm::is_in_namespaces() {
        let code = confirm::reexec_in_namespaces().map_err(broken)?.code();
        let statuses = [Status::Good, Status::Failed, Status::BadInput, Status::NotComparable];
        return Ok(statuses.into_iter().find(|status| code == Some(*status as i32)).unwrap_or(Status::Broken));
    }
    let in_memory = Path::new(confirm::MEMORY_FOLDER).join("data");
    let data = DataFolder::new(Some(arguments.data.as_deref().unwrap_or(&in_memory)))?;
    errln!("{} seed {}: simulating", plan.name, plan.seed);
    let ours = confirm::simulate(&mut plan).map_err(broken)?;
    let real = RealPlan::new(&plan, &ours.events, &installation);
    for obstacle in &real.left_out {
        errln!("left out: {obstacle}");
    }
    if !real.left_out.is_empty() {
        errln!("the answer will be \"not comparable\"; running the rest of the plan");
    }
    let cluster = Cluster::start(&real, &installation, &data.path, &|line| errln!("{line}")).map_err(broken)?;
    let request = RunRequest { trace: Mode::Full, ..RunRequest::default() };
    let theirs = run_in_real_time(&real.plan, request, |request| cluster.run(request))?;
    let comparison = Comparison::new(&real, &ours, &theirs);
    report::print(arguments, &plan, installation.version(), &comparison, [&ours, &theirs])
}

/// Loads the plan from a run directory, a plan file or a scenario.
fn plan(arguments: &Confirm) -> Result<Plan, CliError> {
    let file = input::plan_file(&arguments.what);
    input::resolve(&load_one_variant(&file, &arguments.changes, arguments.variant.as_deref())?, arguments.seed, None)
}

/// Finds the real broker for the plan, and checks that it can run the plan's cluster.
fn installation(arguments: &Confirm, plan: &Plan) -> FoundInstallation {
    let installation = (Profile::of(plan.system()).find_installation)(arguments, plan)?;
    installation.check(plan)?;
    Ok(installation)
}
