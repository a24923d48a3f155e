//! Chooses the connectors that the original has for the clients of a plan.

use activemq_harness::{
    JMS_PRODUCER_PORT, OPENWIRE_OPTIONS, OPENWIRE_PORT, STOMP_PORT, may_have_native_clients, uses_jms_producer_port,
};
use plan::{ActiveMqClient, Plan};

use super::release::ActiveMq;

pub const STOMP_MODULE: &str = "activemq-stomp";

/// The launcher's arguments that add or replace a connector, each with a name and a URI.
pub fn arguments(plan: &Plan, has_stomp: bool) -> Vec<String> {
    let has_jms_producer = plan.producers.iter().any(|it| uses_jms_producer_port(plan, &it.name));
    let connectors = [
        (true, format!("openwire tcp://0.0.0.0:{OPENWIRE_PORT}?{OPENWIRE_OPTIONS}")),
        (has_stomp, format!("stomp stomp://0.0.0.0:{STOMP_PORT}")),
        (has_jms_producer, format!("jms amqp://0.0.0.0:{JMS_PRODUCER_PORT}?transport.transformer=jms")),
    ];
    let needed = connectors.into_iter().filter(|(is_needed, _)| *is_needed && may_have_native_clients(plan));
    needed.map(|(_, connector)| format!("connector={connector}")).collect()
}

/// Refuses a release without STOMP, if a built-in service speaks it or a program is given that address.
pub fn check(plan: &Plan, release: &ActiveMq) -> Result<(), String> {
    let is_stomp = |text: &String| text.contains("{stomp}") || text.contains(&STOMP_PORT.to_string());
    let programs = plan.programs().filter(|it| it.command.iter().chain(it.env.values()).any(is_stomp));
    let built_in = plan.activemq_clients().filter(|(_, client)| matches!(client, ActiveMqClient::Stomp { .. }));
    match programs.map(|it| it.service.as_str()).chain(built_in.map(|(service, _)| service).min()).next() {
        Some(service) if !release.has_module(STOMP_MODULE) => Err(format!(
            "{service} uses STOMP, and {} has no {}\n\
             help: add that jar, or remove the folder and run `odradek install activemq {}` again",
            release.jars[0].display(),
            release.jar_name(STOMP_MODULE),
            release.version
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::super::release::unchecked;
    use super::*;
    use crate::testing::folder_with;

    fn plan(consumer: &str) -> Plan {
        let text = format!(
            "schema = 1\nname = 'mail'\nintent = 'A queue.'\noriginal.release = '6.3.3'\n\
             cluster = {{ system = 'activemq', brokers = 2 }}\nqueue = [{{ name = 'mail' }}]\n\
             producer = [{{ name = 'shop', queue = 'mail', rate = '1/s', client = 'jms' }}]\n\
             [[consumer]]\nname = 'mailer'\nqueues = ['mail']\n{consumer}"
        );
        let plan =
            Scenario::parse("mail.toml", &text, &Default::default()).and_then(|scenario| scenario.resolve(1, None));
        plan.unwrap_or_else(|error| panic!("{error}"))
    }

    #[test]
    fn only_a_plan_with_programs_or_clients_of_other_protocols_gets_further_connectors() {
        assert_eq!(arguments(&plan(""), true), [""; 0]);
        for consumer in ["command = ['a']", "client = 'openwire'", "client = 'stomp'"] {
            let counts = [true, false].map(|has_stomp| arguments(&plan(consumer), has_stomp).len());
            assert_eq!(counts, [3, 2], "{consumer}");
        }
    }

    #[test]
    fn a_release_without_stomp_is_refused_only_for_a_service_that_uses_it() {
        let (without, with) = (folder_with(&[]), folder_with(&["activemq-stomp-6.3.3.jar"]));
        let [without, with] = [&without, &with].map(|it| unchecked("6.3.3", it.path().to_owned()));
        let stomp = plan("command = ['a', '{stomp}']");
        assert!(check(&stomp, &without).unwrap_err().contains("has no activemq-stomp-6.3.3.jar"));
        assert!(check(&plan("client = 'stomp'"), &without).unwrap_err().starts_with("mailer uses STOMP"));
        assert_eq!([check(&stomp, &with), check(&plan("command = ['a', '{openwire}']"), &without)], [Ok(()), Ok(())]);
    }
}
