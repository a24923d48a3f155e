//! Tests versions that come from the tags of unknown images, and from build files.

use odradek_deployment::{Options, Origin};

use crate::support::{kafka, rabbitmq, read, try_read};

const OLD_KEYS: (&str, &str) = (
    "shop/src/main/resources/application.properties",
    "spring.rabbitmq.listener.acknowledge-mode=none\nspring.rabbitmq.publisher-confirms=true\n",
);

#[test]
fn the_tag_of_an_unknown_image_is_assumed_if_it_can_be_a_version() {
    let compose =
        |name: &str, image: &str| read(&[("compose.yml", &format!("services:\n  {name}:\n    image: {image}\n"))]);
    for (tag, expected) in [("3.6.6", "3.6.6"), ("v3.12-management", "3.12"), ("1.0.0", "4.2"), ("3.20", "4.2")] {
        let version = rabbitmq(&compose("rabbitmq", &format!("own/k8s-rabbitmq:{tag}"))).version.clone();
        assert!(version.value == expected && matches!(version.origin, Origin::Assumed(_)), "{tag}");
    }
    let environment = "\n    environment: {KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_LISTENERS: 'PLAINTEXT://:9092'}";
    for (image, expected) in [("own/bus:2.13-2.7.1", "2.7.1"), ("own/bus:3.6", "3.6"), ("debezium/kafka:2.5", "3.9")] {
        assert_eq!(kafka(&compose("kafka", &format!("{image}{environment}"))).version.value, expected);
    }
}

#[test]
fn the_keys_of_spring_boot_1_apply_if_a_build_file_gives_that_version() {
    let parent = "<artifactId>spring-boot-starter-parent</artifactId>\n<version>";
    for (path, text) in [
        ("shop/pom.xml", format!("<!-- {parent}3.0.0</version> -->{parent}1.4.0.RELEASE</version>")),
        ("pom.xml", format!("<boot>1.5.9.RELEASE</boot>{parent}${{boot}}</version>")),
        ("shop/build.gradle", "plugins { id 'org.springframework.boot' version '1.5.9.RELEASE' }".into()),
    ] {
        let deployment = try_read(&[OLD_KEYS], &[(path, &text)], &Options::default()).unwrap();
        let cluster = rabbitmq(&deployment);
        assert!(cluster.consumers[0].auto_ack.value && cluster.publishers[0].confirms.value, "{path}");
        assert_eq!((cluster.consumers[0].prefetch.value, deployment.ineffective.len()), (1, 0));
    }
}

#[test]
fn the_keys_of_spring_boot_1_have_no_effect_later_and_get_a_warning_without_a_version() {
    let build = ("shop/build.gradle.kts", "id(\"org.springframework.boot\") version \"3.2.0\"");
    let new = try_read(&[OLD_KEYS], &[build], &Options::default()).unwrap();
    assert!(new.ineffective[0].text.contains("no such key from 2.0"));
    let unknown = read(&[OLD_KEYS]);
    assert!(unknown.ineffective.is_empty() && !rabbitmq(&unknown).consumers[0].auto_ack.value);
    assert!(unknown.warnings[0].text.contains("only before Spring Boot 2.0, and the version is not known"));
}
