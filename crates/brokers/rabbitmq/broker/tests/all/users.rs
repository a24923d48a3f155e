//! Logins and permissions. The errors are those of RabbitMQ 4.2.5.

use std::time::Duration;

use amqp::v10::{self, Login, SASL_HEADER, Sasl};
use amqp::v091::{Frame, Method, PROTOCOL_HEADER, Payload};
use bytes::{Bytes, BytesMut};
use host::Address;
use odradek_rabbitmq_broker::{AMQP_PORT, amqp_framing};
use rabbitmq_client::{AMQPValue, ClientConfig, Connection, Error, request};
use trace::broker_name;

use crate::management::{assert_status, http_as, refusals};
use crate::support::*;

/// Sends a protocol header and a login, and returns the frames that arrive within a second.
async fn exchange(cluster: &Cluster, header: &'static [u8], login: Bytes) -> Vec<Bytes> {
    let address = Address::new(broker_name(1), AMQP_PORT);
    let mut connection = cluster.client.connect(address, amqp_framing(), ROOT).await.unwrap();
    for frame in [Bytes::from_static(header), login] {
        connection.sender.send(ROOT, frame).await.unwrap();
    }
    let mut frames = Vec::new();
    while let Ok(Ok(frame)) = cluster.client.timeout(Duration::from_secs(1), connection.receiver.next()).await {
        frames.push(frame.bytes);
    }
    frames
}

fn response(mechanism: &str, user: &str, password: &str) -> Vec<u8> {
    let field = |name: &str, value: &str| {
        [&[name.len() as u8], name.as_bytes(), b"S", &(value.len() as u32).to_be_bytes(), value.as_bytes()].concat()
    };
    match mechanism {
        "AMQPLAIN" => [field("LOGIN", user), field("PASSWORD", password)].concat(),
        _ => format!("\0{user}\0{password}").into_bytes(),
    }
}

/// Logs in over AMQP 0-9-1, and returns the text of the refusal if there is one.
async fn log_in_091(cluster: &Cluster, mechanism: &str, user: &str, password: &str) -> Result<(), String> {
    let capabilities = table([("authentication_failure_close", AMQPValue::Boolean(true))]);
    let method = Method::ConnectionStartOk {
        client_properties: table([("capabilities", AMQPValue::FieldTable(capabilities))]),
        mechanism: mechanism.into(),
        response: response(mechanism, user, password).into(),
        locale: "en_US".into(),
    };
    let frames =
        exchange(cluster, PROTOCOL_HEADER, Frame { channel: 0, payload: Payload::Method(method) }.encode()).await;
    match Frame::take(&mut BytesMut::from(&frames[frames.len() - 1][..]), u32::MAX).unwrap().unwrap().payload {
        Payload::Method(Method::ConnectionTune { .. }) => Ok(()),
        Payload::Method(Method::ConnectionClose { reply_code, reply_text, .. }) => {
            Err(format!("{reply_code} {reply_text}"))
        }
        _ => Err("no response".into()),
    }
}

/// Logs in over AMQP 1.0, and returns the code of the outcome.
async fn log_in_10(cluster: &Cluster, mechanism: &str, user: &str, password: &str) -> u8 {
    let init = Sasl::Init(Login { mechanism: mechanism.into(), response: response(mechanism, user, password) });
    let frames =
        exchange(cluster, SASL_HEADER, v10::Frame { channel: 0, payload: v10::Payload::Sasl(init) }.encode()).await;
    *frames[2].last().unwrap()
}

#[test]
fn each_mechanism_refuses_wrong_credentials_and_the_log_names_the_user_and_the_option() {
    on_one_node(async |cluster| {
        for mechanism in ["PLAIN", "AMQPLAIN"] {
            assert_eq!(log_in_091(cluster, mechanism, "guest", "guest").await, Ok(()));
            assert_eq!(log_in_10(cluster, mechanism, "guest", "guest").await, 0);
            for (user, password, problem) in
                [("guest", "hunter2", "wrong password for user"), ("app", "guest", "no user")]
            {
                let before = refusals(cluster).len();
                let expected = format!(
                    "403 ACCESS_REFUSED - Login was refused using authentication mechanism {mechanism}. \
                     For details see the broker logfile."
                );
                assert_eq!(log_in_091(cluster, mechanism, user, password).await, Err(expected));
                assert_eq!(log_in_10(cluster, mechanism, user, password).await, 1);
                let (lines, help) =
                    (&refusals(cluster)[before..], format!("{problem} '{user}'; declare users with `serve --user"));
                assert!(
                    lines.len() == 2 && lines.iter().all(|it| it.contains(&help) && !it.contains("hunter2")),
                    "{lines:?}"
                );
            }
        }
        assert_eq!(log_in_091(cluster, "EXTERNAL", "", "").await, Err("no response".into()));
        assert_eq!(log_in_10(cluster, "EXTERNAL", "", "").await, 1);
        assert_eq!(refusals(cluster).iter().filter(|line| line.contains("is not served; use PLAIN")).count(), 2);
    });
}

#[test]
fn an_anonymous_login_is_that_of_guest_with_its_usual_password() {
    on_one_node(async |cluster| {
        assert_eq!(log_in_091(cluster, "ANONYMOUS", "", "").await, Ok(()));
        assert_eq!(log_in_10(cluster, "ANONYMOUS", "", "").await, 0);
        assert_status(cluster, 1, 204, r#"PUT users/guest {"password": "other", "tags": ""}"#).await;
        assert!(log_in_091(cluster, "ANONYMOUS", "", "").await.unwrap_err().starts_with("403 "));
        assert_eq!(log_in_10(cluster, "ANONYMOUS", "", "").await, 1);
    });
}

#[test]
fn rabbitmqs_salted_hashes_accept_only_their_passwords() {
    let sha512 = "kI3GChuNuIYf8lRbCCxZjgjKwsY19ns6+uFO0zcXRBGA/XGJPYD8OWMy7EB8TaOmAzjP2azv84GbINYwX2cDWb4DHnc=";
    on_one_node(async move |cluster| {
        for (name, hash) in [("sha256", "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR"), ("sha512", sha512)] {
            let algorithm = format!("rabbit_password_hashing_{name}");
            let body = serde_json::json!({"password_hash": hash, "hashing_algorithm": algorithm, "tags": []});
            assert_status(cluster, 1, 201, &format!("PUT users/{name} {body}")).await;
            assert_eq!(log_in_091(cluster, "PLAIN", name, "test12").await, Ok(()));
            assert!(log_in_091(cluster, "PLAIN", name, "test13").await.is_err());
        }
        assert_status(cluster, 1, 201, r#"PUT users/locked {"password_hash": "", "tags": []}"#).await;
        assert!(log_in_091(cluster, "PLAIN", "locked", "").await.is_err());
    });
}

/// Adds the user `app`, who may use the names that begin with `app` in the virtual host `v`.
async fn add_restricted_user(cluster: &Cluster) {
    for line in [
        "PUT vhosts/v",
        r#"PUT queues/v/q {"durable": true}"#,
        r#"PUT users/app {"password": "secret", "tags": "management"}"#,
        r#"PUT permissions/v/app {"configure": "^app", "write": "^app", "read": "^app"}"#,
    ] {
        assert_status(cluster, 1, 201, line).await;
    }
    cluster.sleep(0.1).await;
}

async fn connect_as_app(cluster: &Cluster, node: i32, vhost: &str) -> Result<Connection, Error> {
    let config =
        ClientConfig { user: "app".into(), password: "secret".into(), virtual_host: vhost.into(), heartbeat: None };
    Connection::open(&cluster.client, Address::new(broker_name(node), AMQP_PORT), config, Duration::from_secs(1), ROOT)
        .await
}

#[test]
fn permissions_limit_each_method_of_amqp_091() {
    on_one_node(async |cluster| {
        add_restricted_user(cluster).await;
        let refused = connect_as_app(cluster, 1, "/").await.err().unwrap();
        assert_eq!(refused.reply().unwrap().text, "NOT_ALLOWED - access to vhost '/' refused for user 'app'");
        let connection = connect_as_app(cluster, 1, "v").await.unwrap();
        let open = async || connection.open_channel(ROOT).await.unwrap();
        call(&mut open().await, declare("app", "durable", classic())).await;
        let bind = |queue: &str| Method::QueueBind {
            ticket: 0,
            queue: queue.into(),
            exchange: "amq.topic".into(),
            routing_key: "".into(),
            nowait: false,
            arguments: classic(),
        };
        let exchange = Method::ExchangeDelete { ticket: 0, exchange: "x".into(), if_unused: false, nowait: false };
        let error = |access: &str| format!("403 ACCESS_REFUSED - {access} in vhost 'v' refused for user 'app'");
        for (method, access) in [
            (declare("q", "durable", classic()), "configure access to queue 'q'"),
            (declare("app2", "", table([("x-dead-letter-exchange", text("x"))])), "write access to exchange 'x'"),
            (delete("q", false, false), "configure access to queue 'q'"),
            (exchange, "configure access to exchange 'x'"),
            (Method::QueuePurge { ticket: 0, queue: "q".into(), nowait: false }, "read access to queue 'q'"),
            (request::get("q", true), "read access to queue 'q'"),
            (request::consume("q", true, classic()), "read access to queue 'q'"),
            (bind("q"), "write access to queue 'q'"),
            (bind("app"), "read access to exchange 'amq.topic'"),
        ] {
            assert_eq!(error_of(&mut open().await, method).await, error(access));
        }
        let mut channel = open().await;
        channel.publish(ROOT, "", "app", false, &message(1));
        assert_eq!(error_of(&mut channel, request::prefetch(1)).await, error("write access to exchange 'amq.default'"));
    });
}

#[test]
fn permissions_limit_the_links_of_amqp_10() {
    use amqp_client::{Config, Connection, Source, Target};
    on_one_node(async |cluster| {
        add_restricted_user(cluster).await;
        let open = async |vhost: &str| {
            let (credentials, hostname) = (Some(("app".into(), "secret".into())), Some(format!("vhost:{vhost}")));
            let (address, config) =
                (Address::new(broker_name(1), AMQP_PORT), Config { credentials, hostname, ..Config::default() });
            Connection::open(&cluster.client, address, config, Duration::from_secs(1), ROOT).await
        };
        let source = |address: &str| Source { address: Some(address.into()), ..Source::default() };
        assert!(open("v").await.unwrap().receiver("in", source("app"), ROOT).await.is_ok());
        let target = Target { address: Some("/queues/app".into()), ..Target::default() };
        for (error, expected) in [
            (Some(open("/").await.unwrap().closed().await), "access to vhost '/' refused"),
            (
                open("v").await.unwrap().receiver("in", source("/queues/q"), ROOT).await.err(),
                "read access to queue 'q'",
            ),
            (
                open("v").await.unwrap().receiver("in", source("new"), ROOT).await.err(),
                "configure access to queue 'new'",
            ),
            (
                open("v").await.unwrap().sender("out", target, ROOT).await.err(),
                "write access to exchange 'amq.default'",
            ),
        ] {
            let error = error.expect(expected);
            assert_eq!(error.condition().as_deref(), Some("amqp:unauthorized-access"), "{error}");
            assert!(error.to_string().contains(expected), "{error}");
        }
    });
}

#[test]
fn users_reach_all_nodes_survive_a_restart_and_lose_their_connections_with_their_records() {
    on_three_nodes(async |cluster| {
        add_restricted_user(cluster).await;
        cluster.kill(3);
        cluster.restart(3);
        cluster.connect(3).await;
        assert_eq!(http_as(cluster, 3, "app:secret", "GET users").await.1["reason"], "Not administrator user");
        for (deletion, reason) in [("users/app", "user 'app' is deleted"), ("vhosts/v", "vhost 'v' is deleted")] {
            let mut channel = connect_as_app(cluster, 3, "v").await.unwrap().open_channel(ROOT).await.unwrap();
            assert_status(cluster, 1, 204, &format!("DELETE {deletion}")).await;
            let closed = channel.next().await.expect_err("the node closes the connection");
            assert_eq!(closed.reply().unwrap().to_string(), format!("320 CONNECTION_FORCED - {reason}"));
            http_as(cluster, 1, "guest:guest", r#"PUT users/app {"password": "secret", "tags": ""}"#).await;
            assert!(connect_as_app(cluster, 1, "v").await.is_err(), "a new user has no permission of its predecessor");
            http_as(cluster, 1, "guest:guest", r#"PUT permissions/v/app {"configure": "", "write": "", "read": ""}"#)
                .await;
            cluster.sleep(0.1).await;
        }
    });
}
