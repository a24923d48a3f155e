//! Tells the values of Bitnami's Kafka chart from other YAML. The file itself does not name its chart.

use super::environment::CHART_SETTINGS;
use super::values::section;
use crate::formats::File;
use crate::formats::kubernetes_values::find;
use crate::syntax::yaml::{Entry, Node};

/// The top-level keys of the chart's three generations, apart from [`CHART_SETTINGS`].
const KEYS: &str = "advertisedListeners affinity allowEveryoneIfNoAclFound allowPlaintextListener apiVersions args auth \
    authorizerClassName broker brokerRackAssignment brokerRackAwareness clusterDomain clusterId command commonAnnotations \
    commonLabels config containerPorts containerSecurityContext controller customLivenessProbe customReadinessProbe \
    customStartupProbe defaultInitContainers diagnosticMode dnsConfig dnsPolicy enabled existingConfigmap \
    existingKraftSecret existingLog4j2ConfigMap existingLog4jConfigMap existingSecretConfig externalAccess \
    externalZookeeper extraConfig extraConfigYaml extraDeploy extraEnvVars extraEnvVarsCM extraEnvVarsSecret extraInit \
    extraVolumeMounts extraVolumes fullnameOverride global heapOpts hostAliases hostIPC hostNetwork image initContainers \
    interBrokerListenerName interBrokerProtocolVersion kraft kraftVersion kubeVersion lifecycleHooks \
    listenerSecurityProtocolMap listeners livenessProbe log4j log4j2 logPersistence logsDirs metrics minBrokerId minId \
    nameOverride namespaceOverride networkPolicy nodeAffinityPreset nodeSelector overrideConfiguration pdb persistence \
    podAffinityPreset podAnnotations podAntiAffinityPreset podLabels podManagementPolicy podSecurityContext \
    priorityClassName provisioning rbac readinessProbe replicaCount resources sasl schedulerName secretConfig service \
    serviceAccount serviceBindings sidecars startupProbe superUsers terminationGracePeriodSeconds tls tolerations \
    topologySpreadConstraints updateStrategy usePasswordFiles volumePermissions zookeeper zookeeperChrootPath";

/// Keys of `helm create` and of other charts for Kafka, which Bitnami's has never had.
const FOREIGN_KEYS: [&str; 6] = ["configurationOverrides", "env", "imagePullSecrets", "imageTag", "ingress", "storage"];

/// Paths that identify the chart, whatever other keys a file has.
const UNIQUE_PATHS: [&str; 3] = ["controller.controllerOnly", "extraConfigYaml", "listeners.interbroker.protocol"];

/// Parts of the names of settings that only Kafka has.
const SETTING_WORDS: [&str; 5] =
    ["replication.factor", "min.insync", "num.partitions", "log.retention", "auto.create.topics"];

/// Whether a file has the chart's values. A file that the user named needs no signature, because it may only override
/// another.
pub(super) fn recognises(file: &File<'_>) -> bool {
    file.yaml().unwrap_or_default().iter().any(|document| {
        let nested = section(document);
        let values = nested.map_or(document, |entry| &entry.node);
        UNIQUE_PATHS.iter().any(|path| has_path(values, path))
            || (has_keys_of_chart(values) && (!file.input.is_from_folder || has_signature(values, nested.is_some())))
    })
}

/// Whether two thirds of the keys are the chart's, and none points to another chart.
fn has_keys_of_chart(values: &Node) -> bool {
    let is_known = |entry: &&Entry| is_chart_setting(entry) || KEYS.split(' ').any(|key| key == &*entry.key);
    let known = values.entries().iter().filter(is_known).count();
    known > 0 && 3 * known >= 2 * values.entries().len() && FOREIGN_KEYS.iter().all(|key| values.get(key).is_none())
}

fn has_path(values: &Node, path: &str) -> bool {
    find(values, &path.split('.').collect::<Vec<_>>()).is_some()
}

fn is_chart_setting(entry: &Entry) -> bool {
    CHART_SETTINGS.iter().any(|setting| setting.key == &*entry.key)
}

/// Whether the values have a key that charts for other products lack. Below `kafka:`, less specific keys suffice.
pub(crate) fn has_signature(values: &Node, is_nested: bool) -> bool {
    let has = |path| has_path(values, path);
    let repository = values.path(&["image", "repository"]).and_then(Node::text).unwrap_or_default();
    let scopes = || [Some(values), values.get("controller"), values.get("broker")].into_iter().flatten();
    let settings =
        scopes().flat_map(|scope| ["extraConfig", "overrideConfiguration"].map(|key| scope.get(key))).flatten();
    let mut variables = scopes().filter_map(|scope| scope.get("extraEnvVars")).flat_map(Node::items);
    let own = [
        "kraft.enabled",
        "kraftVersion",
        "brokerRackAssignment",
        "brokerRackAwareness",
        "listeners.client.protocol",
        "provisioning.topics",
    ];
    let shared = [
        "controller.replicaCount",
        "broker.replicaCount",
        "zookeeper.enabled",
        "zookeeper.replicaCount",
        "externalZookeeper",
    ];
    own.into_iter().chain(UNIQUE_PATHS).any(has)
        || (is_nested && shared.into_iter().any(has))
        || (has("controller.replicaCount") && has("broker.replicaCount"))
        || (repository.contains("bitnami") && repository.ends_with("/kafka"))
        || values.entries().iter().any(is_chart_setting)
        || variables.any(|it| it.get("name").and_then(Node::text).is_some_and(|name| name.starts_with("KAFKA_CFG_")))
        || settings.into_iter().any(names_a_setting)
}

fn names_a_setting(settings: &Node) -> bool {
    let mut texts = settings.text().into_iter().chain(settings.entries().iter().map(|entry| &*entry.key));
    texts.any(|text| SETTING_WORDS.iter().any(|word| text.contains(word)))
}
