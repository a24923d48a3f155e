//! Runs programs that are producers without a topic or queue.

use super::script::run;

const CLUSTERS: [(&str, &str); 3] =
    [("controllers = 'combined'", "topic"), ("system = 'rabbitmq'", "queue"), ("system = 'activemq'", "queue")];
const SCRIPT: &str = "for id in $(seq 100); do echo sent $id got $id; sleep 1; done";

fn scenario((cluster, kind): (&str, &str)) -> String {
    format!(
        "cluster = {{ brokers = 1, {cluster} }}
         {kind} = [{{ name = 'orders' }}]
         phases = {{ warmup = '3s', chaos = '1s', settle = '6s' }}
         producer = [
             {{ name = 'shop', {kind} = 'orders', rate = '2/s' }},
             {{ name = 'app', command = ['sh', 'app.sh'], facts = {{ sent = 'sent (\\S+)', got = 'got (\\S+)' }} }},
         ]
         "
    )
}

#[test]
#[ignore = "slow"]
fn a_producer_without_a_destination_is_judged_by_flows_on_every_broker() {
    for cluster in CLUSTERS {
        let text = scenario(cluster) + "expect.flows = [{ from = 'fact(sent)', to = 'fact(got)', by = 'value' }]";
        let run = run("no-destination", SCRIPT, &text);
        run.assert_ends(0, &["PASS"]);
        assert!(!run.text.contains("warning"), "{}", run.text);
    }
}

#[test]
fn a_producer_without_a_destination_or_a_flow_proves_nothing() {
    run("no-destination-unchecked", SCRIPT, &scenario(CLUSTERS[0]))
        .assert_ends(1, &["app never sent a request to a broker"]);
}
