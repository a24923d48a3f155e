//! The storage of RabbitMQ's services, and its images.

use odradek_deployment::Sourced;
use odradek_deployment::kafka::Storage;

use super::*;
use crate::support::{lines, rabbitmq};

fn storage(deployment: &Deployment) -> &Sourced<Storage> {
    &rabbitmq(deployment).storage
}

#[track_caller]
fn with_volumes(text: &str) -> String {
    let edits = |deployment: &Deployment| vec![storage(deployment).site.as_ref().unwrap().edit("", "")];
    let (text, deployment) = apply(text, &[], edits).expect("the edit is automatic");
    assert_eq!(storage(&deployment).value, Storage::Persistent, "{text}");
    text
}

#[test]
fn the_data_is_persistent_with_a_volume_and_a_fixed_node_name() {
    let services = [
        ("image: rabbitmq", Storage::Container),
        ("image: rabbitmq, hostname: a", Storage::AnonymousVolume),
        ("image: rabbitmq, volumes: ['d:/var/lib/rabbitmq']", Storage::Container),
        ("image: rabbitmq, hostname: a, volumes: ['d:/var/lib']", Storage::AnonymousVolume),
        ("image: rabbitmq, hostname: a, volumes: ['./d:/var/lib/rabbitmq/mnesia']", Storage::Persistent),
        (
            "image: rabbitmq, environment: [RABBITMQ_NODENAME=r@a], volumes: ['d:/var/lib/rabbitmq']",
            Storage::Persistent,
        ),
        ("image: rabbitmq, hostname: a, tmpfs: /var/lib/rabbitmq", Storage::Memory),
        ("image: bitnami/rabbitmq", Storage::Container),
        ("image: bitnamilegacy/rabbitmq, volumes: ['d:/bitnami']", Storage::Persistent),
    ];
    for (service, expected) in services {
        assert_eq!(storage(&compose(&format!("services:\n  mq: {{ {service} }}"), &[])).value, expected, "{service}");
    }
}

#[test]
fn each_node_gets_a_volume_of_its_own() {
    let file = |rest: &str| {
        let node =
            |name| format!("  {name}: {{ image: \"rabbitmq:4.1\", hostname: {name}{} }}\n", rest.replace('N', name));
        format!("services:\n{}", ["a", "b", "c"].map(node).concat())
    };
    assert_eq!(storage(&compose(&file(""), &[])).value, Storage::AnonymousVolume);
    let declarations = "volumes:\n  a-data: {}\n  b-data: {}\n  c-data: {}\n";
    assert_eq!(with_volumes(&file("")), file(", volumes: [\"N-data:/var/lib/rabbitmq\"]") + declarations);
}

#[test]
fn a_volume_without_a_host_name_is_ineffective_and_the_edit_adds_one() {
    let text = "services:\n  mq:\n    image: rabbitmq\n    volumes: ['./d:/var/lib/rabbitmq']\n";
    assert_eq!(lines(&compose(text, &[]).ineffective), [4]);
    assert_eq!(with_volumes(text), format!("{text}    hostname: mq\n"));
}

#[test]
fn a_built_or_unknown_image_is_read_with_a_warning() {
    for service in ["rabbitmq: { build: . }", "bus: { image: example/bus, ports: ['15672:15672'] }"] {
        let deployment = compose(&format!("services:\n  {service}"), &[]);
        assert_eq!(storage(&deployment).value, Storage::Container);
        assert!(lines(&deployment.warnings).contains(&2), "{service}");
    }
}

#[test]
fn a_service_that_runs_only_a_tool_of_the_image_is_no_node() {
    let text = "services:\n  mq: { image: rabbitmq, hostname: mq, volumes: ['d:/var/lib/rabbitmq'] }\n  \
                setup: { image: rabbitmq, command: rabbitmqadmin -H mq list queues }";
    assert_eq!(storage(&compose(text, &[])).value, Storage::Persistent);
}
