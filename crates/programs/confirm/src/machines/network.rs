//! Gives each machine a network namespace on a shared bridge, and cuts links with nftables rules.

use std::cell::RefCell;
use std::net::Ipv4Addr;
use std::process::Command;

use sorted::{Map, Set};
use trace::{EventId, Name};

use crate::error::ConfirmError;

/// Runs a shell script and returns its standard output. Stops at the first command that fails.
fn shell(script: &str) -> Result<String, ConfirmError> {
    let output = Command::new("sh").args(["-ec", script]).output()?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(ConfirmError::Network(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}

/// The machines' network.
#[derive(Default)]
pub struct Network {
    addresses: Map<Name, Ipv4Addr>,
    /// For each active fault, the machines that have its drop rules.
    cuts: RefCell<Map<EventId, Set<Name>>>,
    /// The number of packets that each healed fault dropped.
    healed_hits: RefCell<Map<EventId, u64>>,
    /// The machines without power.
    disconnected: RefCell<Set<Name>>,
}

impl Network {
    /// Creates a namespace for each machine. Supports at most 250 machines.
    ///
    /// # Errors
    /// If an `ip` or `nft` command fails.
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
        Ok(Network { addresses, ..Network::default() })
    }

    /// The machine's IP address.
    pub fn address(&self, machine: Name) -> Option<Ipv4Addr> {
        self.addresses.get(&machine).copied()
    }

    /// Each machine with its IP address.
    pub fn addresses(&self) -> impl Iterator<Item = (Name, Ipv4Addr)> {
        self.addresses.iter().map(|(name, address)| (*name, *address))
    }

    /// The content of a hosts file for the JVMs, in the format of `/etc/hosts`.
    pub fn hosts(&self) -> String {
        let machines = self.addresses.iter().map(|(name, address)| format!("{address} {name}\n"));
        let hostname = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        format!("127.0.0.1 localhost\n127.0.0.1 {}\n{}", hostname.trim(), machines.collect::<String>())
    }

    /// Drops all packets on these directed links. Ignores links to or from a node that is not a machine.
    pub fn cut(&self, fault: EventId, links: &[(Name, Name)]) {
        let mut affected = Set::new();
        let mut script = String::new();
        for (from, to) in links {
            let (Some(from), Some(_)) = (self.address(*from), self.address(*to)) else { continue };
            let nft = format!("ip netns exec {to} nft");
            if affected.insert(*to) {
                script += &format!(
                    "{nft} 'add chain inet odradek {} {{ type filter hook input priority 0; }}'\n",
                    chain_name(fault)
                );
            }
            script += &format!("{nft} add rule inet odradek {} ip saddr {from} counter drop\n", chain_name(fault));
        }
        if !affected.is_empty() {
            run_or_panic(&script);
            self.cuts.borrow_mut().entry(fault).or_default().extend(affected);
        }
    }

    /// Removes a fault's rules and keeps its packet count.
    pub fn heal(&self, fault: EventId) {
        let hits = self.hits(fault);
        let Some(affected) = self.cuts.borrow_mut().remove(&fault) else { return };
        self.healed_hits.borrow_mut().insert(fault, hits);
        let chain = chain_name(fault);
        let heal = |machine: &Name| {
            let nft = format!("ip netns exec {machine} nft");
            format!("{nft} flush chain inet odradek {chain}\n{nft} delete chain inet odradek {chain}\n")
        };
        run_or_panic(&affected.iter().map(heal).collect::<String>());
    }

    /// Drops all packets from and to a machine, so that its peers get no FIN or RST when its process is killed.
    pub fn disconnect(&self, machine: Name) {
        if self.disconnected.borrow_mut().insert(machine) {
            let chain = |hook| {
                format!("add chain inet power drop_{hook} {{ type filter hook {hook} priority 0; policy drop; }}")
            };
            run_or_panic(&format!(
                "ip netns exec {machine} nft 'add table inet power; {}; {}'",
                chain("input"),
                chain("output")
            ));
        }
    }

    /// Undoes [`Network::disconnect`].
    pub fn reconnect(&self, machine: Name) {
        if self.disconnected.borrow_mut().remove(&machine) {
            run_or_panic(&format!("ip netns exec {machine} nft delete table inet power"));
        }
    }

    /// The number of packets that a fault has dropped.
    pub fn hits(&self, fault: EventId) -> u64 {
        let cuts = self.cuts.borrow();
        let Some(affected) = cuts.get(&fault) else {
            return self.healed_hits.borrow().get(&fault).copied().unwrap_or(0);
        };
        let list =
            |machine: &Name| format!("ip netns exec {machine} nft list chain inet odradek {}\n", chain_name(fault));
        sum_packet_counters(&run_or_panic(&affected.iter().map(list).collect::<String>()))
    }
}

fn chain_name(fault: EventId) -> String {
    format!("fault{}", fault.0)
}

/// Runs a script that is not expected to fail, because the same tools already created the network.
fn run_or_panic(script: &str) -> String {
    shell(script).unwrap_or_else(|error| panic!("{error}"))
}

/// Sums the counters in the output of `nft list`.
fn sum_packet_counters(listing: &str) -> u64 {
    let counted = listing.split("counter packets ").skip(1);
    counted.filter_map(|rest| rest.split_whitespace().next()?.parse::<u64>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::sum_packet_counters;

    #[test]
    fn a_faults_counters_are_summed() {
        let listing = "chain fault7 {\n ip saddr 10.77.0.1 counter packets 12 bytes 720 drop\n ip saddr 10.77.0.2 counter packets 3 bytes 1 drop\n}";
        assert_eq!(sum_packet_counters(listing), 15);
        assert_eq!(sum_packet_counters(""), 0);
    }
}
