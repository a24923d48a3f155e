//! Runs MongoDB. Its packages have no shell, so this module sends commands itself, as OP_MSG.

use std::time::Duration;

use formats::bson;
use formats::bson::Value;
use plan::{Problem, Server, StoredTable};

use super::{Client, DATA, Installation, Preset, Product, Step, data_path, port_option, settings, words};

pub static PRODUCT: Product =
    Product { title: "MongoDB", executables: &["mongod"], versions: None, debian: None, conda: Some("mongodb") };

const DEFAULTS: [(&str, &str); 4] = [
    ("bind_ip", "0.0.0.0"),
    ("nounixsocket", "true"),
    ("wiredTigerCacheSizeGB", "0.25"),
    ("setParameter.diagnosticDataCollectionEnabled", "false"),
];
/// The file in the data folder with the settings that depend on the version.
const CONFIG: &str = "odradek.conf";
/// In version 8, the thread that writes the oplog polls without a pause during an election, which would stop simulated time.
const CONFIG_OF_8: &str = "setParameter:\n  featureFlagReduceMajorityWriteLatency: false\n";
const ADMIN: &str = "admin";
const OP_MSG: i32 = 2013;
/// The size of a message before its document: four numbers of the header, the flags and the kind of section.
const HEADER_BYTES: usize = 21;
/// The interval at which a replica set is asked whether it has a primary.
const ELECTION_INTERVAL: Duration = Duration::from_millis(100);
const COMMAND_HELP: &str = r#"write a database command in JSON, such as {"find": "orders"}"#;

pub struct MongoDb {
    pub server: Server,
    pub installation: Installation,
}

struct Session(host::Connection);

impl Session {
    /// Sends a command, and returns the reply unless it reports an error.
    async fn send(&mut self, client: &dyn Client, database: &str, command: Value) -> Result<Value, Problem> {
        let document = bson::encode(&command.with("$db", database.into()))?;
        let length = i32::try_from(HEADER_BYTES + document.len()).map_err(|_| "the command is too large")?;
        let header = [length, 0, 0, OP_MSG, 0].map(i32::to_le_bytes);
        let message = [header.as_flattened(), &[0], &document].concat();
        let broken = |reason| format!("the connection ended: {reason:?}");
        self.0.sender.send(client.cause(), message.into()).await.map_err(broken)?;
        let mut reply = Vec::new();
        while reply.first_chunk().is_none_or(|length| reply.len() < u32::from_le_bytes(*length) as usize) {
            reply.extend(self.0.receiver.next().await.map_err(broken)?.bytes);
        }
        let reply = bson::decode(reply.get(HEADER_BYTES..).unwrap_or_default()).ok_or("the reply is malformed")?;
        let write_error = reply.get("writeErrors").elements().first().unwrap_or(reply.get("writeConcernError"));
        match [&reply, write_error].map(|it| it.get("errmsg")) {
            [Value::Text(message), _] | [_, Value::Text(message)] => Err(format!("\"{message}\"").into()),
            _ => Ok(reply),
        }
    }

    async fn wait_for_primary(&mut self, client: &dyn Client) -> Result<(), Problem> {
        let hello = || Value::of("isMaster", Value::Integer(1));
        while *self.send(client, ADMIN, hello()).await?.get("ismaster") != Value::Boolean(true) {
            client.sleep(ELECTION_INTERVAL).await;
        }
        Ok(())
    }
}

impl MongoDb {
    fn options(&self, defaults: &[(&str, &str)]) -> Vec<String> {
        let mut command = Vec::new();
        for (name, value) in settings(defaults, &self.server) {
            match (name.strip_prefix("setParameter."), value) {
                (Some(parameter), _) => command.push(format!("--setParameter={parameter}={value}")),
                (None, "true") => command.push(format!("--{name}")),
                (None, "false") if DEFAULTS.contains(&(name, "true")) => {}
                (None, _) => command.push(format!("--{name}={value}")),
            }
        }
        command
    }
}

impl Preset for MongoDb {
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            client.create_folder(DATA)?;
            let version = client.run(words(&[&self.installation.executable(), "--version"]), &[]).await?;
            client
                .write(&format!("{DATA}/{CONFIG}"), if version.contains("version v8.") { CONFIG_OF_8 } else { "{}\n" })
        })
    }

    fn command(&self) -> Vec<String> {
        let port = self.server.port.to_string();
        let mut command = words(&[&self.installation.executable(), "--port", &port, "--dbpath", &data_path()]);
        command.push(format!("--config={}/{CONFIG}", data_path()));
        [command, self.options(&DEFAULTS)].concat()
    }

    fn container_arguments(&self) -> Vec<String> {
        port_option(&self.server).into_iter().chain(self.options(&[])).collect()
    }

    fn ready(&self) -> &'static str {
        "[Ww]aiting for connections"
    }

    fn configure<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            let Server { name, port, user, password, database, settings, .. } = &self.server;
            let mut session = Session(client.connect().await?);
            if let Some(set) = settings.get("replSet") {
                let member = Value::of("_id", Value::Integer(0)).with("host", format!("{name}:{port}").as_str().into());
                let config = Value::of("_id", set.as_str().into()).with("members", Value::Array(vec![member]));
                session.send(client, ADMIN, Value::of("replSetInitiate", config)).await?;
                session.wait_for_primary(client).await?;
            }
            // A client looks for its account in the database of its URL, or with `authSource` in `admin`.
            let databases = [ADMIN].into_iter().chain(Some(database.as_str()).filter(|it| *it != ADMIN));
            for database in databases.filter(|_| !user.is_empty()) {
                let roles = Value::Array(vec![Value::of("role", "root".into()).with("db", ADMIN.into())]);
                let account = Value::of("createUser", user.as_str().into()).with("pwd", password.as_str().into());
                session.send(client, database, account.with("roles", roles)).await?;
            }
            Ok(())
        })
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, _: &'a str, text: &'a str) -> Step<'a, ()> {
        Box::pin(async move {
            let mut session = Session(client.connect().await?);
            for command in serde_json::Deserializer::from_str(text).into_iter() {
                session.send(client, &self.server.database, check_command(command)?).await?;
            }
            Ok(())
        })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(async move {
            let (mut session, mut tables) = (Session(client.connect().await?), Vec::new());
            session.wait_for_primary(client).await?;
            let databases = session.send(client, ADMIN, Value::of("listDatabases", Value::Integer(1))).await?;
            for database in names(databases.get("databases")).filter(|it| ![ADMIN, "config", "local"].contains(it)) {
                let reply = session.send(client, database, Value::of("listCollections", Value::Integer(1))).await?;
                for identifier in
                    names(reply.get("cursor").get("firstBatch")).map(|it| serde_json::Value::from(it).to_string())
                {
                    let query = format!(r#"{{"find": {identifier}}}"#);
                    tables.push(StoredTable { database: database.to_owned(), identifier, query, expires: false });
                }
            }
            Ok(tables)
        })
    }

    fn check<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            let rows = self.query(client, database, text).await?;
            let command = check_command(serde_json::from_str(text))?;
            let ((Value::Text(collection), _) | (_, Value::Text(collection))) =
                (command.get("find"), command.get("aggregate"))
            else {
                return Ok(rows);
            };
            let list = Value::of("listCollections", Value::Integer(1))
                .with("filter", Value::of("name", collection.as_str().into()));
            let reply = Session(client.connect().await?).send(client, database, list).await?;
            if reply.get("cursor").get("firstBatch").elements().is_empty() {
                return Err(format!(
                    "there is no collection `{collection}`; correct the name, or create the collection in `init`"
                )
                .into());
            }
            Ok(rows)
        })
    }

    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            let (mut command, mut rows) = (check_command(serde_json::from_str(text))?, Vec::new());
            if *command.get("aggregate") != Value::Null && *command.get("cursor") == Value::Null {
                command = command.with("cursor", Value::Document(Default::default()));
            }
            let mut session = Session(client.connect().await?);
            session.wait_for_primary(client).await?;
            loop {
                let reply = session.send(client, database, command).await?;
                let cursor = reply.get("cursor");
                let (Value::Integer(id), Value::Text(namespace)) = (cursor.get("id"), cursor.get("ns")) else {
                    return Err("the command returns no cursor; write one with `find` or `aggregate`".into());
                };
                let documents = ["firstBatch", "nextBatch"].into_iter().flat_map(|batch| cursor.get(batch).elements());
                rows.extend(documents.map(|it| serde_json::to_string(it).expect("a document can be written as JSON")));
                if *id == 0 {
                    return Ok(rows);
                }
                let collection = namespace.split_once('.').map_or("", |(_, collection)| collection);
                let id = Value::of("$numberLong", id.to_string().as_str().into());
                command = Value::of("getMore", id).with("collection", collection.into());
            }
        })
    }
}

/// The field `name` of each document in an array.
fn names(array: &Value) -> impl Iterator<Item = &str> {
    array
        .elements()
        .iter()
        .filter_map(|it| if let Value::Text(name) = it.get("name") { Some(name.as_str()) } else { None })
}

fn check_command(parsed: serde_json::Result<Value>) -> Result<Value, Problem> {
    match parsed {
        Ok(command @ Value::Document(_)) => Ok(command),
        Ok(_) => Err(format!("a command must be an object; {COMMAND_HELP}").into()),
        Err(error) => Err(format!("{error}; {COMMAND_HELP}").into()),
    }
}
