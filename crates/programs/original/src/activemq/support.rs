//! Lists the parts of a plan that the original ActiveMQ follows only in part.

use outcome::Warning;
use plan::{ActiveMqClient, Plan};

/// A warning for each service that stands for the Java client. Such a service speaks AMQP, and only the built-in broker
/// treats it as a client of OpenWire.
pub fn warnings(plan: &Plan) -> Vec<Warning> {
    let mut services: Vec<_> = plan.activemq_clients().filter(|(_, client)| *client == ActiveMqClient::Jms).collect();
    services.sort_by_key(|(service, _)| *service);
    let warning = |(service, _): (&str, _)| {
        let difference = match plan.producer(service) {
            Some(_) => "stores a message twice if it is sent again after a failover",
            None => "counts the deliveries to it by the rules of AMQP",
        };
        let message = format!(
            "client = \"jms\" of {service} applies only on the client's side: {service} speaks AMQP, so the original \
             {difference}, and applies wireFormat.idleTimeout. For OpenWire, run the Java client as a `command`"
        );
        Warning::new("jms-over-amqp", service, message)
    };
    services.into_iter().map(warning).collect()
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::*;

    fn plan(rest: &str) -> Plan {
        let text = format!(
            "schema = 1\nname = 'mail'\nintent = 'A queue.'\n[original]\nrelease = '6.3.3'\n\
             [cluster]\nsystem = 'activemq'\nbrokers = 2\n[[queue]]\nname = 'mail'\n\
             [phases]\nwarmup = '5s'\nchaos = '9s'\nsettle = '20s'\n\
             [[consumer]]\nname = 'mailer'\nqueues = ['mail']\n\
             [[producer]]\nname = 'shop'\nqueue = 'mail'\nrate = '1/s'\n{rest}"
        );
        let plan =
            Scenario::parse("mail.toml", &text, &Default::default()).and_then(|scenario| scenario.resolve(1, None));
        plan.unwrap_or_else(|error| panic!("{error}"))
    }

    #[test]
    fn only_a_service_with_the_jms_client_gets_a_warning() {
        let signatures = |rest| warnings(&plan(rest)).into_iter().map(|it| it.signature).collect::<Vec<_>>();
        assert_eq!([signatures(""), signatures("client = 'jms'")], [vec![], vec!["jms-over-amqp/shop"]]);
    }
}
