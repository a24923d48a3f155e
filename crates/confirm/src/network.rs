//! A network namespace for each machine, with a bridge between them, and the rules that drop packets.

use std::cell::RefCell;
use std::net::Ipv4Addr;
use std::process::Command;

use sorted::{Map, Set};
use trace::{EventId, Name};

use crate::error::ConfirmError;

/// Runs a few commands of the shell.
fn shell(script: &str) -> Result<String, ConfirmError> {
    let output = Command::new("sh").args(["-ec", script]).output()?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(ConfirmError::Network(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}

/// The machines' network.
pub struct Network {
    addresses: Map<Name, Ipv4Addr>,
    /// In whose namespaces each fault has rules.
    cuts: RefCell<Map<EventId, Set<Name>>>,
    /// How many packets the faults have stopped that are over.
    healed: RefCell<Map<EventId, u64>>,
    /// The machines without power.
    disconnected: RefCell<Set<Name>>,
}

impl Network {
    /// A namespace for each of these machines, of at most 250.
    ///
    /// # Errors
    /// If the system refuses.
    pub fn new(machines: &[String]) -> Result<Network, ConfirmError> {
        let mut addresses = Map::new();
        let mut script =
            "ip link add odradek type bridge\nip addr add 10.77.0.254/24 dev odradek\nip link set odradek up\n"
                .to_owned();
        for (number, name) in (1_u8..=250).zip(machines) {
            let address = Ipv4Addr::new(10, 77, 0, number);
            addresses.insert(Name::new(name), address);
            script += &format!(
                "ip netns add {name}\n\
                 ip link add m{number} type veth peer name eth0 netns {name}\n\
                 ip link set m{number} master odradek up\n\
                 ip -n {name} addr add {address}/24 dev eth0\n\
                 ip -n {name} link set eth0 up\n\
                 ip -n {name} link set lo up\n\
                 ip netns exec {name} nft add table inet odradek\n"
            );
        }
        shell(&script)?;
        Ok(Network {
            addresses,
            cuts: RefCell::default(),
            healed: RefCell::default(),
            disconnected: RefCell::default(),
        })
    }

    /// Where a machine is.
    pub fn address(&self, machine: Name) -> Option<Ipv4Addr> {
        self.addresses.get(&machine).copied()
    }

    /// What `/etc/hosts` would say, for Java.
    pub fn hosts(&self) -> String {
        let machines = self.addresses.iter().map(|(name, address)| format!("{address} {name}\n"));
        let own = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        format!("127.0.0.1 localhost\n127.0.0.1 {}\n{}", own.trim(), machines.collect::<String>())
    }

    /// Nothing passes over these links; those of others than machines are not its business.
    pub fn cut(&self, fault: EventId, links: &[(Name, Name)]) {
        let mut hit = Set::new();
        let mut script = String::new();
        for (from, to) in links {
            let (Some(from), Some(_)) = (self.address(*from), self.address(*to)) else { continue };
            let nft = format!("ip netns exec {to} nft");
            if hit.insert(*to) {
                script += &format!(
                    "{nft} 'add chain inet odradek {} {{ type filter hook input priority 0; }}'\n",
                    chain(fault)
                );
            }
            script += &format!("{nft} add rule inet odradek {} ip saddr {from} counter drop\n", chain(fault));
        }
        if !hit.is_empty() {
            run(&script);
            self.cuts.borrow_mut().entry(fault).or_default().extend(hit);
        }
    }

    /// The fault is over.
    pub fn heal(&self, fault: EventId) {
        let hits = self.hits(fault);
        let Some(hit) = self.cuts.borrow_mut().remove(&fault) else { return };
        self.healed.borrow_mut().insert(fault, hits);
        let chain = chain(fault);
        let heal = |machine: &Name| {
            let nft = format!("ip netns exec {machine} nft");
            format!("{nft} flush chain inet odradek {chain}\n{nft} delete chain inet odradek {chain}\n")
        };
        run(&hit.iter().map(heal).collect::<String>());
    }

    /// Drops all packets from and to a machine, so that its peers get no FIN or RST when its process is killed.
    pub fn disconnect(&self, machine: Name) {
        if self.disconnected.borrow_mut().insert(machine) {
            let chain = |hook| {
                format!("add chain inet power drop_{hook} {{ type filter hook {hook} priority 0; policy drop; }}")
            };
            run(&format!(
                "ip netns exec {machine} nft 'add table inet power; {}; {}'",
                chain("input"),
                chain("output")
            ));
        }
    }

    /// Undoes [`Network::disconnect`].
    pub fn reconnect(&self, machine: Name) {
        if self.disconnected.borrow_mut().remove(&machine) {
            run(&format!("ip netns exec {machine} nft delete table inet power"));
        }
    }

    /// How many packets a fault has stopped.
    pub fn hits(&self, fault: EventId) -> u64 {
        let cuts = self.cuts.borrow();
        let Some(hit) = cuts.get(&fault) else { return self.healed.borrow().get(&fault).copied().unwrap_or(0) };
        let list = |machine: &Name| format!("ip netns exec {machine} nft list chain inet odradek {}\n", chain(fault));
        packets(&run(&hit.iter().map(list).collect::<String>()))
    }
}

fn chain(fault: EventId) -> String {
    format!("fault{}", fault.0)
}

/// Runs what worked when the network was made.
fn run(script: &str) -> String {
    shell(script).unwrap_or_else(|error| panic!("{error}"))
}

/// The sum of the counters that `nft list` prints.
fn packets(listed: &str) -> u64 {
    let counted = listed.split("counter packets ").skip(1);
    counted.filter_map(|rest| rest.split_whitespace().next()?.parse::<u64>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::packets;

    #[test]
    fn a_faults_counters_are_summed() {
        let listed = "chain fault7 {\n ip saddr 10.77.0.1 counter packets 12 bytes 720 drop\n ip saddr 10.77.0.2 counter packets 3 bytes 1 drop\n}";
        assert_eq!(packets(listed), 15);
        assert_eq!(packets(""), 0);
    }
}
