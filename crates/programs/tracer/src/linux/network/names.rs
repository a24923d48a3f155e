//! Gives every host name an address, so that a connection can be reported by the name that the program used.

use std::fmt::Write;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

/// The address of the first name. The range is private, not loopback, because a server may trust its loopback peers.
const FIRST_ADDRESS: u32 = Ipv4Addr::new(10, 77, 0, 1).to_bits();
const MAX_NAMES: usize = 60_000;

#[derive(Serialize, Deserialize)]
pub struct Names {
    own_name: String,
    own_address: Ipv4Addr,
    /// The names in the order of their addresses, in lower case.
    names: Vec<String>,
    /// The number of names that `/etc/hosts` lists.
    listed: usize,
}

impl Names {
    pub fn new(own_name: &str, hosts: &[String]) -> Names {
        let names: Vec<String> = hosts.iter().map(|name| name.to_ascii_lowercase()).collect();
        let own_index = names.iter().position(|name| name.eq_ignore_ascii_case(own_name));
        let own_address = own_index.map_or(Ipv4Addr::LOCALHOST, |it| Ipv4Addr::from_bits(FIRST_ADDRESS + it as u32));
        Names { own_address, own_name: own_name.to_owned(), listed: names.len(), names }
    }

    pub fn own_name(&self) -> &str {
        &self.own_name
    }

    /// The machine's address, which is 127.0.0.1 unless its name is listed.
    pub fn own_address(&self) -> Ipv4Addr {
        self.own_address
    }

    pub fn hosts_file(&self) -> String {
        let mut text = match self.own_address.is_loopback() {
            true => format!("127.0.0.1 localhost {}\n", self.own_name),
            false => "127.0.0.1 localhost\n".to_owned(),
        };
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
