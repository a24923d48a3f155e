//! Tests queues whose names have signs with a meaning in selectors, paths, addresses or TOML.

use plan::quote_name;
use plan::write::text;

use super::script::{Script, run};

const NAME: &str = "shop/new orders: it's \"100%\" #1 (é)";

#[test]
#[ignore = "slow"]
fn each_client_uses_such_a_queue_and_a_fault_and_a_condition_find_it() {
    let (name, quoted) = (text(NAME), quote_name(NAME));
    let (leader, drained) = (text(&format!("leader({quoted})")), text(&format!("acked({quoted}) > 10")));
    let clients = [("rabbitmq", ""), ("activemq", "amqp"), ("activemq", "jms"), ("activemq", "stomp")];
    for (system, client) in clients {
        let client = if client.is_empty() { String::new() } else { format!(", client = '{client}'") };
        let scenario = format!(
            "cluster = {{ system = '{system}', brokers = 3 }}
            queue = [{{ name = {name} }}]
            producer = [{{ name = 'shop', queue = {name}, rate = '5/s'{client} }}]
            consumer = [{{ name = 'mailer', queues = [{name}]{client} }}]
            fault = [{{ at = '2s', kind = 'shutdown', node = {leader}, down = '1s' }}]
            phases = {{ chaos = '5s' }}
            expect.eventually = [{{ that = {drained}, within = '5s' }}]"
        );
        run("names-clients", "", &scenario).assert_ends(0, &["PASS"]);
    }
}

#[test]
#[ignore = "slow"]
fn new_writes_a_scenario_for_queues_whose_names_differ_only_in_signs() {
    let script = Script::new("names-new", "", "");
    for system in ["rabbitmq", "activemq"] {
        let line = ["new", system, "--system", system, "--command", "true", "--writes", "a/done"];
        let reads = ["users::audit", "users//audit", NAME].map(|name| ["--reads", name]);
        script.run_with(&[&line[..], reads.as_flattened()].concat()).assert_ends(0, &[]);
        script.run_with(&["plan", &format!("scenarios/{system}.toml")]).assert_ends(0, &[NAME]);
    }
}
