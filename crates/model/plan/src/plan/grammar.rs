//! Lists the tables that a scenario has with every kind of broker. Each system adds its own in its `keys.rs`.

use super::root;
use crate::fault::{self, step};
use crate::keys::Table;
use crate::tables::{
    caller, chaos, container, disk, expect, flow, network, note, original, phases, program, reference, reseed, secret,
    security, server, service, stub, variant,
};
use crate::{Key, System, TableForm};

/// The tables that follow those of a system, in the usual order of a scenario file.
pub(crate) const COMMON: &[Table] = &[
    ORIGINAL,
    USER,
    SECRET,
    SERVICE,
    PROGRAM,
    CONTAINER,
    STUB,
    STUB_ROUTES,
    SERVER,
    CALLER,
    NETWORK,
    DISK,
    PHASES,
    PHASES_SETTLE,
    FAULT,
    FAULT_STEP,
    NOTE,
    EXPECT,
    EXPECT_EVENTUALLY,
    EXPECT_FLOWS,
    EXPECT_REFERENCE,
    VARIANT,
    CONTROL,
    CHAOS,
    RESEED,
];

pub(crate) const ROOT: Table = Table {
    path: "",
    header: "the scenario",
    meaning: "The top-level keys.",
    groups: &[root::DECLARATIONS],
    ..Table::EMPTY
};

const ORIGINAL: Table = Table {
    path: "original",
    header: "[original]",
    meaning: "The original broker, which runs unmodified in place of the built-in one.",
    groups: &[original::keys::DECLARATIONS],
    ..Table::EMPTY
};

const USER: Table = Table {
    path: "user",
    header: "[[user]]",
    meaning: "An account on the brokers. With any user, programs must log in.",
    groups: &[security::user::DECLARATIONS],
    ..Table::EMPTY
};

const SECRET: Table = Table {
    path: "secret",
    header: "[[secret]]",
    meaning: "A value that is kept outside the scenario, and out of every file that Odradek writes.",
    groups: &[secret::keys::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const SERVICE: Table = Table {
    path: "service",
    header: "[[service]]",
    meaning: "Your own program, which declares no topics or queues. It may listen on a port, and need not use a broker. It has the keys of a service with `command`.",
    groups: &[service::keys::DECLARATIONS],
    includes: &[&PROGRAM, &CONTAINER],
    rewordings: &[&[
        service::keys::NAME.reworded(r#""api""#, "The service's name, which is the host name that its nodes share. Its nodes are NAME-0, NAME-1 and so on."),
        service::keys::COUNT.reworded("2", "The number of nodes, which take the connections to the service's name in turn; default: 1."),
    ]],
};

#[rustfmt::skip] // one row per line
pub(crate) const PROGRAM: Table = Table {
    path: "program",
    header: "a service with `command`",
    meaning: "Your own program, which runs unmodified in place of a built-in service. The service's groups, topics and queues describe what the program does, and configure nothing. Its other keys are errors.",
    groups: &[program::process::DECLARATIONS, program::keys::DECLARATIONS],
    ..Table::EMPTY
};

pub(crate) const CONTAINER: Table = Table {
    path: "container",
    header: "a program or server with `image`",
    meaning: "A container, which sees the files of its image in place of this machine's. No container engine runs.",
    groups: &[container::keys::DECLARATIONS],
    ..Table::EMPTY
};

const STUB: Table = Table {
    path: "stub",
    header: "[[stub]]",
    meaning: "An HTTP or mail server that programs can call. A stub is a node, so faults can name it.",
    groups: &[stub::keys::DECLARATIONS],
    ..Table::EMPTY
};

const STUB_ROUTES: Table = Table {
    path: "stub.routes",
    header: "routes = [{ ... }]",
    meaning: "A response of a stub. The first route that matches a request applies.",
    groups: &[stub::route::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const SERVER: Table = Table {
    path: "server",
    header: "[[server]]",
    meaning: "A real server, such as a database, which runs unmodified on a node of its own. It starts before the cluster and the services. Faults can name it, or all as `servers`.",
    groups: &[server::keys::DECLARATIONS, program::process::DECLARATIONS],
    includes: &[&CONTAINER],
    rewordings: &[&[
        program::process::COMMAND.reworded(r#"["nats-server", "-js"]"#, "Instead of `preset`: any server and its arguments, as for a program."),
        program::process::ENV.reworded(r#"{ TZ = "Europe/Berlin" }"#, "Environment variables, as for a program."),
        program::process::DIR.reworded(r#""../db""#, "The folder with the files of `command`, `init` and the queries, relative to the scenario's file; default: the scenario's folder."),
        program::process::SHARED_FOLDERS.reworded(r#"["logs"]"#, "The only folders in which the server, its `init` and its queries change your real files, absolute or relative to `dir`; default: none."),
        program::process::VOLUMES.reworded(r#"["/var/lib/nats"]"#, "Paths at which the server does not see this machine's files, as for a program."),
        program::process::FACTS.reworded(r"{ deadlock = 'Process (\d+) waits' }", "A regular expression for each kind of fact in the server's output, as for a program."),
        program::process::RESTART.reworded(r#""5s""#, "The delay before a server that exited is started again; default: 2s."),
        program::process::GRACE.reworded(r#""30s""#, "The time between the request to shut down and SIGKILL; default: 10s."),
        program::process::PORT.reworded("5432", "The TCP port; default: the preset's."),
        program::process::ALIASES.reworded(r#"["postgres"]"#, "Further host names of the server, each as HOST or HOST:PORT."),
        program::process::DEPENDS_ON.reworded(r#"["etcd"]"#, "The servers that must be ready before this one first starts."),
        program::process::HEALTH.reworded(r#"["curl", "-f", "localhost:9000/health"]"#, "Instead of `ready`: a command that succeeds on the server's node once the server responds."),
        program::process::HASHES.reworded(r#"{ "schema.sql" = "9f86d081884c7d65" }"#, "In the plan of a run: the hash of each file of `dir` that the server or its `init` read."),
    ]],
};

#[rustfmt::skip] // one row per line
const CALLER: Table = Table {
    path: "caller",
    header: "[[caller]]",
    meaning: "A built-in client that sends HTTP requests to a service, from the time at which that first listens until the producers stop. Each accepted request is a fact.",
    groups: &[caller::keys::DECLARATIONS],
    ..Table::EMPTY
};

const NETWORK: Table = Table {
    path: "network",
    header: "[network]",
    meaning: "The properties of all links, unless a fault overrides them.",
    groups: &[network::keys::DECLARATIONS],
    ..Table::EMPTY
};

const DISK: Table = Table {
    path: "disk",
    header: "[disk]",
    meaning: "The properties of all disks, unless a fault overrides them.",
    groups: &[disk::keys::DECLARATIONS],
    ..Table::EMPTY
};

const PHASES: Table = Table {
    path: "phases",
    header: "[phases]",
    meaning: "The duration of each phase of a run.",
    groups: &[phases::keys::DECLARATIONS],
    ..Table::EMPTY
};

const PHASES_SETTLE: Table = Table {
    path: "phases.settle",
    header: "settle = { ... }",
    meaning: "A settle phase that heals only some of the nodes.",
    groups: &[phases::settle::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const FAULT: Table = Table {
    path: "fault",
    header: "[[fault]]",
    meaning: "A failure or an operator's action. `odradek explain faults` lists the kinds; each has its own parameters.",
    groups: &[fault::trigger::DECLARATIONS, fault::keys::DECLARATIONS],
    ..Table::EMPTY
};

const FAULT_STEP: Table = Table {
    path: "fault.step",
    header: "step = { ... }",
    meaning: "The step of a program at which a fault fires.",
    groups: &[step::keys::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const NOTE: Table = Table {
    path: "note",
    header: "[[note]]",
    meaning: "An explanation, shown in the story, the report and the visualizer.",
    groups: &[fault::trigger::DECLARATIONS, note::keys::DECLARATIONS],
    rewordings: &[&[
        fault::trigger::AT.reworded(r#""5s""#, "The time at which the note is shown, from the start of chaos."),
        fault::trigger::WHEN.reworded(r#""isr(orders/0) == 1""#, "Instead of `at`: shown when this condition becomes true."),
    ]],
    ..Table::EMPTY
};

const EXPECT: Table = Table {
    path: "expect",
    header: "[expect]",
    meaning: "The expectations by which a run passes or fails.",
    groups: &[expect::keys::DECLARATIONS],
    ..Table::EMPTY
};

const EXPECT_EVENTUALLY: Table = Table {
    path: "expect.eventually",
    header: "eventually = [{ ... }]",
    meaning: "A condition that must become true after healing.",
    groups: &[expect::eventually::DECLARATIONS],
    ..Table::EMPTY
};

const EXPECT_FLOWS: Table = Table {
    path: "expect.flows",
    header: "flows = [{ ... }]",
    meaning: "A comparison of inputs and outputs at the end of the run, which judges the services between them.",
    groups: &[flow::keys::DECLARATIONS],
    ..Table::EMPTY
};

const EXPECT_REFERENCE: Table = Table {
    path: "expect.reference",
    header: "reference = { ... }",
    meaning: "A comparison of each input's rows, messages and requests with those in a run without faults.",
    groups: &[reference::keys::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const VARIANT: Table = Table {
    path: "variant",
    header: "[[variant]]",
    meaning: "The same scenario with different settings, or on another system. A variant can also hold any other table, which is merged into the file's. `odradek run` runs all variants and compares them in one table.",
    groups: &[variant::keys::DECLARATIONS, variant::changes::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const CONTROL: Table = Table {
    path: "control",
    header: "[control]",
    meaning: "The control run, which must have no violations. `--without-flaws` applies this table, and drops `cluster.flaws` and `expect.violation`.",
    groups: &[variant::changes::DECLARATIONS],
    rewordings: &[&[
        variant::changes::SET.with_example(r#"{ "topic.orders.config.flush.messages" = 1 }"#),
    ]],
    ..Table::EMPTY
};

const CHAOS: Table = Table {
    path: "chaos",
    header: "[chaos]",
    meaning: "Faults and settings that each seed draws, for `odradek sweep`.",
    groups: &[chaos::keys::DECLARATIONS],
    ..Table::EMPTY
};

const RESEED: Table = Table {
    path: "reseed",
    header: "[[reseed]]",
    meaning: "From a point in time, all random numbers are drawn from another seed.",
    groups: &[reseed::keys::DECLARATIONS],
    ..Table::EMPTY
};

impl System {
    /// The tables of a scenario of this system.
    pub fn tables(self) -> impl Iterator<Item = &'static TableForm> {
        self.catalogue().grammar.forms.iter()
    }

    /// The keys of all tables of a scenario of this system.
    pub fn keys(self) -> impl Iterator<Item = &'static Key> {
        self.catalogue().grammar.keys.iter()
    }

    /// The keys of one table, by its path.
    pub fn keys_of(self, table: &str) -> impl Iterator<Item = &'static Key> {
        self.keys().filter(move |key| key.table == table)
    }

    /// Whether a scenario of this system has the table with this path.
    pub fn has_table(self, path: &str) -> bool {
        find_table(self, path).is_some()
    }
}

/// The table with this path in a scenario of this system.
pub fn find_table(system: System, path: &str) -> Option<&'static Table> {
    system.catalogue().grammar.table(path)
}
