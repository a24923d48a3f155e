//! Decides the chart's major version, which decides the meaning of the keys.

use super::values::Values;
use crate::formats::File;
use crate::formats::kubernetes_values::{Pods, Syntax, version_of_tag};
use crate::reader::Reader;
use crate::syntax::yaml::{self, Node};
use crate::{FileSummary, Input, Location, Message, Sourced};

/// The name with which `--var` gives the chart's version.
pub(super) const VERSION_VARIABLE: &str = "chartVersion";

/// The first major version of the chart for each version of Kafka, newest first.
const KAFKA_VERSIONS: [(u32, &str); 12] = [
    (32, "4.0"),
    (31, "3.9"),
    (30, "3.8"),
    (27, "3.7"),
    (26, "3.6"),
    (23, "3.5"),
    (21, "3.4"),
    (19, "3.3"),
    (17, "3.2"),
    (15, "3.1"),
    (13, "2.8"),
    (0, "2.7"),
];

/// The ways in which the chart configures Kafka.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Generation {
    /// Before 24: one StatefulSet, whose settings are environment variables.
    Environment,
    /// 24 to 31: `controller` and `broker`, with `extraConfig`.
    ExtraConfig,
    /// From 32: `overrideConfiguration`, and no ZooKeeper.
    Overrides,
}

/// The statement of `--var` or of a `Chart.yaml` about the chart.
pub(super) enum Declaration {
    /// Bitnami's chart, with its major version unless that is an open range.
    Bitnami(Option<u32>),
    OtherChart(Location),
    Unknown,
}

impl Declaration {
    /// Takes `--var`, or else the first `Chart.yaml` in the folder of a file.
    pub fn next_to(files: &[File<'_>], is_nested: bool, reader: &mut Reader<'_>) -> Result<Declaration, Message> {
        if let Some(version) = reader.options.variables.get(VERSION_VARIABLE) {
            let invalid = || {
                Message::new(files[0].input.at(1), format!("--var {VERSION_VARIABLE} needs a version, such as 32.4.3"))
            };
            return Ok(Declaration::Bitnami(Some(major(version).ok_or_else(invalid)?)));
        }
        for file in files {
            let path = file.input.path.with_file_name("Chart.yaml");
            let unreadable =
                |reason| Message::new(file.input.at(1), format!("cannot read {}: {reason}", path.display()));
            let Some(text) = reader.files.read(&path).map_err(unreadable)? else { continue };
            let input = Input { path, text, is_from_folder: false };
            let Some(chart) = yaml::parse(&input)?.into_iter().next() else { continue };
            reader.summaries.push(FileSummary { path: input.path.display().to_string(), format: "Helm chart" });
            return Ok(if is_nested { Declaration::of_dependency(&chart) } else { Declaration::of_chart(&chart) });
        }
        Ok(Declaration::Unknown)
    }

    fn of_chart(chart: &Node) -> Declaration {
        let sources = chart.get("sources").map_or(&[][..], Node::items);
        let is_bitnami = sources.iter().filter_map(Node::text).any(|source| source.contains("bitnami"));
        if is_bitnami && text(chart, "name") == "kafka" {
            Declaration::with_version(chart)
        } else {
            Declaration::OtherChart(chart.location.clone())
        }
    }

    fn of_dependency(chart: &Node) -> Declaration {
        let dependencies = chart.get("dependencies").map_or(&[][..], Node::items);
        match dependencies.iter().find(|it| text(it, "name") == "kafka") {
            Some(dependency) if text(dependency, "repository").contains("bitnami") => {
                Declaration::with_version(dependency)
            }
            // A mirror or a copy may have Bitnami's chart, and a chart of the first API lists its dependencies elsewhere.
            Some(_) => Declaration::Unknown,
            None if text(chart, "apiVersion") == "v1" => Declaration::Unknown,
            None => Declaration::OtherChart(chart.location.clone()),
        }
    }

    fn with_version(chart: &Node) -> Declaration {
        Declaration::Bitnami(major(text(chart, "version")))
    }
}

fn text<'a>(map: &'a Node, key: &str) -> &'a str {
    map.get(key).and_then(Node::text).unwrap_or_default()
}

/// The major version of `29.3.1`, `~29.3` or `29.x.x`.
fn major(version: &str) -> Option<u32> {
    version.trim_start_matches(['~', '^', '=', 'v', ' ']).split('.').next()?.parse().ok()
}

/// The chart that the values are for.
pub(super) struct Chart {
    pub major: u32,
    is_assumed: bool,
}

impl Chart {
    /// Takes the declared version, or else warns that the keys decide it.
    pub fn choose(values: &Values, declaration: Declaration, reader: &mut Reader<'_>) -> Result<Chart, Message> {
        if let Declaration::Bitnami(Some(major)) = declaration {
            return Ok(Chart { major, is_assumed: false });
        }
        let (major, path) = guess(values)?;
        let reason = path.map_or("no key is of an older one".into(), |path| format!("of `{}`", values.name(path)));
        let location = values.nearest_line(path.unwrap_or_default()).clone();
        let text = format!("version {major} of Bitnami's Kafka chart is assumed, because {reason}");
        let help = format!(
            "versions 22, 24 and 32 changed keys and defaults; give yours with --var {VERSION_VARIABLE}=VERSION"
        );
        reader.warnings.push(Message::new(location, text).help(help));
        Ok(Chart { major, is_assumed: true })
    }

    pub fn generation(&self) -> Generation {
        match self.major {
            ..24 => Generation::Environment,
            24..32 => Generation::ExtraConfig,
            32.. => Generation::Overrides,
        }
    }

    /// The path of the values of a group of pods. Before version 24 they are at the top.
    pub fn section<'a>(&self, pods: &'a Pods) -> Vec<&'a str> {
        if self.generation() == Generation::Environment { Vec::new() } else { vec![&pods.name] }
    }

    /// Whether the chart runs KRaft unless the values say otherwise.
    pub fn defaults_to_kraft(&self) -> bool {
        self.major >= 22
    }

    /// The chart for a message.
    pub fn title(&self) -> String {
        format!("{}version {} of the chart", if self.is_assumed { "the assumed " } else { "" }, self.major)
    }

    /// The version in the image's tag, or else that of the chart's own image.
    pub fn kafka_version(&self, values: &Values) -> Sourced<String> {
        if let Some((version, entry)) = tagged_version(values) {
            return Syntax::Yaml.sourced(version.to_owned(), entry, false);
        }
        let version =
            KAFKA_VERSIONS.iter().find(|(first, _)| self.major >= *first).map_or("", |(_, version)| version).to_owned();
        match self.is_assumed || values.find(&["image", "tag"]).is_some() {
            true => Sourced::assumed(version, format!("version {} of the chart comes with it", self.major)),
            false => Sourced::default_of(version, self.title()),
        }
    }
}

fn tagged_version(values: &Values) -> Option<(&str, &yaml::Entry)> {
    let entry = values.find(&["image", "tag"])?;
    Some((version_of_tag(entry.node.text()?)?, entry))
}

type Path = &'static [&'static str];

const KEYS_FROM_32: [Path; 7] = [
    &["overrideConfiguration"],
    &["controller", "overrideConfiguration"],
    &["broker", "overrideConfiguration"],
    &["brokerRackAwareness"],
    &["defaultInitContainers"],
    &["kraftVersion"],
    &["existingKraftSecret"],
];
const KEYS_FROM_24_TO_31: [Path; 6] = [
    &["extraConfig"],
    &["extraConfigYaml"],
    &["controller", "extraConfig"],
    &["controller", "extraConfigYaml"],
    &["broker", "extraConfig"],
    &["broker", "extraConfigYaml"],
];
const KEYS_FROM_24: [Path; 6] = [
    &["controller"],
    &["broker"],
    &["listeners", "client"],
    &["listeners", "interbroker"],
    &["listeners", "controller"],
    &["sasl"],
];
const KEYS_BEFORE_32: [Path; 4] = [&["kraft"], &["zookeeper"], &["externalZookeeper"], &["brokerRackAssignment"]];
const KEYS_BEFORE_24: [Path; 3] = [&["replicaCount"], &["persistence"], &["auth"]];

/// The last version of the newest generation that the values have a key of, with that key. People add the keys of a
/// newer chart and leave the old ones, but seldom the reverse.
fn guess(values: &Values) -> Result<(u32, Option<Path>), Message> {
    let first = |paths: &[Path]| paths.iter().copied().find(|path| values.root.path(path).is_some());
    let tag = tagged_version(values)
        .map(|(version, _)| version.split('.').map_while(|it| it.parse().ok()).collect::<Vec<u32>>());
    let tag_before =
        |version: [u32; 2]| tag.as_ref().filter(|tag| tag[..] < version[..]).map(|_| &["image", "tag"] as Path);
    let has_kafka_4 = tag.is_some() && tag_before([4, 0]).is_none();
    let before_32 = tag_before([4, 0]).or(first(&KEYS_BEFORE_32).filter(|_| !has_kafka_4));
    if let Some(path) = first(&KEYS_FROM_32) {
        return Ok((32, Some(path)));
    }
    if let Some(path) = first(&KEYS_FROM_24_TO_31) {
        return Ok((31, Some(path)));
    }
    if let Some(path) = first(&KEYS_FROM_24) {
        return Ok((if before_32.is_some() { 31 } else { 32 }, Some(path)));
    }
    let setting = super::environment::CHART_SETTINGS.iter().find(|setting| values.root.get(setting.key).is_some());
    let old_key = setting.map(|setting| std::slice::from_ref(&setting.key)).or(first(&KEYS_BEFORE_24));
    let Some(path) = old_key.or(before_32).filter(|_| !has_kafka_4) else { return Ok((32, None)) };
    let uses_zookeeper = values.is_on(&["zookeeper", "enabled"], values.find(&["zookeeper"]).is_some())?
        || values.find(&["externalZookeeper", "servers"]).is_some();
    // From version 22, ZooKeeper needs both switches.
    let is_before_22 = match values.switch(&["kraft", "enabled"])? {
        Some((is_on, _)) => !is_on && values.find(&["zookeeper", "enabled"]).is_none(),
        None => uses_zookeeper || tag_before([3, 4]).is_some(),
    };
    Ok((if is_before_22 { 21 } else { 23 }, Some(path)))
}
