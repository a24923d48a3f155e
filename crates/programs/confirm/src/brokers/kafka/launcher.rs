//! Writes the configuration files of Kafka's and ZooKeeper's processes, and builds their Java command lines.

use std::path::{Path, PathBuf};
use std::process::Command;

use original::kafka::launch::{CLUSTER_ID, LOG4J, LOG4J2};
use plan::Plan;
use sorted::Map;

use super::properties::{Role, properties};
use super::release::Kafka;
use crate::error::ConfirmError;
use crate::machines::disk::Disk;
use crate::machines::{Launch, java, write_new};

/// Builds the commands that run Apache Kafka on each machine.
pub struct Launcher {
    kafka: Kafka,
    /// The parent of the machines' folders.
    data: PathBuf,
    roles: Map<String, Role>,
}

impl Launcher {
    /// Creates a folder with an empty disk and a configuration for each machine of the plan. `hosts` is the JVMs' hosts file.
    ///
    /// # Errors
    /// If a file cannot be written or exists already.
    pub fn new(kafka: Kafka, plan: &Plan, data: &Path, hosts: &str) -> Result<Launcher, ConfirmError> {
        let mut roles = Map::new();
        for (name, content) in [("hosts", hosts), ("log4j.properties", LOG4J), ("log4j2.xml", LOG4J2)] {
            write_new(&data.join(name), content)?;
        }
        for role in Role::all(plan) {
            let (name, folder) = (role.name(), data.join(role.name()));
            // Fails if the folder exists: a power loss changes every file in it.
            std::fs::create_dir(&folder)?;
            Disk::new(folder.clone()).create()?;
            write_new(&folder.join("properties"), &properties(plan, &kafka, role, &folder))?;
            if let Role::ZooKeeper(id) = role {
                write_new(&folder.join("data/myid"), &id.to_string())?;
            }
            roles.insert(name, role);
        }
        Ok(Launcher { kafka, data: data.to_owned(), roles })
    }

    /// The command that runs `kafka-storage format`. A KRaft node needs directories that were formatted for its cluster.
    pub fn format_command(&self, name: &str, options: &[String]) -> Command {
        let mut java = self.java(name, "kafka.tools.StorageTool", "128m");
        java.args(["format", "-t", CLUSTER_ID]).args(options).arg("-c").arg(self.properties_file(name));
        java
    }

    fn properties_file(&self, name: &str) -> PathBuf {
        self.data.join(name).join("properties")
    }

    fn java(&self, name: &str, class: &str, memory: &str) -> Command {
        let mut java = java::command(name, memory);
        let file = |name: &str| self.data.join(name).display().to_string();
        // Compression libraries unpack native code into the temporary directory, and a killed JVM does not remove it.
        java.arg(format!("-Djava.io.tmpdir={}", file(name)));
        java.arg(format!("-Djdk.net.hosts.file={}", file("hosts")));
        java.arg(format!("-Dlog4j.configuration=file:{}", file("log4j.properties")));
        java.arg(format!("-Dlog4j2.configurationFile={}", file("log4j2.xml")));
        java.args(["-Dzookeeper.admin.enableServer=false", "-cp", &self.kafka.classpath(), class]);
        java
    }
}

impl Launch for Launcher {
    fn ports(&self) -> Vec<(String, u16)> {
        self.roles.iter().map(|(name, role)| (name.clone(), role.port())).collect()
    }

    fn server_command(&self, name: &str) -> Command {
        let (class, memory) = match self.roles[name] {
            Role::ZooKeeper(_) => ("org.apache.zookeeper.server.quorum.QuorumPeerMain", "128m"),
            Role::Controller(_) | Role::Broker(_) => ("kafka.Kafka", "384m"),
        };
        let mut java = self.java(name, class, memory);
        java.arg(self.properties_file(name));
        java
    }
}
