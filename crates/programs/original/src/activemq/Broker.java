import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.activemq.broker.BrokerPlugin;
import org.apache.activemq.broker.BrokerService;
import org.apache.activemq.broker.TransportConnector;
import org.apache.activemq.broker.region.RegionBroker;
import org.apache.activemq.broker.region.policy.ConstantPendingMessageLimitStrategy;
import org.apache.activemq.broker.region.policy.PolicyEntry;
import org.apache.activemq.broker.region.policy.PolicyMap;
import org.apache.activemq.security.SimpleAuthenticationPlugin;
import org.apache.activemq.store.SharedFileLocker;
import org.apache.activemq.store.kahadb.KahaDBPersistenceAdapter;
import org.apache.activemq.usage.Usage;
import org.apache.activemq.util.ServiceStopper;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.engine.EndpointState;

/**
 * Runs one ActiveMQ broker in its machine's folder, and reports its role in the lines that status.rs reads.
 *
 * Arguments: the shared KahaDB folder, a file that must exist before the first try for the lock, and settings as KEY=VALUE.
 * Those after `--` are from `original.config`.
 */
public class Broker extends SharedFileLocker {
    private static final boolean IS_SIMULATED = Boolean.getBoolean("odradek.simulated");
    private static final String STATUS_PREFIX = "odradek-status ";
    private static final int AMQP_PORT = 5672;
    private static final int OPENWIRE_PORT = 61616;
    private static final long STATUS_INTERVAL_MS = 100;
    private static final long START_POLL_INTERVAL_MS = 10;

    private final BrokerService service = new BrokerService();
    private final KahaDBPersistenceAdapter store = new KahaDBPersistenceAdapter();
    private final PolicyEntry queues = new PolicyEntry();
    private final PolicyEntry topics = new PolicyEntry();
    private final ConstantPendingMessageLimitStrategy pendingLimit = new ConstantPendingMessageLimitStrategy();
    private final Map<Usage<?>, Long> limits = new LinkedHashMap<>();
    /** By name, in the order of their start. */
    private final Map<String, String> connectorUris = new LinkedHashMap<>();
    private final List<TransportConnector> connectors = new ArrayList<>();
    /** By name. That of a scenario's plugin has no dot. */
    private final Map<String, BrokerPlugin> plugins = new TreeMap<>();
    private final Path startFile;
    private boolean isFirstPrimary;
    /** The role and the depths of the latest report. */
    private String role = "";
    private Map<String, Long> depths = Map.of();

    public static void main(String[] arguments) {
        try {
            Broker broker;
            // A broker that has lost its lock or its store requests a restart in the same JVM.
            do {
                broker = new Broker(new File(arguments[0]), Path.of(arguments[1]));
                broker.configure(List.of(arguments).subList(2, arguments.length));
                broker.serve();
            } while (broker.service.isRestartRequested());
        } catch (Throwable error) {
            error.printStackTrace();
        }
        // The broker's threads would keep the process alive. During a shutdown this blocks until the broker has stopped.
        System.exit(1);
    }

    /** Configures the broker as the activemq.xml of Apache's distribution does. */
    private Broker(File kahaDb, Path startFile) throws Exception {
        this.startFile = startFile;
        service.setUseJmx(false);
        service.setDataDirectory("data");
        store.setDirectory(kahaDb);
        store.setLocker(this);
        service.setPersistenceAdapter(store);
        queues.setQueue(">");
        topics.setTopic(">");
        pendingLimit.setLimit(1000);
        topics.setPendingMessageLimitStrategy(pendingLimit);
        connectorUris.put("amqp", "amqp://0.0.0.0:" + AMQP_PORT);
        if (IS_SIMULATED) {
            connectorUris.put("openwire", "tcp://0.0.0.0:" + OPENWIRE_PORT);
        }
    }

    private void configure(List<String> arguments) throws Exception {
        int end = arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
        arguments.subList(0, end).stream().map(it -> it.split("=", 2)).forEach(parts -> set(parts[0], parts[1]));
        limits.forEach(Usage::setLimit);
        // addConnector(String) would open the port of a standby.
        for (var entry : connectorUris.entrySet()) {
            var connector = new TransportConnector();
            connector.setName(entry.getKey());
            connector.setUri(new URI(entry.getValue()));
            connectors.add(connector);
        }

        List<String[]> passed = new ArrayList<>();
        arguments.stream().skip(end + 1).forEach(it -> passed.add(it.split("=", 2)));
        // A bean is created before its properties are set.
        passed.sort(Comparator.comparing(parts -> parts[0].replaceFirst("\\." + Beans.CLASS + "$", "")));
        for (String[] parts : passed) {
            try {
                passThrough(List.of(parts[0].split("\\.", -1)), parts[1]);
            } catch (IllegalArgumentException | ReflectiveOperationException error) {
                Object reason = error.getClass() == IllegalArgumentException.class ? error.getMessage() : error;
                System.err.println("error: cannot set `" + parts[0] + "` of original.config: " + reason);
                System.exit(1);
            }
        }
        limits.replaceAll((usage, limit) -> usage.getLimit());
        if (connectorUris.containsKey(JmsIds.CONNECTOR)) {
            plugins.put(".ids", new JmsIds());
        }
        service.setPlugins(plugins.values().toArray(new BrokerPlugin[0]));
    }

    /** Applies a setting of `original.config`, whose first name selects a bean. */
    private void passThrough(List<String> path, String value) throws ReflectiveOperationException {
        if (path.get(0).equals("plugins") && path.size() > 2) {
            String name = path.get(1);
            if (path.subList(2, path.size()).equals(List.of(Beans.CLASS))) {
                plugins.put(name, Beans.create(value, BrokerPlugin.class));
            } else if (plugins.containsKey(name)) {
                Beans.set(plugins.get(name), path.subList(2, path.size()), value);
            } else {
                throw new IllegalArgumentException("set `plugins." + name + ".class` too");
            }
            return;
        }
        List<Object> beans = switch (path.get(0)) {
            case "broker" -> List.of(service);
            case "kahaDB" -> List.of(store);
            case "policyEntry" -> List.of(queues, topics);
            case "queuePolicy" -> List.of(queues);
            case "topicPolicy" -> List.of(topics);
            case "transportConnector" -> List.copyOf(connectors);
            default -> throw new IllegalArgumentException("a name begins with broker, kahaDB, policyEntry, "
                    + "queuePolicy, topicPolicy, transportConnector or plugins.NAME");
        };
        for (Object bean : beans) {
            Beans.set(bean, path.subList(1, path.size()), value);
        }
    }

    /** Applies a setting of the scenario. Times are in milliseconds, and sizes in bytes. */
    private void set(String key, String value) {
        List<PolicyEntry> policies = List.of(queues, topics);
        switch (key) {
            case "brokerName" -> service.setBrokerName(value);
            case "memoryUsage.limit" -> limits.put(service.getSystemUsage().getMemoryUsage(), Long.valueOf(value));
            case "storeUsage.limit" -> limits.put(service.getSystemUsage().getStoreUsage(), Long.valueOf(value));
            case "tempUsage.limit" -> limits.put(service.getSystemUsage().getTempUsage(), Long.valueOf(value));
            case "sendFailIfNoSpace" -> service.getSystemUsage().setSendFailIfNoSpace(Boolean.parseBoolean(value));
            case "journalMaxFileLength" -> store.setJournalMaxFileLength(Integer.parseInt(value));
            case "cleanupInterval" -> store.setCleanupInterval(Long.parseLong(value));
            case "lockAcquireSleepInterval" -> setLockAcquireSleepInterval(Long.parseLong(value));
            case "maxFailoverProducersToTrack" -> store.setMaxFailoverProducersToTrack(Integer.parseInt(value));
            case "expireMessagesPeriod" -> policies.forEach(it -> it.setExpireMessagesPeriod(Long.parseLong(value)));
            case "maxPageSize" -> policies.forEach(it -> it.setMaxPageSize(Integer.parseInt(value)));
            case "constantPendingMessageLimitStrategy.limit" -> pendingLimit.setLimit(Integer.parseInt(value));
            // Without the prefix `transport.`, the connector ignores the option.
            case "wireFormat.idleTimeout" -> addOption("amqp:", "transport." + key + "=" + Integer.parseInt(value));
            case "wireFormat.maxInactivityDuration" -> addOption("tcp:", key + "=" + Long.parseLong(value));
            // The rest are no settings of a scenario.
            case "connector" -> connectorUris.put(value.split(" ")[0], value.split(" ")[1]);
            case "users" -> plugins.put(".users", authentication(Path.of(value)));
            default -> throw new IllegalArgumentException("unknown setting " + key);
        }
    }

    private void addOption(String scheme, String option) {
        connectorUris.replaceAll((name, uri) ->
                !uri.startsWith(scheme) ? uri : uri + (uri.contains("?") ? "&" : "?") + option);
    }

    /** Reads a file in which each line has a name, a tab and a password. */
    private static BrokerPlugin authentication(Path file) {
        Map<String, String> passwords = new TreeMap<>();
        Map<String, Set<Principal>> groups = new TreeMap<>();
        try {
            Files.readAllLines(file).stream().map(it -> it.split("\t")).forEach(it -> passwords.put(it[0], it[1]));
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        passwords.keySet().forEach(name -> groups.put(name, Set.of()));
        var plugin = new SimpleAuthenticationPlugin();
        plugin.setUserPasswords(passwords);
        plugin.setUserGroups(groups);
        return plugin;
    }

    private void serve() throws Exception {
        PolicyMap policies = new PolicyMap();
        policies.setPolicyEntries(List.of(queues, topics));
        service.setDestinationPolicy(policies);
        for (var connector : connectors) {
            service.addConnector(connector);
        }
        service.start();
        limits.forEach((usage, limit) -> {
            if (usage.getLimit() != limit) {
                throw new IllegalStateException("this machine has no room for the limit of " + limit + " bytes: " + usage);
            }
        });
        if (isFirstPrimary && !IS_SIMULATED) {
            warmUp();
        }
        while (!service.isStopped()) {
            reportAsPrimary();
            Thread.sleep(STATUS_INTERVAL_MS);
        }
    }

    /** Attaches one link. A JVM needs up to seconds for its first, which would delay the services and lower their counts. */
    private static void warmUp() throws Exception {
        var transport = Proton.transport();
        transport.sasl().client();
        transport.sasl().setMechanisms("ANONYMOUS");
        var connection = Proton.connection();
        connection.setContainer("warm-up");
        transport.bind(connection);
        var session = connection.session();
        var link = session.sender("warm-up");
        var target = new Target();
        target.setAddress("topic://odradek.warm-up");
        link.setSource(new Source());
        link.setTarget(target);
        List.of(connection, session, link).forEach(it -> it.open());
        try (var socket = new Socket("127.0.0.1", AMQP_PORT)) {
            var output = Channels.newChannel(socket.getOutputStream());
            var input = Channels.newChannel(socket.getInputStream());
            while (connection.getRemoteState() != EndpointState.CLOSED) {
                if (link.getRemoteState() != EndpointState.UNINITIALIZED) {
                    connection.close();
                }
                while (transport.pending() > 0) {
                    transport.pop(output.write(transport.head()));
                }
                if (input.read(transport.tail()) < 0) {
                    break;
                }
                transport.process();
            }
        }
    }

    /** Waits for the store's lock. */
    @Override
    public void doStart() throws Exception {
        report("standby", Map.of());
        while (!Files.exists(startFile)) {
            Thread.sleep(START_POLL_INTERVAL_MS);
        }
        super.doStart();
        isFirstPrimary = !new File(store.getDirectory(), "db.data").exists();
        report("recovering", Map.of());
    }

    /** Releases the store's lock. */
    @Override
    public void doStop(ServiceStopper stopper) throws Exception {
        if (IS_SIMULATED) {
            report("standby", Map.of());
        }
        super.doStop(stopper);
    }

    private void reportAsPrimary() throws Exception {
        Map<String, Long> current = new TreeMap<>();
        for (var queue : ((RegionBroker) service.getRegionBroker()).getQueueRegion().getDestinationMap().values()) {
            // A user's program can create a queue whose name does not fit on a line.
            if (queue.getName().chars().noneMatch(Character::isISOControl)) {
                current.put(queue.getName(), Math.max(0, queue.getDestinationStatistics().getMessages().getCount()));
            }
        }
        report("primary", current);
    }

    private synchronized void report(String newRole, Map<String, Long> newDepths) throws Exception {
        boolean isPrimary = newRole.equals("primary");
        // Another thread may have begun to stop the broker.
        if (isPrimary && service.isStopping()) {
            return;
        }
        Map<String, Long> reported = new TreeMap<>(newDepths);
        if (IS_SIMULATED && isPrimary) {
            depths.keySet().forEach(queue -> reported.putIfAbsent(queue, 0L));
            reported.entrySet().removeAll(depths.entrySet());
        }
        List<String> lines = new ArrayList<>();
        reported.forEach((queue, depth) -> lines.add("queue " + depth + " " + queue));
        if (!IS_SIMULATED || !newRole.equals(role)) {
            lines.add(newRole);
        }
        role = newRole;
        depths = newDepths;
        if (IS_SIMULATED) {
            lines.forEach(line -> System.out.print(STATUS_PREFIX + line + "\n"));
        } else {
            lines.add(0, "process " + ProcessHandle.current().pid());
            Files.move(Files.write(Path.of("status.next"), lines), Path.of("status"), StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
