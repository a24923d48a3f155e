//! Defines the arguments of `odradek assess`.

use std::path::PathBuf;

use clap::Args;

use super::values::seed;

/// `odradek assess`
#[derive(Args)]
#[command(after_help = "Exit status: 1 if a finding loses acknowledged records or lets a single fault stop a service.")]
pub struct Assess {
    /// The files that describe the cluster and its clients, or folders of them: server.properties, compose files,
    /// Kubernetes manifests, Helm values, Terraform, Spring Boot, Quarkus, RabbitMQ's definitions.json, activemq.xml;
    /// `-` reads standard input.
    #[arg(required = true, value_name = "FILE|FOLDER")]
    pub paths: Vec<PathBuf>,
    /// An active profile of Spring Boot, Quarkus or compose; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub profile: Vec<String>,
    /// The value of a variable of compose or Terraform, of a placeholder of Spring, or of Helm's chartVersion (repeatable).
    #[arg(long, value_name = "NAME=VALUE", value_parser = variable)]
    pub var: Vec<(String, String)>,
    /// The cluster to assess if the files describe several.
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Print the settings that Odradek read from the files, and run nothing.
    #[arg(long, conflicts_with_all = ["run", "html", "sarif", "scenarios", "patch"])]
    pub understood: bool,
    /// Print all details, including the command that repeats each cell of the table.
    #[arg(long, short)]
    pub verbose: bool,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
    /// Write the changes that are safe on a running cluster as a patch for `git apply`. Your files are never changed.
    #[arg(long, value_name = "FILE", help_heading = "Apply the changes")]
    pub patch: Option<PathBuf>,
    /// Put all changes into the patch, including those that would need a migration or destroy data on a running cluster.
    #[arg(long, requires = "patch", help_heading = "Apply the changes")]
    pub new_cluster: bool,
    /// Exit with status 1 if a finding is at least this severe.
    #[arg(long, value_enum, value_name = "SEVERITY", default_value_t = FailOn::Stops, help_heading = "Pipelines")]
    pub fail_on: FailOn,
    /// Also apply --fail-on to the cluster's limits, such as losing records when all nodes lose power.
    #[arg(long, help_heading = "Pipelines")]
    pub fail_on_limits: bool,
    /// Exit with 0 although the runs ignore a setting of durability, replication or timeouts, or some could not be judged.
    #[arg(long, help_heading = "Pipelines")]
    pub allow_incomplete: bool,
    /// A file with the ids of accepted findings, one per line. They do not affect the exit status, and are left out of the patch.
    #[arg(long, value_name = "FILE", help_heading = "Pipelines")]
    pub accept: Option<PathBuf>,
    /// Print one JSON object instead of text.
    #[arg(long, help_heading = "Pipelines")]
    pub json: bool,
    /// Write a report as one HTML file.
    #[arg(long, value_name = "FILE", help_heading = "Pipelines")]
    pub html: Option<PathBuf>,
    /// Write the findings as SARIF, for annotations in pull requests.
    #[arg(long, value_name = "FILE", help_heading = "Pipelines")]
    pub sarif: Option<PathBuf>,
    /// Write the scenarios of the cells and findings to this folder, and deployment.toml, which refers to your files.
    #[arg(long, value_name = "DIR", help_heading = "Repeat a cell")]
    pub scenarios: Option<PathBuf>,
    /// Run only this scenario of the assessment, as `odradek run` does.
    #[arg(long, value_name = "SCENARIO", conflicts_with_all = ["html", "sarif", "scenarios", "patch"], help_heading = "Repeat a cell")]
    pub run: Option<String>,
    /// The seed of --run; default: 1.
    #[arg(long, value_parser = seed, requires = "run", help_heading = "Repeat a cell")]
    pub seed: Option<u64>,
}

/// The least severe finding that fails an assessment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailOn {
    Lost,
    Stops,
    Twice,
    Waits,
    NoEffect,
    Never,
}

pub(super) fn variable(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
