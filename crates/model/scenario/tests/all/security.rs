//! Tests `tls` and `[[user]]`.

use odradek_scenario::Scenario;
use plan::Plan;

use crate::support::assert_round_trips;

fn parse(cluster: &str, rest: &str) -> Result<Plan, String> {
    let text = format!("schema = 1\nname = 's'\nintent = 'A test.'\n[cluster]\nbrokers = 2\n{cluster}\n{rest}");
    Ok(Scenario::parse("s.toml", &text, &Default::default())
        .map_err(|error| error.to_string())?
        .resolve(1, None)
        .unwrap())
}

const SERVICE: &str = "[[service]]\nname = 'app'\ncommand = ['true']\n";
const USER: &str = "[[user]]\nname = 'shop'\npassword = 'hunter/2'\n";

#[test]
fn with_tls_the_placeholders_name_its_schemes_and_ports() {
    for (cluster, placeholders, expected) in [
        ("controllers = 1", "{bootstrap} {password:shop}", "broker-1:9093,broker-2:9093 hunter/2"),
        ("controllers = 1", "amqps://shop:{password:shop}@mq", "amqps://shop:hunter%2F2@mq"),
        (
            "system = 'rabbitmq'",
            "{url} {management}",
            "amqps://shop:hunter%2F2@broker-1:5671/%2F https://broker-1:15671",
        ),
        (
            "system = 'activemq'",
            "{openwire} {url} {stomp}",
            "failover:(ssl://broker-1:61617,ssl://broker-2:61617) amqps://broker-1:5671 broker-1:61612,broker-2:61612",
        ),
    ] {
        let plan = parse(&format!("{cluster}\ntls = true"), &format!("{USER}{SERVICE}")).unwrap();
        assert_eq!(plan.expand(placeholders, "app-0"), expected);
        assert_round_trips(&plan);
        assert!(!format!("{:?}{}", plan.users, plan.document().masked()).contains("hunter"));
    }
}

#[test]
fn a_placeholder_without_a_value_stays_and_gets_a_warning() {
    let plan = parse("controllers = 1", &format!("{USER}{SERVICE}env = {{ A = '{{ca}} {{password:shp}}' }}")).unwrap();
    assert_eq!(plan.expand("{ca} {password:shp}", "app-0"), "{ca} {password:shp}");
    let warnings: String = odradek_scenario::warnings(&plan).iter().map(ToString::to_string).collect();
    assert!(warnings.contains("write `tls = true`") && warnings.contains("add a [[user]] named \"shp\""), "{warnings}");
}

#[test]
fn an_invalid_user_is_an_error_that_does_not_show_the_password() {
    for (users, expected) in [
        (USER.repeat(2), "duplicate user `shop`"),
        ("[[user]]\nname = 'shop'".into(), "`password` is missing"),
        ("[[user]]\nname = 'shop'\npassword = \"hunter\\n\"".into(), "no control character"),
        ("[[user]]\nname = 'shop'\npassword = ['hunter']".into(), "expected a quoted string"),
        ("[[user]]\nname = 'shop'\npassword = hunter".into(), "s.toml:"),
    ] {
        let error = parse("controllers = 1", &users).unwrap_err();
        assert!(error.contains(expected) && !error.contains("hunter"), "{error}");
    }
}

#[test]
fn passwords_are_hidden_if_they_overlap_or_are_escaped_and_placeholders_stay() {
    let user = |(name, password)| format!("[[user]]\nname = '{name}'\npassword = '{password}'\n");
    let users = [("a", "hunter"), ("b", "hunter-two"), ("c", "password"), ("d", "say\"when"), ("e", "hunt")].map(user);
    let env = "env = { A = '{password:c}', API_SECRET = 'hunt', B = 'hunt' }";
    let plan = parse("controllers = 1", &format!("{}{SERVICE}{env}", users.concat())).unwrap();
    assert_eq!(plan.masker().hide(r#"hunter-two "say\"when""#.into()), r#"********** "*********""#);
    let masked = odradek_scenario::parse_plan("header", &plan.document().masked()).unwrap();
    let env = &masked.programs().next().unwrap().env;
    assert_eq!(env.values().collect::<Vec<_>>(), ["{password:c}", "****", "hunt"]);
}

#[test]
fn a_name_is_secret_by_its_words() {
    for name in ["PGPASSWORD", "PAYMENT_KEY", "apiKey", "X-Api-Key", "Authorization", "SECRET_KEY_BASE", "MYSQL_PWD"] {
        assert!(plan::secrets::is_secret_name(name), "{name}");
    }
    for name in ["key", "PWD", "ROUTING_KEY", "Idempotency-Key", "TOKEN_URL", "password_encryption", "BYPASS", "author"]
    {
        assert!(!plan::secrets::is_secret_name(name), "{name}");
    }
}

#[test]
fn the_password_of_a_server_is_hidden_in_its_urls_and_in_a_cut_quotation_but_not_as_a_name() {
    let plan = |password| {
        let server = format!("[[server]]\nname = 'db'\npreset = 'postgres'\npassword = '{password}'\n{SERVICE}");
        parse("controllers = 1", &server).unwrap()
    };
    let own = plan("hunter/ä two");
    let text = own.masker().hide(own.expand("{url:db} {jdbc:db} `hunter/ä...`", "")) + &own.document().masked();
    assert!(!text.contains("hunter"), "{text}");
    let usual = plan("postgres");
    assert_eq!(usual.masker().hide(usual.expand("{url:db}", "")), "postgresql://postgres:********@db:5432/postgres");
}

#[test]
fn a_callers_headers_cookies_and_parameters_are_hidden_unless_they_are_known_to_be_harmless() {
    let caller = "[[caller]]\nname = 'c'\nrate = '1/s'\nurl = 'http://app:81/?key=hunter%2F1&sig=hunter-2&sort=newest'\n\
        headers = { authorization = 'bearer hunter-3', Cookie = 'sid=hunter-4; n={n}', X-JWT = 'hunter-5', Accept = 'text/html' }\n\
        setup = [{ url = 'http://app:81' }, { url = 'http://app:81', headers = { X-Order = '{response:id}' } }]";
    let plan = parse("controllers = 1", &format!("{SERVICE}port = 81\n{caller}")).unwrap();
    let output = "hunter/1 hunter-2 hunter-3 hunter-4 hunter-5 newest text/html";
    assert_eq!(plan.masker().hide(output.into()), format!("{}newest text/html", "******** ".repeat(5)));
    assert!(plan.document().masked().contains("{response:id}"));
    assert!(!plan.document().masked().contains("hunter"));
}
