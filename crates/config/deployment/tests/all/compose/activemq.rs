//! Tests of ActiveMQ in compose files.

use std::collections::BTreeMap;

use odradek_deployment::activemq::Setting;
use odradek_deployment::kafka::Storage;
use odradek_deployment::{Cluster, Deployment, Input, Message, Options, Sources};

use crate::activemq::{activemq, adapter, xml};
use crate::support::try_read;

const SERVICE: &str = "services:\n  amq:\n    image: apache/activemq-classic:6.1.4\n";

fn read(text: &str, configuration: &str, cluster: Option<&str>) -> Result<Deployment, Message> {
    let options = Options { cluster: cluster.map(Into::into), ..Options::default() };
    try_read(&[("compose.yml", text)], &[("amq.xml", configuration)], &options)
}

#[test]
fn an_image_without_a_volume_gets_one_at_its_data_directory() {
    let inputs = [Input { path: "compose.yml".into(), text: SERVICE.into(), is_from_folder: false }];
    let (files, options) = (BTreeMap::new(), Options::default());
    let sources = Sources::new(&inputs, &files, &options);
    let deployment = sources.read().unwrap();
    let cluster = activemq(&deployment);
    assert_eq!((cluster.version.value.as_str(), cluster.storage.value), ("6.1.4", Storage::Container));
    let edited = sources.apply(&[cluster.storage.site.as_ref().unwrap().edit("", "")]).unwrap();
    assert_eq!(activemq(&edited.read().unwrap()).storage.value, Storage::Persistent);
    let added = "    volumes:\n      - amq-data:/opt/apache-activemq/data\nvolumes:\n  amq-data: {}\n";
    assert_eq!(edited.edited_files().next().unwrap().after, format!("{SERVICE}{added}"));
}

#[test]
fn services_are_a_primary_and_a_standby_only_on_one_volume() {
    let service = |name: &str, volume: &str| {
        format!(
            "  {name}:\n    image: apache/activemq-classic\n    environment: [KEEP=false]\n    volumes:\n      \
             - {volume}:/shared\n      - ./amq.xml:/opt/apache-activemq/conf/activemq.xml\n"
        )
    };
    let configuration = xml("", &adapter("<kahaDB directory=\"/shared/kahadb\" enableJournalDiskSyncs=\"${KEEP}\"/>"));
    let pair = read(&format!("services:\n{}{}", service("a", "store"), service("b", "store")), &configuration, None);
    let pair = pair.unwrap();
    let cluster = activemq(&pair);
    assert_eq!((cluster.brokers.value, cluster.storage.value, pair.files.len()), (2, Storage::Persistent, 2));
    assert!(matches!(&cluster.settings[..], [setting] if setting.value == Setting::UnsyncedJournal));

    let apart = format!("services:\n{}{}", service("a", "first"), service("b", "second"));
    assert!(read(&apart, &configuration, None).unwrap_err().text.contains("2 clusters"));
    assert_eq!(activemq(&read(&apart, &configuration, Some("b")).unwrap()).brokers.value, 1);
}

#[test]
fn replicas_without_a_shared_volume_have_no_standby() {
    let deployment = read(&format!("{SERVICE}    scale: 2\n"), "", None).unwrap();
    assert_eq!((activemq(&deployment).brokers.value, deployment.warnings.len()), (1, 1));
}

#[test]
fn mounts_at_the_paths_of_another_image_have_no_effect() {
    let volumes = "    volumes: [./amq.xml:/opt/activemq/conf/activemq.xml, data:/opt/activemq/data]\n";
    let deployment = read(&format!("{SERVICE}{volumes}"), &xml("persistent=\"false\"", ""), None).unwrap();
    let cluster = activemq(&deployment);
    assert_eq!(
        (cluster.storage.value, cluster.settings.len(), deployment.ineffective.len()),
        (Storage::Container, 0, 2)
    );
}

#[test]
fn a_configuration_that_cannot_be_read_is_an_error() {
    for (line, reason) in [
        ("    volumes: [./missing.xml:/opt/apache-activemq/conf/activemq.xml]\n", "missing.xml"),
        ("    volumes: [conf:/opt/apache-activemq/conf]\n", "in a volume"),
        ("    command: activemq console xbean:file:/etc/own.xml\n", "in its image"),
    ] {
        let error = read(&format!("{SERVICE}{line}"), "", None).unwrap_err();
        assert!(error.text.contains(reason), "{error}");
    }
    let artemis = read("services:\n  amq:\n    image: apache/activemq-artemis\n", "", None).unwrap_err();
    assert!(artemis.to_string().contains("Artemis"), "{artemis}");
}

#[test]
fn beside_kafka_activemq_is_read_only_if_it_is_chosen() {
    let text = format!("{SERVICE}  kafka:\n    image: apache/kafka:4.0.0\n");
    let deployment = read(&text, "", None).unwrap();
    assert!(matches!(deployment.cluster, Cluster::Kafka(_)));
    assert!(deployment.skipped.iter().any(|remark| remark.text.contains("runs ActiveMQ")));
    assert_eq!(activemq(&read(&text, "", Some("activemq")).unwrap()).brokers.value, 1);
}
