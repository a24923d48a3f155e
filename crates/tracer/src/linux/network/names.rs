//! Gives every host name an address, so that a connection can be reported by the name that the program used.

use std::fmt::Write;
use std::net::Ipv4Addr;

/// The address of the first name. The addresses are on the loopback network, although no packet is ever sent to them.
const FIRST_ADDRESS: u32 = Ipv4Addr::new(127, 77, 0, 1).to_bits();
const MAX_NAMES: usize = 60_000;

pub struct Names {
    own_name: String,
    /// The names in the order of their addresses, in lower case.
    names: Vec<String>,
    /// The number of names that `/etc/hosts` lists.
    listed: usize,
}

impl Names {
    pub fn new(own_name: &str, hosts: &[String]) -> Names {
        let names: Vec<String> = hosts.iter().map(|name| name.to_ascii_lowercase()).collect();
        Names { own_name: own_name.to_owned(), listed: names.len(), names }
    }

    pub fn own_name(&self) -> &str {
        &self.own_name
    }

    pub fn hosts_file(&self) -> String {
        let mut text = format!("127.0.0.1 localhost {}\n", self.own_name);
        for (name, address) in self.names[..self.listed].iter().zip(FIRST_ADDRESS..) {
            writeln!(text, "{} {name}", Ipv4Addr::from_bits(address)).expect("a string accepts all text");
        }
        text
    }

    /// Returns a name's address, which is assigned at the first lookup. `None` if there are too many names.
    pub fn address_of(&mut self, name: &str) -> Option<Ipv4Addr> {
        let name = name.to_ascii_lowercase();
        let index = self.names.iter().position(|other| *other == name).unwrap_or(self.names.len());
        if index == self.names.len() {
            self.names.push((index < MAX_NAMES).then_some(name)?);
        }
        Some(Ipv4Addr::from_bits(FIRST_ADDRESS + index as u32))
    }

    pub fn name_of(&self, address: Ipv4Addr) -> String {
        match self.names.get(address.to_bits().wrapping_sub(FIRST_ADDRESS) as usize) {
            Some(name) => name.clone(),
            None if address.is_loopback() || address.is_unspecified() => "localhost".to_owned(),
            None => address.to_string(),
        }
    }
}
