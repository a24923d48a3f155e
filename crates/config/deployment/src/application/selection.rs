//! Reduces a large application to some of its services, and those that they need.

use std::collections::BTreeSet;

use plan::Problem;

use super::{Application, Component, Role};

impl Application {
    /// Leaves out each service that none of these needs, directly or through others. A job stays if it prepares only what stays.
    ///
    /// # Errors
    /// If a name is no service of the compose file, or that of a broker.
    pub fn keep_only(&mut self, services: &[String]) -> Result<(), Problem> {
        let mut kept: BTreeSet<String> = BTreeSet::new();
        for name in services {
            let Some(component) = self.components.iter_mut().find(|it| it.service.eq_ignore_ascii_case(name)) else {
                let names: Vec<&str> = self.components.iter().map(|it| it.service.as_str()).collect();
                let help = format!("besides the brokers, it has {}", names.join(", "));
                return Err(Problem::with_help(format!("the compose file has no service `{name}`"), help));
            };
            if matches!(component.role, Role::LeftOut { .. }) {
                component.role = Role::Service;
            }
            kept.insert(component.service.clone());
        }
        while let Some(needed) =
            self.components.iter().find(|it| !kept.contains(&it.service) && self.is_needed(it, &kept))
        {
            kept.insert(needed.service.clone());
        }
        for component in self.components.iter_mut().filter(|it| !kept.contains(&it.service)) {
            component.role =
                Role::LeftOut { reason: "it is not needed by the services of --only".into(), matters: false };
            component.container = None;
        }
        Ok(())
    }

    fn is_needed(&self, component: &Component, kept: &BTreeSet<String>) -> bool {
        let is_active = |it: &&Component| kept.contains(&it.service) && !matches!(it.role, Role::LeftOut { .. });
        if self.components.iter().filter(is_active).any(|it| it.startup.needs.contains(&component.service)) {
            return true;
        }
        let mut prepared = component.startup.needs.iter().filter(|name| **name != component.service).peekable();
        let is_present =
            |name: &String| kept.contains(name) || self.cluster.iter().any(|it| it.services.contains(name));
        component.startup.is_job && prepared.peek().is_some() && prepared.all(is_present)
    }
}
