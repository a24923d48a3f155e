//! Reports the elements and attributes of a broker that are not read.

use super::values::Values;
use super::xml::Element;
use crate::{Location, Message};

/// The attributes and children of some elements, each list separated by spaces. A name that ends with `*` is a prefix.
struct Rule {
    elements: &'static str,
    read: &'static str,
    /// The names that change the result of no standard failure.
    harmless: &'static str,
}

const fn rule(elements: &'static str, read: &'static str, harmless: &'static str) -> Rule {
    Rule { elements, read, harmless }
}

/// The names are those of the setters of ActiveMQ's classes.
const RULES: &[Rule] = &[
    rule(
        "broker",
        "persistent deleteAllMessagesOnStartup offlineDurableSubscriberTimeout useVirtualTopics persistenceAdapter \
         destinationPolicy destinations destinationInterceptors systemUsage plugins",
        "brokerName brokerId brokerObjectName dataDirectory* tmpDataDirectory tempDataStore useJmx managementContext \
         transportConnector* shutdownHooks useShutdownHook sslContext advisorySupport anonymousProducerAdvisorySupport \
         enableStatistics populate* useAuthenticatedPrincipalForJMSXUserID schedule* jobSchedulerStore start startAsync \
         systemExitOnShutdown* restartAllowed dedicatedTaskRunner virtualThreadTaskRunner taskRunner* \
         offlineDurableSubscriberTaskSchedule keepDurableSubsActive useLoggingForShutdownErrors useLocalHostBrokerName \
         cacheTempDestinations timeBeforePurgeTempDestinations allowTempAutoCreationOnSend mbeanInvocationTimeout \
         networkConnectorStartAsync storeOpenWireVersion adjustUsageLimits maxPurgedDestinationsPerSweep \
         monitorConnectionSplits vmConnectorURI destroyApplicationContextOn*",
    ),
    rule(
        "persistenceAdapter",
        "kahaDB kahaDBPersistenceAdapter mKahaDB jdbcPersistenceAdapter memoryPersistenceAdapter",
        "",
    ),
    rule("memoryPersistenceAdapter vmQueueCursor", "", "createTransactionStore"),
    rule(
        "kahaDB kahaDBPersistenceAdapter mKahaDB",
        "directory journalDiskSyncStrategy journalDiskSyncInterval enableJournalDiskSyncs journalMaxFileLength locker \
         useLock lockKeepAlivePeriod databaseLockedWaitDelay filteredPersistenceAdapters",
        "index* enableIndex* useIndexLFRUEviction check* cleanup* preallocation* archive* directoryArchive compactAcks* \
         enableAckCompaction concurrentStoreAndDispatch* journalMaxWriteBatchSize journalWriteBatchSize maxAsyncJobs \
         maxFailoverProducersToTrack failoverProducersAuditDepth enableSubscriptionStatistics forceRecoverIndex",
    ),
    rule("filteredPersistenceAdapters", "filteredKahaDB", ""),
    rule("filteredKahaDB", "persistenceAdapter", "queue topic perDestination"),
    rule(
        "jdbcPersistenceAdapter",
        "locker databaseLocker useLock useDatabaseLock lockKeepAlivePeriod lockAcquireSleepInterval",
        "dataSource lockDataSource dataDirectory* directory adapter statements createTablesOnStartup cleanupPeriod \
         transactionIsolation changeAutoCommitAllowed maxRows brokerName",
    ),
    rule(
        "locker databaseLocker",
        "shared-file-locker database-locker lease-database-locker transact-database-locker",
        "",
    ),
    rule(
        "shared-file-locker database-locker lease-database-locker transact-database-locker",
        "lockAcquireSleepInterval failIfLocked",
        "directory dataSource statements queryTimeout createTablesOnStartup leaseHolderId maxAllowableDiffFromDBTime",
    ),
    rule(
        "systemUsage",
        "systemUsage memoryUsage storeUsage sendFailIfNoSpace sendFailIfNoSpaceAfterTimeout",
        "tempUsage jobSchedulerUsage checkLimitsLogLevel",
    ),
    rule("memoryUsage", "memoryUsage limit", "percentOfJvmHeap percentUsageMinDelta"),
    rule("storeUsage", "storeUsage limit", "percentLimit percentUsageMinDelta total"),
    rule("destinations", "queue topic", ""),
    rule("queue topic", "physicalName", ""),
    rule("destinationInterceptors", "virtualDestinationInterceptor", ""),
    rule("virtualDestinationInterceptor", "virtualDestinations", ""),
    rule("virtualDestinations", "virtualTopic", ""),
    rule("virtualTopic", "prefix postfix", "local concurrentSend transactedSend setOriginalDestination"),
    rule("destinationPolicy", "policyMap", ""),
    rule("policyMap", "policyEntries defaultEntry", ""),
    rule("policyEntries defaultEntry", "policyEntry", ""),
    rule(
        "policyEntry",
        "queue topic memoryLimit producerFlowControl deadLetterStrategy pendingQueuePolicy pendingMessageLimitStrategy",
        "tempQueue tempTopic advisory* sendAdvisoryIfNoConsumers includeBodyForAdvisory advanced* maxPageSize \
         maxBrowsePageSize maxExpirePageSize expireMessagesPeriod useCache optimizedDispatch lazyDispatch dispatchPolicy \
         strictOrderDispatch prioritizedMessages useConsumerPriority queuePrefetch queueBrowserPrefetch topicPrefetch \
         durableTopicPrefetch usePrefetchExtension reduceMemoryFootprint cursorMemoryHighWaterMark maxAuditDepth \
         maxQueueAuditDepth maxProducersToAudit blockedProducerWarningInterval pendingSubscriberPolicy \
         messageEvictionStrategy subscriptionRecoveryPolicy messageGroupMapFactory* networkBridgeFilterFactory \
         sendFailIfNoSpace* sendDuplicateFromStoreToDLQ persistJMSRedelivered inactiveTim* gcWithNetworkConsumers \
         allowTempDestinationStealing alwaysRetroactive allConsumersExclusiveByDefault",
    ),
    rule("deadLetterStrategy", "sharedDeadLetterStrategy individualDeadLetterStrategy discarding", ""),
    rule(
        "sharedDeadLetterStrategy individualDeadLetterStrategy discarding",
        "processExpired expiration",
        "processNonPersistent deadLetterQueue queuePrefix queueSuffix topicPrefix topicSuffix useQueueFor* \
         destinationPerDurableSubscriber enableAudit maxAuditDepth maxProducersToAudit",
    ),
    rule("pendingQueuePolicy", "vmQueueCursor", "storeCursor fileQueueCursor"),
    rule(
        "pendingMessageLimitStrategy",
        "constantPendingMessageLimitStrategy",
        "prefetchRatePendingMessageLimitStrategy",
    ),
    rule("constantPendingMessageLimitStrategy", "limit", ""),
    rule(
        "plugins",
        "timeStampingBrokerPlugin discardingDLQBrokerPlugin",
        "simpleAuthenticationPlugin jaas* authorizationPlugin loggingBrokerPlugin statisticsBrokerPlugin \
         traceBrokerPathPlugin connectionDotFilePlugin destinationDotFilePlugin runtimeConfigurationPlugin",
    ),
    rule("timeStampingBrokerPlugin", "zeroExpirationOverride ttlCeiling", "futureOnly processNetworkMessages"),
    rule("discardingDLQBrokerPlugin", "dropAll", "dropTemporary* reportInterval"),
];

/// The attributes that Spring allows on any element.
const OF_ANY_BEAN: &str = "id name depends-on destroy-method init-method";
/// A shorter name, such as `limit` or `directory`, is valid in many elements.
const DISTINCTIVE_LENGTH: usize = 10;

fn contains(list: &str, name: &str) -> bool {
    list.split(' ').any(|known| known.strip_suffix('*').map_or(known == name, |prefix| name.starts_with(prefix)))
}

/// Checks an element that is read, and those below it.
pub(super) fn check(element: &Element, values: &mut Values<'_>) -> Result<(), Message> {
    let Some(rule) = RULES.iter().find(|rule| contains(rule.elements, &element.name)) else { return Ok(()) };
    for attribute in element.attributes.iter().filter(|it| !contains(OF_ANY_BEAN, &it.name)) {
        let name = &attribute.name;
        if !contains(rule.read, name) {
            report(rule, element, name, &attribute.location, values);
        } else if attribute.value.starts_with('#') || contains("persistenceAdapter destinationPolicy plugins", name) {
            let text = format!("{name} refers to a bean or is an expression, and neither is read");
            let help = format!("write the value itself, or the element <{name}> inside <{}>", element.name);
            return Err(Message::new(attribute.location.clone(), text).help(help));
        }
    }
    for child in &element.children {
        let is_read = contains(rule.read, &child.name);
        if is_read && RULES.iter().any(|it| contains(it.elements, &child.name)) {
            check(child, values)?;
        } else if is_read {
            let text = format!("{} is read only as an attribute of <{}>", child.name, element.name);
            return Err(Message::new(child.location.clone(), text).help(format!("write {}=\"VALUE\"", child.name)));
        } else {
            report(rule, element, &child.name, &child.location, values);
        }
    }
    Ok(())
}

/// Reports the settings of a broker that stand beside it.
pub(super) fn check_siblings(root: &Element, broker: &Element, values: &mut Values<'_>) {
    let is_setting = |it: &&Element| contains(RULES[0].read, &it.name) && it.attribute("id").is_none();
    for element in root.children.iter().filter(is_setting).filter(|_| root.range != broker.range) {
        let text = format!("`{}` is outside the broker, which does not use it", element.name);
        values.no_effect(&element.location, &element.name, text, "move it into <broker>");
    }
}

fn report(rule: &Rule, parent: &Element, name: &str, location: &Location, values: &mut Values<'_>) {
    if contains(rule.harmless, name) {
        return;
    }
    let is_similar = |known: &&str| {
        let limit = if name.len() < DISTINCTIVE_LENGTH { 1 } else { 2 };
        name.len().abs_diff(known.len()) <= limit
            && strsim::damerau_levenshtein(&known.to_lowercase(), &name.to_lowercase()) <= limit
    };
    let owner = RULES.iter().find(|it| name.len() >= DISTINCTIVE_LENGTH && contains(it.read, name));
    let help = match (rule.read.split(' ').find(is_similar), owner) {
        (_, Some(owner)) => format!("move it to <{}>", owner.elements.split(' ').next().unwrap_or_default()),
        (Some(known), None) => format!("write {known}"),
        (None, None) => {
            let text = format!("{name} in <{}> is not simulated, and may change a result", parent.name);
            return values.warnings.push(Message::new(location.clone(), text).about_setting(name));
        }
    };
    let text = format!("<{}> has no `{name}`, so it has no effect, and the broker may refuse to start", parent.name);
    values.no_effect(location, name, text, help);
}
