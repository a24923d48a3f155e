//! Reading and writing `[[server]]`.

use odradek_scenario::Scenario;
use plan::Plan;

use crate::support::{assert_round_trips, summarize};

fn read(text: &str) -> Result<Plan, String> {
    let text = format!("schema = 1\nname = \"t\"\nintent = \"A test.\"\n{text}");
    Scenario::parse("t", &text, &Default::default())
        .and_then(|scenario| scenario.resolve(1, None))
        .map_err(|error| error.to_string())
}

const SERVERS: &str = r#"
[[server]]
name = "db"
preset = "postgres"
user = "shop"
password = "p@ss/word"
aliases = ["postgres:5433"]
settings = { fsync = false, auto_explain.log_min_duration = 5 }
init = { command = ["migrate", "{jdbc:db}"], env = { A = "{url:nats}" } }
queries = { stored = "select 'é' -- #\n", billed = { database = "billing", query = "select 1" } }
checks = { negative = ["check", "{host:db}"] }
[[server]]
name = "nats"
command = ["nats-server"]
port = 4222
ready = 8222
[[fault]]
at = "1s"
kind = "crash"
node = "any(servers)"
[expect]
allow = ["query/negative"]
"#;

#[test]
fn servers_are_read_back_from_a_plan_with_any_cluster_or_none() {
    for keys in ["", "controllers = 1", "system = 'rabbitmq'", "system = 'activemq'"] {
        let cluster = format!("[cluster]\n{keys}\nbrokers = 1");
        let plan = read(&format!("{}{SERVERS}", if keys.is_empty() { "" } else { &cluster })).unwrap();
        assert_round_trips(&plan);
        assert_eq!(plan.group("servers").unwrap(), ["db", "nats"]);
        assert_eq!(plan.expand("{url:db}", ""), "postgresql://shop:p%40ss%2Fword@db:5432/shop");
        assert_eq!(plan.expand("{jdbc:db}", ""), "jdbc:postgresql://db:5432/shop?user=shop&password=p%40ss%2Fword");
    }
}

#[test]
fn a_key_that_cannot_apply_is_an_error() {
    for (keys, message) in [
        ("", "needs `preset` or `command`"),
        ("preset = 'mariadb'", "write \"mysql\""),
        ("preset = 'redis'\ncommand = ['x']", "exclude each other"),
        ("preset = 'redis'\ndatabase = 'shop'", "is a number"),
        ("preset = 'redis'\nqueries.a = { database = 'shop', query = 'GET a' }", "is a number"),
        ("preset = 'mysql'\nqueries.a = { database = '', query = 'select 1' }", "`database` is empty"),
        ("preset = 'mysql'\nchecks.a = { database = 'b', sql = 'select 1' }", "`query` is missing"),
        ("preset = 'mysql'\nready = '('", "regular expression is invalid"),
        ("preset = 'mysql'\n[expect]\nviolation = ['query']", "no server has `checks`"),
        ("command = ['x']", "`port` is missing"),
        ("preset = 'redis'\nsettings.dir = '/var/lib/redis'", "names a data folder"),
        ("preset = 'postgres'\nsettings.Data-Directory = 'a'", "names a data folder"),
        ("preset = 'mysql'\nsettings.innodb_undo_directory = '/undo'", "names a data folder"),
        ("preset = 'redis'\nshared_folders = ['~/logs']", "begin with `~`"),
        ("preset = 'redis'\nvolumes = ['a:/b:ro']", "cannot be the target"),
        ("preset = 'redis'\nvolumes = ['/b', 'a:/b']", "two volumes"),
        ("command = ['x']\nport = 1\nuser = 'a'", "`user` requires `preset`"),
        ("command = ['x']\nport = 1\ninit = ['a.sql']", "cannot run files"),
        ("command = ['x']\nport = 1\nqueries.a = 'select 1'", "no query language"),
    ] {
        let error = read(&format!("[[server]]\nname = 'db'\n{keys}")).unwrap_err();
        assert!(error.contains(message), "{keys}: {error}");
    }
}

#[test]
fn a_setting_that_redirects_the_log_of_postgresql_gets_a_warning() {
    let warnings = |setting: &str| {
        summarize(&odradek_scenario::warnings(
            &read(&format!("[[server]]\nname = 'db'\npreset = 'postgres'\nsettings.{setting} = 'on'")).unwrap(),
        ))
    };
    let is_warned = |setting: &str| warnings(setting).iter().any(|warning| warning.contains("is not applied"));
    assert!(is_warned("logging_collector") && is_warned("Log_Destination"));
    assert!(!is_warned("log_connections"));
}

#[test]
fn a_stored_plan_whose_preset_names_a_data_folder_opens_with_private_files() {
    let text = "schema = 1\nname = 's'\nintent = 'i'\nseed = 1\nserver = [{ name = 'db', preset = 'redis', settings.dir = '/a' }]";
    let plan = odradek_scenario::parse_plan("plan.toml", text).unwrap();
    assert_eq!(plan.servers[0].program.shared_folders, [""; 0]);
}
