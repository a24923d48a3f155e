//! Reads the attributes of the broker, its limits and its plugins.

use super::values::Values;
use super::xml::Element;
use crate::Message;
use crate::activemq::{Part, Setting};

/// The default of KahaDB's `journalMaxFileLength`.
const JOURNAL_FILE_BYTES: u64 = 32 << 20;

pub(super) fn read(broker: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    if let Some(attribute) = values.switch(broker, "deleteAllMessagesOnStartup", true)? {
        part.settings.push(values.of_attribute(Setting::DeletesOnStartup, attribute, "false"));
    }
    if let Some((millis, attribute)) = values.number(broker, "offlineDurableSubscriberTimeout")? {
        part.settings.push(values.of_attribute(Setting::SubscriptionTimeout(millis), attribute, "-1"));
    }
    for usage in broker.select(&["systemUsage", "systemUsage"]) {
        read_limits(broker, usage, part, values)?;
    }
    for plugin in broker.select(&["plugins", "timeStampingBrokerPlugin"]) {
        let ceiling = values.number(plugin, "ttlCeiling")?.map(|(millis, _)| millis).filter(|millis| *millis > 0);
        if let Some((millis @ 1.., attribute)) = values.number(plugin, "zeroExpirationOverride")? {
            let expiry = Setting::Expiry(millis.min(ceiling.unwrap_or(millis)));
            part.settings.push(values.of_attribute(expiry, attribute, "0"));
        }
    }
    for plugin in broker.select(&["plugins", "discardingDLQBrokerPlugin"]) {
        let setting = Setting::DiscardsDeadLetters;
        part.settings.extend(match plugin.attribute("dropAll") {
            None => Some(values.of_element(setting, plugin, "discardingDLQBrokerPlugin dropAll=\"false\"")),
            Some(_) => values.switch(plugin, "dropAll", true)?.map(|it| values.of_attribute(setting, it, "false")),
        });
    }
    Ok(())
}

fn read_limits(broker: &Element, usage: &Element, part: &mut Part, values: &mut Values<'_>) -> Result<(), Message> {
    let after_timeout = values.number(usage, "sendFailIfNoSpaceAfterTimeout")?.filter(|(millis, _)| *millis > 0);
    if let Some(attribute) = values.switch(usage, "sendFailIfNoSpace", true)?.or(after_timeout.map(|(_, it)| it)) {
        part.settings.push(values.of_attribute(Setting::SendFailsIfNoSpace, attribute, "").with_site(None));
    }
    for memory in usage.select(&["memoryUsage", "memoryUsage"]) {
        let limit = values.size(memory, "limit")?;
        part.settings.extend(limit.map(|(bytes, it)| values.of_attribute(Setting::MemoryLimit(bytes), it, "1 gb")));
    }
    for store in usage.select(&["storeUsage", "storeUsage"]) {
        let Some((bytes, attribute)) = values.size(store, "limit")? else { continue };
        part.settings.push(values.of_attribute(Setting::StoreLimit(bytes), attribute, "100 gb"));
        for journal in broker.select(&["persistenceAdapter", "kahaDB"]) {
            if bytes < values.size(journal, "journalMaxFileLength")?.map_or(JOURNAL_FILE_BYTES, |(bytes, _)| bytes) {
                let text = "this limit is below the size of one journal file, so the real store may accept no message";
                values.warn(&attribute.location, text);
            }
        }
    }
    Ok(())
}
