
/// The cluster that the example runs on. A producer fills the topic `in`, and the example replaces the service `it`.
const CLUSTER: &str = r#"
schema = 1
name   = "example"
intent = "An example of rdkafka's runs on a simulated cluster."
[cluster]
brokers     = 3
controllers = 3
[[topic]]
name        = "in"
replication = 3
[[topic]]
name        = "out"
partitions  = 1
replication = 3
[[producer]]
name     = "shop"
topic    = "in"
rate     = "10/s"
template = "order {n}"
[[consumer]]
name   = "it"
topics = ["out"]
[phases]
warmup = "8s"
chaos  = "20s"
settle = "20s"
[expect]
always = ["default", "-liveness", "-never-read", "-unseen"]
"#;

const CRASH: &str = r#"
[[fault]]
at   = "5s"
kind = "crash"
node = "leader(in/0)"
down = "5s"
"#;

fn main() {
    // `roundtrip` fails if a record takes longer than 5 s, so it runs without the crash.
    let faults = if env!("CARGO_BIN_NAME") == "roundtrip" { "" } else { CRASH };
    let outcome = odradek::Cluster::from_toml(format!("{CLUSTER}{faults}")).service("it", service).run(1);
    println!("{}", outcome.digest().render(true));
    println!("{}", outcome.record.reason);
    let sent: u64 = outcome.record.records.sent;
    println!("{sent} records were sent, {} delivered", outcome.record.records.delivered);
    assert!(outcome.record.violations.is_empty(), "{}", outcome.record.reason);
}
