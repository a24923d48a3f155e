//! The signs by which the [`catalog`](super::catalog) recognises a file, and the tests for the kind of a file.

use super::prose::is_among;
use crate::formats::File;
use crate::syntax::yaml::Node;

/// Whether a file is of some kind.
pub(super) type Applies = fn(&File<'_>) -> bool;

/// The evidence that a file runs or configures a broker.
pub(super) enum Sign {
    /// A line of a file to which `applies` applies matches the regular expression `line`. Lines are trimmed, and have no
    /// comments. `<chart>` stands for the name of a broker's chart, `<image>` for its image, and `<start>` for the
    /// command that starts it.
    Line { applies: Applies, line: &'static str, stage: Stage },
    /// No format took a Kubernetes object whose API group begins with `group`, and whose kind is among `kinds`.
    Object { group: &'static str, kinds: &'static str },
    /// No format took a workload that starts a broker's image.
    Workload,
    /// A Chart.yaml installs a broker.
    Chart,
    /// A kustomization changes a broker.
    Patch,
}

/// The relation of a sign to the formats that are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Before,
    After,
    Beside,
}

fn name(file: &File<'_>) -> String {
    file.input.path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

fn has_extension(file: &File<'_>, extensions: &str) -> bool {
    is_among(extensions, &file.input.path.extension().unwrap_or_default().to_string_lossy())
}

fn is_in_folder(file: &File<'_>, names: &str) -> bool {
    file.input.path.parent().into_iter().flatten().any(|folder| is_among(names, &folder.to_string_lossy()))
}

fn has(file: &File<'_>, text: &str) -> bool {
    file.input.text.contains(text)
}

/// Whether a line begins with this text, without indentation.
fn has_line(file: &File<'_>, start: &str) -> bool {
    file.input.text.lines().any(|line| line.starts_with(start))
}

fn has_whole_line(file: &File<'_>, text: &str) -> bool {
    file.input.text.lines().any(|line| line.trim() == text)
}

/// Standard input has no extension.
fn is_yaml(file: &File<'_>) -> bool {
    has_extension(file, "yml yaml") || (!file.input.is_from_folder && file.input.path.extension().is_none())
}

fn is_source_code(file: &File<'_>) -> bool {
    has_extension(file, "ts js mjs py go java kt cs")
}

pub(super) fn is_yaml_without_kind(file: &File<'_>) -> bool {
    is_yaml(file) && !has_line(file, "kind:")
}

/// The charts of Confluent's clients have a section `cp-kafka` too, with the brokers' address.
pub(super) fn is_values_of_confluent(file: &File<'_>) -> bool {
    let has_brokers = |root: &Node| {
        let is_on = |section: &Node| section.get("enabled").and_then(Node::text) != Some("false");
        root.get("cp-kafka").is_some_and(|section| is_on(section) && section.get("bootstrapServers").is_none())
    };
    is_yaml_without_kind(file)
        && ((has_line(file, "cp-kafka:") && file.yaml().unwrap_or_default().iter().any(has_brokers))
            || (has_line(file, "brokers:") && has_line(file, "configurationOverrides:")))
}

/// A template whose placeholders are all in quotes is valid YAML, and is left to the formats.
pub(super) fn is_helm_template(file: &File<'_>) -> bool {
    let has_placeholder = [".Values", ".Release", "{{- ", "{{ include"].iter().any(|it| has(file, it));
    is_yaml(file) && has(file, "{{") && has_placeholder && file.yaml().is_err()
}

pub(super) fn is_helm_template_of_workload(file: &File<'_>) -> bool {
    (has_line(file, "kind: StatefulSet") || has_line(file, "kind: Deployment")) && is_helm_template(file)
}

pub(super) fn is_values(file: &File<'_>) -> bool {
    let is_named_so = name(file).contains("values") || is_in_folder(file, "values");
    is_yaml_without_kind(file) && (is_named_so || !file.input.is_from_folder) && !is_compose(file)
}

pub(super) fn is_values_of_redpanda(file: &File<'_>) -> bool {
    is_yaml_without_kind(file) && has_line(file, "statefulset:") && has(file, "redpanda")
}

pub(super) fn is_chart(file: &File<'_>) -> bool {
    is_among("chart.yaml requirements.yaml", &name(file))
}

pub(super) fn is_argo(file: &File<'_>) -> bool {
    is_yaml(file) && has(file, "apiVersion: argoproj.io/") && has(file, "kind: Application")
}

pub(super) fn is_flux(file: &File<'_>) -> bool {
    is_yaml(file) && (has(file, "apiVersion: helm.toolkit.fluxcd.io/") || has(file, "apiVersion: helm.cattle.io/"))
}

pub(super) fn is_helmfile(file: &File<'_>) -> bool {
    (is_yaml(file) || has_extension(file, "gotmpl")) && has_line(file, "releases:")
}

pub(super) fn is_kustomization(file: &File<'_>) -> bool {
    is_among("kustomization.yaml kustomization.yml", &name(file))
        || (is_yaml(file) && has_line(file, "apiVersion: kustomize."))
}

pub(super) fn is_kustomization_with_charts(file: &File<'_>) -> bool {
    is_kustomization(file) && has_line(file, "helmCharts:")
}

pub(super) fn is_kubeblocks_cluster(file: &File<'_>) -> bool {
    is_yaml(file) && has_line(file, "apiVersion: apps.kubeblocks.io/") && has_whole_line(file, "kind: Cluster")
}

pub(super) fn is_terraform(file: &File<'_>) -> bool {
    has_extension(file, "tf")
}

pub(super) fn is_cloudformation(file: &File<'_>) -> bool {
    (is_yaml(file) || has_extension(file, "json template")) && has(file, "AWS::") && has(file, "Resources")
}

pub(super) fn is_cdk(file: &File<'_>) -> bool {
    is_source_code(file) && ["aws-cdk", "aws_cdk", "awscdk", "Amazon.CDK"].iter().any(|it| has(file, it))
}

pub(super) fn is_pulumi(file: &File<'_>) -> bool {
    (is_source_code(file) && (has(file, "pulumi") || has(file, "using Pulumi"))) || name(file) == "pulumi.yaml"
}

pub(super) fn is_ecs_task(file: &File<'_>) -> bool {
    has_extension(file, "json") && has(file, "\"containerDefinitions\"")
}

pub(super) fn is_ansible_inventory(file: &File<'_>) -> bool {
    let is_named_so =
        ["hosts", "inventory"].iter().any(|it| name(file).contains(it)) || is_in_folder(file, "inventory inventories");
    let is_ini = has_extension(file, "ini") || file.input.path.extension().is_none();
    (is_yaml_without_kind(file) && has_whole_line(file, "hosts:")) || (is_ini && (is_named_so || has(file, "ansible_")))
}

fn is_playbook(file: &File<'_>) -> bool {
    has_line(file, "- hosts:") || (has_line(file, "- name:") && has_line(file, "  hosts:"))
}

/// The folders `files` and `templates` of a role may have files that are read, such as a compose file.
pub(super) fn is_ansible(file: &File<'_>) -> bool {
    let is_of_role = is_in_folder(file, "tasks handlers defaults vars") && has_extension(file, "yml yaml");
    let has_variables = is_in_folder(file, "group_vars host_vars") && !has_extension(file, "md");
    let is_foreign = || has_line(file, "kind:") || has_line(file, "services:");
    (is_of_role || has_variables || (is_yaml(file) && is_playbook(file))) && !is_foreign()
}

pub(super) fn is_playbook_with_roles(file: &File<'_>) -> bool {
    is_yaml(file) && is_playbook(file) && (has(file, "roles:") || has(file, "_role:"))
}

pub(super) fn is_template(file: &File<'_>) -> bool {
    has_extension(file, "j2 jinja jinja2 erb epp tpl tmpl tftpl template")
}

pub(super) fn is_puppet(file: &File<'_>) -> bool {
    has_extension(file, "pp")
}

pub(super) fn is_chef(file: &File<'_>) -> bool {
    has_extension(file, "rb")
        && (is_in_folder(file, "recipes attributes resources") || !file.input.is_from_folder)
        && !name(file).ends_with("_spec.rb")
}

pub(super) fn is_salt(file: &File<'_>) -> bool {
    has_extension(file, "sls")
}

pub(super) fn is_nix(file: &File<'_>) -> bool {
    has_extension(file, "nix")
}

pub(super) fn is_nomad(file: &File<'_>) -> bool {
    has_extension(file, "nomad hcl") && has_line(file, "job ")
}

pub(super) fn is_quadlet(file: &File<'_>) -> bool {
    has_extension(file, "container")
}

pub(super) fn is_dockerfile(file: &File<'_>) -> bool {
    name(file).split(['.', '-', '_']).any(|part| is_among("dockerfile containerfile", part))
        && !has_extension(file, "md")
}

/// A broker's image also serves as a source of tools: in an earlier stage of a build, or with another command.
pub(super) fn is_dockerfile_of_server(file: &File<'_>) -> bool {
    if !is_dockerfile(file) {
        return false;
    }
    let lines = || file.input.text.lines();
    let last_stage: Vec<&str> = lines().rev().take_while(|line| !line.starts_with("FROM ")).collect();
    let commands: Vec<&str> =
        last_stage.into_iter().filter(|line| line.starts_with("CMD") || line.starts_with("ENTRYPOINT")).collect();
    let tools = ["topic", "kafka-console", "connect", "mirror", "sleep", "tail", "rabbitmqadmin", "perf"];
    let base = lines().rfind(|line| line.starts_with("FROM ")).unwrap_or_default();
    commands.iter().any(|command| super::detection::starts_broker(command))
        || (super::detection::has_broker_image(base)
            && !commands.iter().any(|command| tools.iter().any(|tool| command.contains(tool))))
}

pub(super) fn is_compose(file: &File<'_>) -> bool {
    is_yaml(file) && crate::formats::is_compose(file)
}

pub(super) fn is_erlang_terms(file: &File<'_>) -> bool {
    has_extension(file, "config") && has(file, "{rabbit")
}

pub(super) fn is_xml(file: &File<'_>) -> bool {
    has_extension(file, "xml") && has(file, "urn:activemq:core")
}

pub(super) fn is_configuration_of_redpanda(file: &File<'_>) -> bool {
    is_yaml(file) && has_line(file, "redpanda:") && has(file, "data_directory:")
}

pub(super) fn is_julie_topology(file: &File<'_>) -> bool {
    is_yaml(file) && has_line(file, "context:") && has_line(file, "projects:") && has_whole_line(file, "topics:")
}

pub(super) fn is_topicctl_topic(file: &File<'_>) -> bool {
    is_yaml_without_kind(file) && has_line(file, "meta:") && has_line(file, "spec:") && has(file, "partitions:")
}
