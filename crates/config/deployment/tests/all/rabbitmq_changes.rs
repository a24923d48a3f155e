//! Tests of changing RabbitMQ's queues. Each change is also applied to the text, which is then read again.

use std::collections::BTreeMap;

use odradek_deployment::rabbitmq::{self, Changed};
use odradek_deployment::{Cluster, Deployment, Edit, Options, Sources};

use crate::support::{read, to_inputs, try_read};

pub fn cluster(deployment: Deployment) -> rabbitmq::Cluster {
    let Cluster::RabbitMq(cluster) = deployment.cluster else { panic!("expected a RabbitMQ cluster") };
    cluster
}

/// The values of the queues that are simulated.
fn simulated(cluster: &rabbitmq::Cluster) -> BTreeMap<String, String> {
    let describe = |queue: &rabbitmq::Queue| {
        let arguments: Vec<_> = queue.arguments.entries.iter().map(|(name, it)| (name, &it.value)).collect();
        let target = queue.dead_letter_queue.map(|index| &cluster.queues[index].name);
        let flags = [queue.durable.value, queue.auto_delete.value, queue.holds_dead_letters];
        format!("{:?} {} {flags:?} {arguments:?} {target:?}", queue.kind.value, cluster.copies(queue))
    };
    cluster.queues.iter().map(|queue| (queue.label.clone(), describe(queue))).collect()
}

/// Applies edits to files. Returns the cluster that is then read, and the changed texts.
#[track_caller]
pub fn edited(files: &[(&str, &str)], edits: &[Edit]) -> (rabbitmq::Cluster, String) {
    let (inputs, others, options) = (to_inputs(files, false), BTreeMap::new(), Options::default());
    let sources = Sources::new(&inputs, &others, &options).apply(edits).unwrap_or_else(|error| panic!("{error}"));
    let text: String = sources.edited_files().map(|file| file.after.as_str()).collect();
    (cluster(sources.read().unwrap_or_else(|error| panic!("{error}\n{text}"))), text)
}

/// Asserts that the edited files describe the changed cluster, and returns the changes and the changed texts.
#[track_caller]
pub fn assert_read_back<const N: usize>(
    files: &[(&str, &str)],
    change: impl FnOnce(&mut rabbitmq::Cluster) -> [Changed; N],
) -> ([Changed; N], String) {
    let mut model = cluster(read(files));
    let changes = change(&mut model);
    let edits: Vec<Edit> = changes.iter().flat_map(|it| it.edits.clone()).collect();
    let (again, text) = edited(files, &edits);
    assert_eq!(simulated(&again), simulated(&model), "{text}");
    (changes, text)
}

pub fn labels(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).into()).collect()
}

fn definitions(version: &str, keys: &str) -> String {
    format!(r#"{{"rabbit_version":"{version}",{keys}}}"#)
}

#[test]
fn a_minified_export_changes_only_the_named_queues() {
    let queues = r#""queues":[{"name":"a"},{"name":"b","arguments":{}},{"name":"c","type":"classic","durable":false,"arguments":{"x-max-priority":5}}]"#;
    let json = definitions("4.1.0", queues);
    let ([changed], text) = assert_read_back(&[("d.json", &json)], |it| [it.make_quorum(&labels(&["a", "c"]))]);
    assert_eq!(Vec::from_iter(changed.dropped_arguments), ["x-max-priority"]);
    let expected = r#""queues":[{"name":"a","arguments":{"x-queue-type":"quorum"}},{"name":"b","arguments":{}},{"name":"c","type":"quorum","durable":true,"arguments":{"x-queue-type":"quorum"}}]"#;
    assert_eq!(text.replace(' ', ""), definitions("4.1.0", expected));
}

#[test]
fn arguments_that_are_null_or_an_empty_list_become_an_object() {
    let json = definitions("4.1.0", r#""queues":[{"name":"a","arguments":[]},{"name":"b","arguments":null}]"#);
    let all = labels(&["a", "b"]);
    assert_read_back(&[("d.json", &json)], |it| [it.make_quorum(&all), it.set_group_size(&all, 3)]);
}

#[test]
fn a_quorum_queue_keeps_the_limits_of_a_policy_for_mirrors() {
    let keys = r#""queues":[{"name":"a"}],"policies":[{"name":"ha","pattern":"","definition":{"ha-mode":"all","max-length":9}}]"#;
    let json = definitions("3.12.1", keys);
    let ([changed], text) = assert_read_back(&[("d.json", &json)], |it| [it.make_quorum(&labels(&["a"]))]);
    assert!(text.replace(' ', "").contains(r#""x-max-length":9"#), "{text}");
    assert_eq!(changed.replaced_policies.len(), 1);
}

#[test]
fn dead_letters_come_from_a_new_policy_that_repeats_the_old_one() {
    let json = r#"{
  "rabbit_version": "4.1.0",
  "queues": [
    { "name": "a.b", "arguments": { "x-queue-type": "quorum" } }
  ],
  "policies": [
    { "name": "cap", "pattern": ".*", "priority": 2, "definition": { "max-length": 9 } }
  ]
}
"#;
    let ([changed], text) = assert_read_back(&[("d.json", json)], |it| [it.add_dead_letter_queues(&labels(&["a.b"]))]);
    assert!(changed.redeclared.is_empty());
    let deployment = read(&[("d.json", &text)]);
    let queues = cluster(deployment.clone()).queues;
    assert_eq!((queues[0].number("x-max-length"), queues[0].dead_letter_queue), (Some(9), Some(1)));
    assert_eq!((queues[1].number("x-max-length"), queues[1].holds_dead_letters), (None, true));
    assert_eq!((deployment.warnings, deployment.ineffective), (vec![], vec![]));
}

#[test]
fn dead_letters_need_a_new_declaration_if_an_argument_or_an_unknown_key_is_in_the_way() {
    let keys = r#""queues":[{"name":"a","arguments":{"x-dead-letter-exchange":"missing"}},{"name":"b"}],
        "policies":[{"name":"p","pattern":"^b","definition":{"federation-upstream-set":"all"}}]"#;
    let (json, all) = (definitions("4.1.0", keys), labels(&["a", "b"]));
    let ([changed], _) = assert_read_back(&[("d.json", &json)], |it| [it.add_dead_letter_queues(&all)]);
    assert_eq!(Vec::from_iter(changed.redeclared), all);
}

#[test]
fn a_limit_is_removed_from_the_queue_and_from_every_policy_that_gives_it() {
    let keys = r#""queues":[{"name":"a","arguments":{"x-message-ttl":1}},{"name":"b"}],"policies":[
        {"name":"high","pattern":"","priority":1,"definition":{"message-ttl":2}},
        {"name":"low","pattern":"","definition":{"message-ttl":3,"max-length":4}}],
        "parameters":[{"component":"operator_policy","name":"o","value":{"pattern":"","definition":{"message-ttl":5}}}]"#;
    let json = definitions("4.1.0", keys);
    let remove = |it: &mut rabbitmq::Cluster| [it.remove_arguments(&labels(&["a"]), &["x-message-ttl"])];
    let ([changed], text) = assert_read_back(&[("d.json", &json)], remove);
    assert!(!text.contains("ttl") && text.contains("max-length"), "{text}");
    assert_eq!(changed.deleted_policies.len(), 2);
}

#[test]
fn overflow_is_set_beside_the_limit_of_a_shared_policy() {
    let keys = r#""queues":[{"name":"a"},{"name":"b"},{"name":"own","arguments":{"x-overflow":"drop-head"}}],
        "policies":[{"name":"p","pattern":"","definition":{"max-length":4}}]"#;
    let json = definitions("4.1.0", keys);
    let ([changed], text) = assert_read_back(&[("d.json", &json)], |it| [it.reject_when_full(&labels(&["a", "own"]))]);
    assert_eq!((text.matches("reject-publish").count(), Vec::from_iter(changed.redeclared)), (2, labels(&["own"])));
}

#[test]
fn settings_of_rabbitmq_conf_are_replaced_or_added() {
    let conf = "quorum_queue.initial_cluster_size = 1\nheartbeat = 5\n";
    let json = definitions("4.1.0", r#""queues":[{"name":"a","arguments":{"x-queue-type":"quorum"}}]"#);
    let (_, text) =
        assert_read_back(&[("c.conf", conf), ("d.json", &json)], |it| [it.set_group_size(&labels(&["a"]), 3)]);
    assert_eq!(text, conf.replace('1', "3"));
    let (_, text) = assert_read_back(&[("c.conf", conf)], |it| [it.make_quorum(&labels(&["example"]))]);
    assert_eq!(text, format!("{conf}default_queue_type = quorum\n"));
}

#[test]
fn the_default_queue_type_is_a_setting_only_in_the_versions_that_have_it() {
    for (version, exists) in [("3.12.0", false), ("3.12.14", true), ("3.13.2", false), ("3.13.3", true), ("4.0", true)]
    {
        let json = definitions(version, r#""queues":[]"#);
        let deployment = read(&[("d.json", &json), ("c.conf", "default_queue_type = quorum")]);
        assert_eq!(deployment.ineffective.is_empty(), exists, "{version}");
        let mut cluster = cluster(read(&[("d.json", &json), ("c.conf", "default_user = a")]));
        assert_eq!(!cluster.make_quorum(&labels(&["example"])).edits.is_empty(), exists, "{version}");
    }
}

#[test]
fn a_quorum_queue_with_an_argument_of_another_type_is_refused() {
    for (version, argument) in [("4.1.0", "x-max-priority"), ("4.1.0", "x-queue-mode"), ("3.8.9", "x-message-ttl")] {
        let queue =
            format!(r#""queues":[{{"name":"q","arguments":{{"x-queue-type":"quorum",{}"{argument}":10}}}}]"#, "\n");
        let error = try_read(&[("d.json", &definitions(version, &queue))], &[], &Options::default()).unwrap_err();
        assert!(error.location.line == 2 && error.text.contains(&format!("does not accept {argument}")), "{error}");
    }
    let classic = definitions("4.1.0", r#""queues":[{"name":"q","arguments":{"x-delivery-limit":1}}]"#);
    assert!(read(&[("d.json", &classic)]).warnings[0].text.contains("does not accept x-delivery-limit"));
}
