//! `[[service]]`, ports, aliases and the placeholders that name them.

use odradek_scenario::{Options, Scenario};

const SERVICES: &str = r#"
schema = 1
name = "s"
intent = "i"
seed = 1
stub = [{ name = "pay", aliases = ["pay.example:443"] }]
service = [
  { name = "web", command = ["web", "{url:api}", "{host:api}:{port:api}"] },
  { name = "api", count = 2, command = ["api"], port = 8080, aliases = ["Backend", "localhost:81"] },
]
"#;
const CLUSTERS: [&str; 3] = [
    "cluster = { brokers = 1, controllers = 1, aliases = ['bus:29092'] }",
    "cluster = { system = 'rabbitmq', brokers = 1, aliases = ['bus'] }",
    "cluster = { system = 'activemq', brokers = 1, aliases = ['bus:61616'] }",
];

#[test]
fn services_and_aliases_round_trip_on_every_broker_and_without_one() {
    for cluster in CLUSTERS.into_iter().chain([""]) {
        let plan = odradek_scenario::parse_plan("s", &format!("{SERVICES}{cluster}"))
            .unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(odradek_scenario::parse_plan("s", &plan.to_toml()).ok().as_ref(), Some(&plan), "{}", plan.to_toml());
        assert_eq!(plan.machines().aliases.len(), usize::from(plan.has_cluster()));
        assert_eq!(plan.group("clients").unwrap(), ["web-0", "api-0", "api-1"]);
        assert_eq!(
            plan.expand(&plan.programs().next().unwrap().command.join(" "), "web-0"),
            "web http://api:8080 api:8080"
        );
    }
}

#[test]
fn a_name_that_leads_nowhere_or_to_two_places_is_an_error() {
    for (set, message) in [
        ("service.web.aliases=['api']", "`api` leads to `api` already"),
        ("service.web.aliases=['backend']", "`backend` leads to `web` already"),
        ("service.web.aliases=['bus']", "`bus:29092` leads to `web` already"),
        ("service.web.aliases=['broker-1']", "leads to the node `broker-1` already"),
        ("service.web.aliases=['www:80']", "give `web` a `port`"),
        ("stub.pay.aliases=['localhost:8080']", "leads to `api` already"),
        ("stub.pay.aliases=['localhost:9092']", "leads to the cluster already"),
        ("cluster.aliases=['pay']", "leads to `pay` already"),
        ("cluster.aliases=['a', 'a']", "`a` leads to the cluster already"),
        ("cluster.aliases=['localhost']", "write \"localhost:PORT\""),
        ("cluster.aliases=['10.0.0.1']", "write a host name"),
        ("cluster.aliases=['amqp://bus']", "write HOST or HOST:PORT"),
        ("cluster.aliases=['bus:0']", "write HOST or HOST:PORT"),
        ("service.api.port=0", "from 1 to 65535"),
        ("service.api.env.A='{url:wbe}'", "did you mean `web`?"),
        ("service.api.env.A='{port:web}'", "give `web` a `port`"),
        ("service.api.env.A='{jdbc:api}'", "SQL database"),
        ("service.api.name='pay'", "the name of a stub too"),
        ("service.api.name='localhost'", "cannot be named `localhost`"),
        ("service.api.topics=['t']", "[[consumer]]"),
        ("fault=[{ at = '1s', kind = 'add-member', consumer = 'api' }]", "cannot act on the service `api`"),
    ] {
        let options = Options { set: vec![set.to_owned()], ..Options::default() };
        let error = Scenario::parse("s", &format!("{SERVICES}{}", CLUSTERS[0]), &options)
            .and_then(|it| it.resolve(it.seed.expect("a plan"), it.schedule_seed))
            .expect_err(set)
            .to_string();
        assert!(error.contains(message), "{set}: {error}");
    }
}
