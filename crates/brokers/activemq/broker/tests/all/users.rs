//! Logins, with users and without.

use amqp_client::v10;
use trace::EventKind;

use crate::stomp::Stomp;
use crate::support::*;

fn with_user(test: impl AsyncFnOnce(&Cluster) + Send + 'static) {
    Setup { users: &[("shop", "secret")], ..Setup::default() }.run(test);
}

fn assert_refusals_name_users_and_no_password(cluster: &Cluster, users: &[&str]) {
    let events = cluster.events(|it| matches!(it, EventKind::RequestRefused { .. } | EventKind::AmqpError { .. }));
    assert_eq!(events.len(), users.len(), "{events:?}");
    for (text, user) in events.iter().map(|it| format!("{it:?}")).zip(users) {
        assert!(text.contains(&format!("User name [{user}]")) && !text.contains("secre"), "{text}");
    }
}

#[test]
fn amqp_admits_only_a_user_with_its_password() {
    with_user(async |cluster| {
        let log_in = |login: Option<(&str, &str)>| {
            let credentials = login.map(|(user, password)| (user.into(), password.into()));
            cluster.open(1, v10::Config { credentials, ..named("") })
        };
        for login in [None, Some(("shop", "secre")), Some(("other", "secret"))] {
            assert!(log_in(login).await.err().unwrap().to_string().contains("the login was refused"));
        }
        assert!(log_in(Some(("shop", "secret"))).await.is_ok());
        assert_refusals_name_users_and_no_password(cluster, &["null", "shop", "other"]);
    });
}

#[test]
fn stomp_admits_only_a_user_with_its_password_and_serves_nothing_before() {
    with_user(async |cluster| {
        for (headers, user) in [("", "null"), ("|login:shop", "shop"), ("|login:shop|passcode:secrets", "shop")] {
            let mut stomp = Stomp::open(cluster, 1).await;
            stomp.send(&format!("CONNECT{headers}")).await;
            let frames = stomp.call("SEND|destination:/queue/q").await;
            let text = format!("User name [{user}] or password is invalid.");
            assert_eq!((frames.len(), frames[0].header("message"), stomp.is_closed), (1, Some(&*text), true));
        }
        let mut stomp = Stomp::connect(cluster, 1, "|login:shop|passcode:secret").await;
        assert_eq!(stomp.call("SUBSCRIBE|id:1|destination:/queue/q").await, []);
        assert_refusals_name_users_and_no_password(cluster, &["null", "shop", "shop"]);
    });
}
