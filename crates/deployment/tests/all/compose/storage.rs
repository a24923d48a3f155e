//! Whether a volume covers a broker's data.

use odradek_deployment::kafka::Storage;

use super::*;

#[test]
fn the_innermost_mount_of_the_log_directory_decides_the_storage() {
    let mounts = [
        ("volumes: ['data:/logs']", Storage::Persistent),
        ("volumes: ['${PWD}/data:/logs/a/:rw']", Storage::Persistent),
        ("volumes: [{ type: bind, source: ./data, target: /logs }]", Storage::Persistent),
        ("volumes: ['data:/log']", Storage::Container),
        ("volumes: ['data:/logs']\n    tmpfs: /logs/a:size=1g", Storage::Memory),
        ("volumes: ['data:/logs']\nvolumes:\n  data: { driver_opts: { type: tmpfs } }", Storage::Memory),
    ];
    for (mount, expected) in mounts {
        let deployment = compose(&apache(&format!("      KAFKA_LOG_DIRS: /logs/a\n    {mount}")), &[]);
        let storage = &first(&deployment).storage;
        assert_eq!((storage.value, storage.site.is_none()), (expected, expected == Storage::Persistent), "{mount}");
    }
}

#[test]
fn a_volume_beside_the_log_directory_is_ineffective_and_the_edit_moves_the_logs() {
    let deployment =
        compose(&apache("      KAFKA_LOG_DIRS: /tmp/logs\n    volumes: ['data:/var/lib/kafka/data']"), &[]);
    let storage = &first(&deployment).storage;
    let site = storage.site.as_ref().unwrap();
    assert_eq!((storage.value, lines(&deployment.ineffective)), (Storage::Container, vec![7]));
    assert_eq!((site.location.line, site.template.as_str()), (6, "KAFKA_LOG_DIRS: /var/lib/kafka/data"));
}

#[test]
fn an_anonymous_volume_of_the_image_hides_a_volume_above_it() {
    let deployment = compose(&single("confluentinc/cp-kafka:7.7.0", "    volumes: ['data:/var/lib/kafka']"), &[]);
    assert_eq!(first(&deployment).storage.value, Storage::AnonymousVolume);
    assert_eq!(lines(&deployment.ineffective), [6]);
}
