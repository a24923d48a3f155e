//! Lists the keys of `[[server]]`.

use crate::grammar::{Key, key};

#[rustfmt::skip] // one row per line
pub(crate) static KEYS: &[Key] = &[
    key("server", "name", "\"db\"", "The name of the node, which is also its host name."),
    key("server", "preset", "\"postgres\"", "The product: `postgres`, `mysql` (also MariaDB), `redis` (also Valkey) or `mongodb`. Odradek finds its installation, and knows its command line."),
    key("server", "command", "[\"nats-server\", \"-js\"]", "Instead of `preset`: any server and its arguments, as for a program."),
    key("server", "path", "\"/usr/lib/postgresql/15\"", "The executable of a preset, or the folder of its installation; default: the first in PATH, CONDA_PREFIX or Debian's folders."),
    key("server", "port", "5432", "The TCP port; default: the preset's."),
    key("server", "aliases", "[\"postgres\"]", "Further host names of the server, each as HOST or HOST:PORT."),
    key("server", "ready", "'Server is ready'", "The sign that the server responds: a port on which it listens, or a regular expression for a line of its output. Default: the preset's sign, or else `port`."),
    key("server", "health", "[\"curl\", \"-f\", \"localhost:9000/health\"]", "Instead of `ready`: a command that succeeds on the server's node once the server responds."),
    key("server", "depends_on", "[\"etcd\"]", "The servers that must be ready before this one first starts."),
    key("server", "user", "\"shop\"", "The account that a preset creates, with all privileges; default: `postgres`, `root` for MySQL, and otherwise none."),
    key("server", "password", "\"secret\"", "The account's password; default: none is required."),
    key("server", "database", "\"shop\"", "The database that a preset creates; default: the user's name for PostgreSQL, `0` for Redis, and otherwise `test`."),
    key("server", "settings", "{ synchronous_commit = \"off\" }", "Settings of a preset, with the server's own names and values. The server reports those that it does not know."),
    key("server", "env", "{ TZ = \"Europe/Berlin\" }", "Environment variables, as for a program."),
    key("server", "dir", "\"../db\"", "The folder with the files of `command`, `init` and the queries, relative to the scenario's file; default: the scenario's folder."),
    key("server", "shared_folders", "[\"logs\"]", "The only folders in which the server, its `init` and its queries change your real files, absolute or relative to `dir`; default: none."),
    key("server", "volumes", "[\"/var/lib/nats\"]", "Paths at which the server does not see this machine's files, as for a program."),
    key("server", "init", "[\"schema.sql\"]", "Prepares the data before the run: a list of files in the preset's language, or `{ command = [...], env = { ... } }` for a program that connects to the server. The result is cached."),
    key("server", "queries", "{ stored = \"select id from orders\" }", "Queries that run at the end. Each row is a fact with the query's name, whose fields are the columns. A query is a statement in the preset's language, `{ database = \"NAME\", query = \"...\" }` for one in another database, or a command whose lines are the rows."),
    key("server", "checks", "{ negative = \"select * from accounts where balance < 0\" }", "Queries that run at the end, and must return no row. A row is the violation `query/NAME`."),
    key("server", "facts", "{ deadlock = 'Process (\\d+) waits' }", "A regular expression for each kind of fact in the server's output, as for a program."),
    key("server", "restart", "\"5s\"", "The delay before a server that exited is started again; default: 2s."),
    key("server", "grace", "\"30s\"", "The time between the request to shut down and SIGKILL; default: 10s."),
    key("server", "hashes", "{ \"schema.sql\" = \"9f86d081884c7d65\" }", "In the plan of a run: the hash of each file of `dir` that the server or its `init` read."),
];
