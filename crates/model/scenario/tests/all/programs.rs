//! Programs, stubs and flows: their plans, errors, warnings, drawn faults and generated scenarios.

use std::collections::BTreeSet;

use odradek_scenario::{ProgramTemplate, Scenario};
use plan::{FaultKind, FlowKey, Selector, System};

use crate::support::{assert_round_trips, parse_text, resolve};

const COMMON: &str = r#"
schema = 1
name = "billing"
intent = "Each order is charged."
stub = [{ name = "payments", port = 8080, routes = [{ method = "post", path = "/charge", fact = "charged" }] }]
expect.flows = [{ from = "orders", to = "fact(charged)", by = "order.id" }]
"#;

const PROGRAM: &str = r#"
name = "billing"
count = 2
command = ["python", "billing.py"]
env = { BROKERS = "{bootstrap}", "pay.url" = "{url:payments}" }
facts = { invoiced = 'invoiced (\S+)' }
"#;

fn text(system: System) -> String {
    let (cluster, kind) = match system {
        System::Kafka => ("controllers = 3", "topic"),
        _ => ("restart = \"2s\"", "queue"),
    };
    format!(
        "{COMMON}cluster = {{ system = \"{system}\", brokers = 3, {cluster} }}\n{kind} = [{{ name = \"orders\" }}]\n\
         producer = [{{ name = \"shop\", {kind} = \"orders\", rate = \"5/s\" }}]\n[[consumer]]{PROGRAM}{kind}s = [\"orders\"]\n"
    )
}

fn parse(text: &str, set: &[&str]) -> Result<Scenario, String> {
    parse_text(text, set).map_err(|error| error.to_string())
}

#[track_caller]
fn assert_error(set: &str, expected: &str) {
    let error = parse(&text(System::Kafka), &[set]).expect_err(set);
    assert!(error.contains(expected) && !error.contains("\n\n"), "{error}");
}

#[track_caller]
fn assert_warning(set: &[&str], expected: &str) {
    let warnings: Vec<String> =
        odradek_scenario::warnings(&resolve(&text(System::Kafka), set)).iter().map(ToString::to_string).collect();
    assert!(warnings.len() == 1 && warnings[0].contains(expected), "{warnings:#?}");
}

fn fault(parameters: &str) -> String {
    format!("fault=[{{ at = \"1s\", {parameters} }}]")
}

#[test]
fn a_plan_with_programs_stubs_and_flows_has_no_warning_and_reads_back_on_every_system() {
    for system in System::ALL {
        let kind = if *system == System::Kafka { "topic" } else { "queue" };
        let producer = format!("producer.shop={{ name = \"shop\", {kind} = \"orders\", command = [\"./shop\"] }}");
        let mut plan = resolve(&text(*system), &[&producer, "consumer.billing.restart=5s", "expect.flows.0.by=.key"]);
        assert_eq!(odradek_scenario::warnings(&plan), []);
        assert_eq!(
            plan.nodes().last_chunk(),
            Some(&["shop-0", "billing-0", "billing-1", "payments"].map(String::from))
        );
        assert_eq!(plan.expect.flows[0].by, FlowKey::Field(vec!["key".into()]));
        assert_eq!(plan.stubs[0].routes[0].method.as_deref(), Some("POST"));
        plan.programs_mut().nth(1).unwrap().hashes.insert("lib/a \"b\".py".into(), "9f86".into());
        plan.programs_mut().nth(1).unwrap().loops.insert(0x7f00_0049_a1c0, plan::Duration::from_millis(250));
        assert_round_trips(&plan);
    }
}

#[test]
fn a_program_needs_no_group_and_may_be_a_processor() {
    let processor = r#"processor=[{ name = "mailer", from = ["orders"], to = "orders", command = ["./mailer"] }]"#;
    let plan = resolve(&text(System::Kafka), &[processor, &fault(r#"kind = "add-member", consumer = "mailer""#)]);
    assert_eq!(plan.group("mailer").map(|nodes| nodes.len()), Some(2));
    assert_round_trips(&plan);
}

#[test]
fn placeholders_are_replaced_and_other_braces_stay() {
    let expand = |system, value| resolve(&text(system), &[]).expand(value, "billing-1");
    assert_eq!(expand(System::Kafka, "-b={bootstrap}"), "-b=broker-1:9092,broker-2:9092,broker-3:9092");
    assert_eq!(expand(System::Kafka, "{node}/{instance} {url:payments}/é"), "billing-1/1 http://payments:8080/é");
    assert_eq!(expand(System::Kafka, r#"{"a":{instance}} ${node} {url} {"#), r#"{"a":1} ${node} {url} {"#);
    assert_eq!(expand(System::RabbitMq, "{url}"), "amqp://guest:guest@broker-1:5672/%2F");
    assert_eq!(expand(System::ActiveMq, "{urls}"), "amqp://broker-1:5672,amqp://broker-2:5672,amqp://broker-3:5672");
}

#[test]
fn a_mistake_in_a_program_is_an_error_that_says_what_to_write() {
    assert_error("consumer.billing.command=python 'a b.py'", r#"write command = ["python", "a b.py"]"#);
    assert_error(r#"consumer.billing.command=["python a.py"]"#, r#"write command = ["python", "a.py"]"#);
    assert_error("consumer.billing.command=[]", "`command` names no program");
    assert_error(r#"consumer.billing.command=["a", 80]"#, r#"write "80""#);
    assert_error("consumer.billing.env.PORT=8080", r#"write "8080""#);
    assert_error("consumer.billing.env.spring.url=a", "put a name with dots in quotes");
    assert_error(r#"consumer.billing.env.A="{url:payment}""#, "did you mean `payments`?");
    assert_error("consumer.billing.facts.a=(", "the regular expression of `a` is invalid");
    assert_error("consumer.billing.facts.a=done", "has no group");
    assert_error("consumer.billing.process=1ms", "`process` configures a built-in service");
    assert_error("consumer.billing.count=33", "must be at most 32");
    assert_error("consumer.billing.args=[]", "the arguments follow the program in `command`");
    assert_error("producer.shop.env={}", "`env` requires `command`");
    assert_error("producer.shop.direct=billing", "cannot be called directly");
}

#[test]
fn a_mistake_in_a_stub_or_a_flow_is_an_error_that_says_what_to_write() {
    assert_error("stub.payments.port=0", "from 1 to 65535");
    assert_error("stub.payments.path=/", "it belongs to a route");
    assert_error("stub.payments.routes.0.path=/orders/{order}", "write `*` for a part that varies");
    assert_error("producer.shop.name=payments", "the name of a stub too");
    assert_warning(&["expect.flows.0.from=order"], "did you mean `orders`?");
    assert_error("expect.flows.0.to=invoiced", r#"write "fact(invoiced)""#);
    assert_error("expect.flows.0.to=fact(invoice)", "did you mean `invoiced`?");
    assert_error("expect.flows.0.to=orders", "`from` and `to` are the same");
    assert_error("expect.flows.0.by=items[0]", "not the path of a JSON field");
    assert_error("expect.flows.0.to=[]", "`to` must list between 1 and");
    assert_error("expect.flows.0.to=['fact(charged)', 'fact(charged)']", "lists `fact(charged)` twice");
    assert_error("expect.flows.0.by={ from = 'id', to = ['a', 'b'] }", "as many entries as the flow's `to`");
    assert_error("expect.flows.0.by={ pattern = 'Order' }", "put parentheses around the id");
    assert_error("expect.flows.0.by=segment(0)", "segment(1) is the first");
    assert_error("expect.flows.0.where=type", "where = { type");
    assert_error("expect.flows.0.where={ total = { min = 1, maximum = 2 } }", "unknown key `maximum`");
    assert_error("expect.flows.0.times=once", "unknown value for `times`");
}

#[test]
fn a_flow_can_be_expected_to_fail_or_have_one_anomaly_allowed_but_not_be_switched_off() {
    let set = [r#"expect.violation=["flow"]"#, r#"expect.allow=["flow/dropped", "flow/lost/orders/fact(charged)"]"#];
    assert_round_trips(&resolve(&text(System::Kafka), &set));
    assert_error(r#"expect.allow=["flow"]"#, "no flow could fail");
    assert_error(r#"expect.allow=["flow/mising"]"#, "did you mean `flow/missing`?");
    assert_error(r#"expect.allow=["flow/missing/refunds"]"#, "unknown signature");
    assert_error(r#"expect.always=["-flow"]"#, "whatever `always` says");
    assert_error(r#"expect.allow=["program/crash-loop"]"#, "cannot be expected or allowed");
    assert_error(r#"expect.violation=["program"]"#, "cannot be expected or allowed");
}

#[test]
fn a_fault_or_condition_that_cannot_reach_a_program_or_stub_is_an_error() {
    let slow = fault(r#"kind = "slow-consumer", consumer = "billing", process = "1s""#);
    assert_error(&slow, "`slow-consumer` cannot act on the program `billing`");
    assert_error(&fault(r#"kind = "log-dir-error", node = "billing-1""#), "cannot act on the program `billing`");
    assert_error(&fault(r#"kind = "clock", node = "payments""#), "cannot act on the stub `payments`");
    assert_error(&fault(r#"kind = "crash", node = "payments-0""#), "a stub is one node");
    for function in ["delivered", "failed", "lag"] {
        assert_error(&format!("expect.never=[\"{function}(billing) > 0\"]"), "cannot be observed for the program");
    }
}

#[test]
fn input_that_checks_or_does_nothing_gets_a_warning() {
    assert_warning(&[r#"consumer.billing.env.A="{boostrap}""#], "did you mean `{bootstrap}`?");
    assert_warning(&[r#"consumer.billing.env.A="{url}""#], "is not a placeholder with Kafka");
    assert_warning(&["producer=[]"], "`billing` reads only `orders`");
    assert_warning(&[r#"expect.never=["delivered(orders) > 9"]"#], "counts only built-in services");
    assert_warning(&[&fault(r#"kind = "partition", from = "payments", to = "brokers""#)], "does not reach `payments`");
}

#[test]
fn chaos_draws_every_kind_that_can_act_on_a_program_or_stub_and_no_other() {
    let weights =
        "crash = 1, shutdown = 1, pause = 1, clock = 1, isolate = 1, slow-link = 1, slow-disk = 1, slow-consumer = 1";
    for system in System::ALL {
        let chaos = format!("chaos={{ kinds = 8, gap = \"1s\", weights = {{ {weights} }} }}");
        let group = (*system == System::Kafka).then_some("consumer.billing.group=billing");
        let set: Vec<&str> = [chaos.as_str()].into_iter().chain(group).collect();
        let (scenario, mut drawn) = (parse(&text(*system), &set).expect("the scenario is valid"), BTreeSet::new());
        for seed in 0..15 {
            let plan = scenario.resolve(seed, None).expect("the seed is valid");
            assert_round_trips(&plan);
            for fault in &plan.faults {
                let (first, second) = fault.kind.selectors();
                let names = [first].into_iter().chain(second).map(Selector::to_string);
                let stems = names.filter_map(|it| ["billing", "payments"].into_iter().find(|stem| it.contains(stem)));
                drawn.extend(
                    stems
                        .filter(|_| !matches!(first, Selector::GroupCoordinator(_)))
                        .map(|it| format!("{} {it}", fault.kind.name())),
                );
                if let FaultKind::Clock { node: Selector::Node(node), jump, .. } = &fault.kind {
                    assert!(!node.starts_with("billing") || jump.millis() <= 5_000, "{fault:?}");
                }
            }
        }
        let on_both =
            ["isolate", "pause", "shutdown", "slow-link"].map(|it| [format!("{it} billing"), format!("{it} payments")]);
        let on_one = ["clock billing", "kill-client billing", "crash payments"].map(String::from);
        assert_eq!(drawn, on_both.into_iter().flatten().chain(on_one).collect(), "{system}");
    }
}

#[test]
fn a_generated_scenario_for_requests_has_a_service_with_a_caller_and_a_flow_to_its_output() {
    for system in System::ALL.iter().copied() {
        let (name, command, writes) = ("shop".into(), vec!["shop".into()], vec!["orders".into()]);
        let template = ProgramTemplate { system, name, command, dir: "..".into(), reads: Vec::new(), writes };
        let generated = resolve(&template.render_for_requests(8080, "orders"), &[]);
        assert_eq!((generated.services.len(), generated.programs().next().unwrap().port), (1, Some(8080)));
        assert_eq!(
            (&*generated.callers[0].url, generated.expect.flows[0].name()),
            ("{url:shop}/orders", "fact(accepted) to orders".into())
        );
        assert_eq!(odradek_scenario::warnings(&generated), []);
    }
}

#[test]
fn a_generated_scenario_has_a_flow_if_the_service_reads_and_writes_and_else_says_that_it_has_none() {
    let lists: [&[&str]; 3] = [&[], &["orders"], &["orders", "in.voices-1"]];
    for (system, reads, writes) in
        System::ALL.iter().flat_map(|it| lists.map(|reads| lists.map(|writes| (*it, reads, writes)))).flatten()
    {
        let [reads, writes] = [reads, writes].map(|names| names.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>());
        let has_flow = !reads.is_empty() && writes.len() == 2;
        let command = vec!["sh".to_owned(), "a \"b\" #\n".to_owned()];
        let template = ProgramTemplate { system, name: "billing".into(), command, dir: "..".into(), reads, writes };
        let text = template.render();
        let generated = resolve(&text, &[]);
        assert_eq!(
            (&generated.programs().next().unwrap().command, generated.expect.flows.len()),
            (&template.command, has_flow.into())
        );
        assert_eq!(odradek_scenario::warnings(&generated), [], "{text}");
        assert_eq!(text.contains("# Nothing checks the service's work yet"), !has_flow, "{text}");
        // A kill would repair a client that the restart of a broker has left stuck.
        let kinds = generated.faults.iter().map(|fault| fault.kind.name());
        assert!(kinds.skip_while(|kind| *kind != "shutdown").all(|kind| kind != "kill-client"), "{text}");
        assert_round_trips(&generated);
        if !template.reads.is_empty() || !template.writes.is_empty() {
            let text = ["facts", "flows", "group"]
                .iter()
                .fold(text, |text, key| text.replace(&format!("\n# {key} ="), &format!("\n{key} =")));
            assert_eq!(odradek_scenario::warnings(&resolve(&text.replace("# [chaos]", "[chaos]"), &[])), [], "{text}");
        }
    }
}
