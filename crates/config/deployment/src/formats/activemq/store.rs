//! Reads the persistence adapter and its locker.

use super::values::Values;
use super::xml::Element;
use crate::activemq::{Part, Setting, Store};
use crate::{EditKind, EditSite, Message, Origin, Sourced};

const KAHADB: &str = "kahaDB directory=\"${activemq.data}/kahadb\"";
const INTERVAL: &str = "lockAcquireSleepInterval";
/// The defaults of [`INTERVAL`], and of JDBC's `lockKeepAlivePeriod`.
const DEFAULT_INTERVAL: u64 = 10_000;
const DEFAULT_KEEP_ALIVE: u64 = 30_000;

pub(super) fn read(root: &Element, broker: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    let adapter = ["persistenceAdapter", "persistenceFactory"].iter().find_map(|&it| broker.select(&[it, "*"]).pop());
    let data = broker.attribute("dataDirectory").map_or("activemq-data", |it| &it.value);
    let name = broker.attribute("brokerName").map_or("localhost", |it| &it.value);
    part.directory = Some(format!("{data}/{name}/KahaDB"));
    if let Some(attribute) = values.switch(broker, "persistent", false)? {
        part.settings.push(values.of_attribute(Setting::NotPersistent, attribute, "true"));
        let text = "brokers that are not persistent share no lock, so one is simulated without a standby";
        part.no_standby = Some(Message::new(attribute.location.clone(), text));
        if let Some(adapter) = adapter.filter(|it| it.name != "memoryPersistenceAdapter") {
            let text = "the `persistenceAdapter` is ignored, because the broker has persistent=\"false\"";
            values.no_effect(&adapter.location, "persistenceAdapter", text, "write persistent=\"true\"");
        }
    }
    if let Some(adapter) = adapter {
        let value = match adapter.name.as_str() {
            "kahaDB" | "mKahaDB" | "kahaDBPersistenceAdapter" => read_kahadb(adapter, part, values)?,
            "jdbcPersistenceAdapter" => read_jdbc(root, adapter, part, values),
            "memoryPersistenceAdapter" => read_memory(root, adapter, part, values),
            other => {
                let help = "only kahaDB, mKahaDB, jdbcPersistenceAdapter and memoryPersistenceAdapter are read";
                return Err(
                    Message::new(adapter.location.clone(), format!("the store <{other}> is not simulated")).help(help)
                );
            }
        };
        part.store = Sourced { value, origin: Origin::Line(adapter.location.clone()), site: None };
        read_locker(adapter, part, values)?;
    }
    // A directory below the installation, or a relative one, is each broker's own.
    let is_outside = |it: &String| it.starts_with(['/', '\\', '$']) || it.get(1..2) == Some(":");
    let directory = part.directory.clone().filter(|it| is_outside(it) && !it.starts_with("${activemq."));
    part.shared_store = part.shared_store.take().or(directory.map(|it| it.trim_end_matches(['/', '\\']).to_owned()));
    Ok(())
}

fn read_kahadb(adapter: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<Store, Message> {
    part.directory = Some(adapter.attribute("directory").map_or("KahaDB", |it| &it.value).to_owned());
    for journal in adapter.descendants().into_iter().filter(|it| it.name.starts_with("kahaDB")) {
        let strategy = values.parse(journal, "journalDiskSyncStrategy", "always, periodic or never", |text| {
            ["always", "periodic", "never"].into_iter().find(|known| *known == text)
        })?;
        if let Some((_, attribute)) = strategy.filter(|(strategy, _)| *strategy != "always") {
            part.settings.push(values.of_attribute(Setting::UnsyncedJournal, attribute, "always"));
        }
        if let Some(attribute) = values.switch(journal, "enableJournalDiskSyncs", false)? {
            part.settings.push(values.of_attribute(Setting::UnsyncedJournal, attribute, "true"));
        }
        // The interval beside an explicit strategy is harmless, and is left over when that strategy is corrected.
        if let Some(interval) = journal.attribute("journalDiskSyncInterval").filter(|_| strategy.is_none()) {
            let text = "`journalDiskSyncInterval` applies only with journalDiskSyncStrategy=\"periodic\"";
            values.no_effect(&interval.location, "journalDiskSyncInterval", text, "remove it: each message is synced");
        }
    }
    Ok(Store::KahaDb)
}

fn read_jdbc(root: &Element, adapter: &Element, part: &mut Part, values: &mut Values<'_>) -> Store {
    values.warn(&adapter.location, "the database is simulated as a shared KahaDB that syncs each message");
    let Some(reference) = adapter.attribute("dataSource") else {
        // Without a data source the broker runs Derby in its own process.
        if adapter.select(&["dataSource"]).is_empty() {
            part.directory = Some(adapter.attribute("dataDirectory").map_or("activemq-data", |it| &it.value).into());
        } else {
            part.directory = None;
        }
        return Store::Jdbc;
    };
    let has = |element: &Element, name: &str, test: &dyn Fn(&str) -> bool| {
        element.attribute(name).is_some_and(|attribute| test(&attribute.value))
    };
    let beans = root.descendants().into_iter();
    let beans = beans.filter(|bean| has(bean, "id", &|id| reference.value.strip_prefix('#') == Some(id)));
    let mut properties = beans.flat_map(|bean| &bean.children);
    let url = properties.find(|it| has(it, "name", &|name| name.to_ascii_lowercase().ends_with("url")));
    // The rest of a URL may have a password.
    let address = |url: &str| Some(url.rsplit('@').next()?.split(['?', ';']).next()?.to_owned());
    part.shared_store = url.and_then(|it| address(&it.attribute("value")?.value));
    part.directory = None;
    Store::Jdbc
}

fn read_memory(root: &Element, adapter: &Element, part: &mut Part, values: &Values<'_>) -> Store {
    let mut setting = values.of_element(Setting::NotPersistent, adapter, KAHADB);
    // The new directory needs a file in which placeholders are resolved.
    let mut attributes = root.descendants().into_iter().flat_map(|element| &element.attributes);
    if !adapter.attributes.is_empty() || !attributes.any(|it| it.value.contains("${activemq.")) {
        let text = "replace this element with <kahaDB directory=\"DIRECTORY\"/>";
        setting.site = Some(EditSite::new(adapter.location.clone(), EditKind::Instruction, text));
    }
    part.settings.push(setting);
    part.directory = Some("${activemq.data}/kahadb".into());
    let text = "brokers with a store in memory share no lock, so one is simulated without a standby";
    part.no_standby = Some(Message::new(adapter.location.clone(), text));
    Store::Memory
}

fn read_locker(adapter: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    let locker = ["locker", "databaseLocker"].iter().find_map(|&it| adapter.select(&[it, "*"]).pop());
    let mut interval = None;
    for (element, name) in [(Some(adapter), "databaseLockedWaitDelay"), (Some(adapter), INTERVAL), (locker, INTERVAL)] {
        interval = element.map(|element| values.number(element, name)).transpose()?.flatten().or(interval);
    }
    let safe = DEFAULT_INTERVAL.to_string();
    let mut setting = interval.map(|(millis, it)| values.of_attribute(Setting::LockInterval(millis), it, &safe));
    let mut obstacles =
        vec![values.switch(adapter, "useLock", false)?, values.switch(adapter, "useDatabaseLock", false)?];
    if let Some(locker) = locker {
        part.brokers = Sourced::assumed(2, "the file has a locker, so a standby is taken to run with it too");
        obstacles.push(values.switch(locker, "failIfLocked", true)?);
        if locker.name == "lease-database-locker" {
            check_lease(adapter, locker, interval.map_or(DEFAULT_INTERVAL, |(millis, _)| millis), values)?;
            // The interval is also the length of the lease, which has to stay above the period of its renewal.
            let text = format!("write {INTERVAL}=\"{safe}\", and lockKeepAlivePeriod=\"5000\" in the adapter");
            let site = EditSite::new(locker.location.clone(), EditKind::Instruction, text);
            setting = setting.map(|setting| setting.with_site(Some(site)));
        }
    }
    part.settings.extend(setting);
    if let Some(attribute) = obstacles.into_iter().flatten().next() {
        let text = format!("with this {} no broker waits for the lock, so one is simulated alone", attribute.name);
        part.no_standby = Some(Message::new(attribute.location.clone(), text).help("remove the attribute"));
    }
    Ok(())
}

fn check_lease(adapter: &Element, locker: &Element, lease: u64, values: &mut Values<'_>) -> Result<(), Message> {
    let text =
        "the lease is simulated as a file lock; a real standby also replaces a primary that is frozen or cut off";
    values.warn(&locker.location, text);
    let default = if adapter.name == "jdbcPersistenceAdapter" { DEFAULT_KEEP_ALIVE } else { 0 };
    let period = values.number(adapter, "lockKeepAlivePeriod")?.map_or(default, |(millis, _)| millis);
    if period == 0 || period >= lease {
        let text = format!("the lease of {lease} ms ends before it is renewed, so two brokers can be the primary");
        let help = format!("give the adapter a lockKeepAlivePeriod of at most half of {INTERVAL}");
        values.warnings.push(Message::new(locker.location.clone(), text).help(help));
    }
    Ok(())
}
