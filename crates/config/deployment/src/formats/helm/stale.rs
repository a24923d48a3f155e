//! Reports the keys that the chart's generation does not read. Helm ignores them without a warning.

use plan::Scope;

use super::chart::{Chart, Generation};
use super::environment::{self, CHART_SETTINGS};
use super::values::Values;
use crate::Message;
use crate::formats::kubernetes_values::quote;

pub(super) fn report(values: &Values, chart: &Chart, ineffective: &mut Vec<Message>) -> Result<(), Message> {
    let generation = chart.generation();
    let name = |path: &[&str]| quote(&values.name(path));
    let mut stale: Vec<(Vec<&str>, String)> = Vec::new();
    if generation == Generation::Environment {
        for key in ["controller", "broker"] {
            stale.push((vec![key], format!("set {} and {}", name(&["replicaCount"]), name(&["persistence"]))));
        }
        for key in ["extraConfig", "extraConfigYaml", "overrideConfiguration"] {
            stale.push((
                vec![key],
                format!("write each setting as a `KAFKA_CFG_` variable in {}", name(&["extraEnvVars"])),
            ));
        }
        stale.push((vec!["replicas"], format!("set {}", name(&["replicaCount"]))));
    } else {
        for (key, current) in
            [("replicaCount", "replicaCount"), ("replicas", "replicaCount"), ("persistence", "persistence")]
        {
            stale
                .push((vec![key], format!("set {} or {}", name(&["controller", current]), name(&["broker", current]))));
        }
        stale.extend(CHART_SETTINGS.iter().map(|setting| (vec![setting.key], advice(values, chart, setting.name))));
        let old_keys: &[&str] = match generation {
            Generation::Overrides => &["extraConfig", "extraConfigYaml"],
            _ if chart.major < 29 => &["extraConfigYaml", "overrideConfiguration"],
            _ => &["overrideConfiguration"],
        };
        for parent in [&[][..], &["controller"], &["broker"]] {
            stale.extend(old_keys.iter().map(|key| ([parent, &[key]].concat(), advice(values, chart, "NAME"))));
            for variable in
                values.find(&[parent, &["extraEnvVars"]].concat()).into_iter().flat_map(environment::variables)
            {
                // The image applies no variable when it finds the `server.properties` that the chart mounts.
                let text = format!(
                    "{} has no effect in {}",
                    quote(variable.entry.node.text().unwrap_or_default()),
                    chart.title()
                );
                ineffective.push(
                    Message::new(variable.entry.location.clone(), text)
                        .about(variable.entry.node.text().unwrap_or_default().escape_debug())
                        .help(advice(values, chart, &variable.setting)),
                );
            }
        }
    }
    if generation == Generation::Overrides {
        let racks = format!("set {} and its `cloudProvider`", name(&["brokerRackAwareness", "enabled"]));
        stale.push((vec!["brokerRackAssignment"], racks));
        let help = "remove it: this version runs only KRaft";
        stale.push((vec!["externalZookeeper", "servers"], help.into()));
        for (path, is_stale_if) in [(["zookeeper", "enabled"], true), (["kraft", "enabled"], false)] {
            if values.switch(&path)?.is_some_and(|(is_on, _)| is_on == is_stale_if) {
                stale.push((path.to_vec(), help.into()));
            }
        }
    } else {
        stale.push((vec!["brokerRackAwareness"], format!("set {}", name(&["brokerRackAssignment"]))));
    }
    for entry in values.root.entries().iter().filter(|entry| CHART_SETTINGS.iter().all(|it| it.key != &*entry.key)) {
        let setting = dotted(&entry.key);
        if plan::kafka::setting(Scope::Cluster, &setting).is_some() && &*entry.key != "interBrokerProtocolVersion" {
            stale.push((vec![&entry.key], advice(values, chart, &setting)));
        }
    }
    for (path, help) in stale {
        if let Some(entry) = values.find(&path) {
            let text = format!("{} has no effect in {}", name(&path), chart.title());
            ineffective
                .push(Message::new(entry.location.clone(), text).about(values.name(&path).escape_debug()).help(help));
        }
    }
    ineffective.extend(values.duplicates.iter().cloned());
    Ok(())
}

/// The way to give a setting to the chart.
fn advice(values: &Values, chart: &Chart, setting: &str) -> String {
    let (line, key) = match chart.generation() {
        Generation::Environment => {
            (format!("KAFKA_CFG_{}", setting.to_ascii_uppercase().replace('.', "_")), "extraEnvVars")
        }
        Generation::ExtraConfig => (format!("{setting}=VALUE"), "extraConfig"),
        Generation::Overrides => (format!("{setting}: VALUE"), "overrideConfiguration"),
    };
    format!("write {} in `{}`", quote(&line), values.name(&[key]))
}

/// Kafka's name for a key that people invent by analogy, such as `minInSyncReplicas`.
fn dotted(key: &str) -> String {
    let words =
        key.chars().flat_map(|it| it.is_ascii_uppercase().then_some('.').into_iter().chain([it.to_ascii_lowercase()]));
    words.collect::<String>().replace("in.sync", "insync")
}
