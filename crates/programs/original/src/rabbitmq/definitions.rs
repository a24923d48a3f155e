//! Builds the definitions file with which the first broker adds a plan's virtual hosts, users and policies.

use plan::{Plan, QueueType};
use serde_json::json;

/// The file's name in a node's working folder.
pub const FILE: &str = "definitions.json";

/// The file's content; `None` if the formed cluster has all that the plan needs.
pub fn content(plan: &Plan) -> Option<String> {
    if plan.definitions().is_empty() && plan.users.is_empty() {
        return None;
    }
    let mut definitions = plan.definitions().for_brokers();
    let [default_user, _, default_vhost] = plan.machines().amqp_login();
    let vhosts: Vec<String> = definitions.vhosts.iter().map(|it| it.name.clone()).chain([default_vhost]).collect();
    // As on the built-in brokers, the scenario's users replace the file's, and have every permission.
    for (name, password) in plan.machines().amqp_users(&plan.users) {
        definitions.users.retain(|user| user["name"] != name);
        definitions.users.push(json!({ "name": name, "password": password, "tags": ["administrator"] }));
        definitions.permissions.retain(|permission| permission["user"] != name);
        let all = |vhost| json!({ "user": name, "vhost": vhost, "configure": ".*", "write": ".*", "read": ".*" });
        definitions.permissions.extend(vhosts.iter().map(all));
    }
    // An import cannot delete the user of the formed cluster, so that user loses its password.
    if definitions.users.iter().all(|user| user["name"] != *default_user) {
        definitions.users.push(json!({ "name": default_user, "password_hash": "", "tags": [] }));
    }
    let mut document = definitions.to_json();
    // Without a version, RabbitMQ takes a hash without `hashing_algorithm` for MD5.
    document["rabbit_version"] = format!("{}.0", plan.queueing().version).into();
    Some(document.to_string())
}

/// Checks that the original can apply the plan's policies.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check(plan: &Plan) -> Result<(), String> {
    let content = &plan.definitions().content;
    for policy in content.policies.iter().chain(&content.operator_policies) {
        let is_missing = |(_, plugin): &(&str, &str)| plan.original.plugins.iter().all(|it| it != plugin);
        if let Some((key, plugin)) = policy.plugin_keys().find(is_missing) {
            let help = format!("add \"{plugin}\" to `original.plugins`, or remove the key");
            return Err(format!("`{key}` of the policy `{}` needs a plugin\nhelp: {help}", policy.name));
        }
    }
    let queues = plan.declared_topology().queues;
    let has_policy = |queue| plan.policies_of(queue).iter().any(|(kind, _)| *kind == "policy");
    match queues.iter().find(|queue| queue.queue_type == QueueType::Mirrored && has_policy(*queue)) {
        Some(queue) => Err(format!(
            "`{}` is mirrored by a policy, and RabbitMQ applies only one policy to a queue\n\
             help: write type = \"classic\", and add ha-mode = \"all\" to its [[policy]]",
            queue.name
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::queue_plan;

    #[test]
    fn a_user_of_the_scenario_may_open_every_virtual_host_and_guest_cannot_log_in() {
        assert_eq!(content(&queue_plan("", "")), None);
        let plan = queue_plan("vhosts = ['shop']", "[[user]]\nname = 'app'\npassword = 'secret'");
        let file: serde_json::Value = serde_json::from_str(&content(&plan).unwrap()).unwrap();
        assert_eq!([&file["permissions"][0]["vhost"], &file["permissions"][1]["vhost"]], ["shop", "/"]);
        assert_eq!(file["users"][1], json!({ "name": "guest", "password_hash": "", "tags": [] }));
    }

    #[test]
    fn a_policy_that_the_original_would_not_apply_is_refused() {
        let policy = |definition| format!("[[policy]]\nname = 'p'\npattern = ''\ndefinition = {{ {definition} }}\n");
        let federated = queue_plan("", &policy("federation-upstream-set = 'all'"));
        assert!(check(&federated).unwrap_err().contains("add \"rabbitmq_federation\" to `original.plugins`"));
        let mirrored =
            queue_plan("version = '3.10'", &(policy("expires = 9") + "[[queue]]\nname = 'm'\ntype = 'mirrored'"));
        assert!(check(&mirrored).unwrap_err().starts_with("`m` is mirrored by a policy"));
    }
}
