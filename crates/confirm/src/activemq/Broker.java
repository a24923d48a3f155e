import java.io.File;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.activemq.broker.BrokerService;
import org.apache.activemq.broker.TransportConnector;
import org.apache.activemq.broker.region.RegionBroker;
import org.apache.activemq.broker.region.policy.ConstantPendingMessageLimitStrategy;
import org.apache.activemq.broker.region.policy.PolicyEntry;
import org.apache.activemq.broker.region.policy.PolicyMap;
import org.apache.activemq.store.SharedFileLocker;
import org.apache.activemq.store.kahadb.KahaDBPersistenceAdapter;
import org.apache.activemq.usage.Usage;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.engine.EndpointState;

/**
 * Runs one ActiveMQ broker in its machine's folder, and reports its role in the file that status.rs reads.
 *
 * Arguments: the shared KahaDB folder, a file that must exist before the first try for the lock, and settings as KEY=VALUE.
 */
public class Broker extends SharedFileLocker {
    private static final int AMQP_PORT = 5672;
    private static final long STATUS_INTERVAL_MS = 100;
    private static final long START_POLL_INTERVAL_MS = 10;

    private final BrokerService service = new BrokerService();
    private final KahaDBPersistenceAdapter store = new KahaDBPersistenceAdapter();
    private final PolicyEntry queues = new PolicyEntry();
    private final PolicyEntry topics = new PolicyEntry();
    private final ConstantPendingMessageLimitStrategy pendingLimit = new ConstantPendingMessageLimitStrategy();
    private final Map<Usage<?>, Long> limits = new LinkedHashMap<>();
    private final Path startFile;
    private String uri = "amqp://0.0.0.0:" + AMQP_PORT;
    private boolean isFirstPrimary;

    public static void main(String[] arguments) {
        try {
            Broker broker = new Broker(new File(arguments[0]), Path.of(arguments[1]));
            for (String setting : List.of(arguments).subList(2, arguments.length)) {
                String[] parts = setting.split("=", 2);
                broker.set(parts[0], parts[1]);
            }
            broker.serve();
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
            case "wireFormat.idleTimeout" -> uri += "?transport.wireFormat.idleTimeout=" + Integer.parseInt(value);
            // This applies only to OpenWire, which no client of a real run speaks.
            case "wireFormat.maxInactivityDuration" -> {}
            default -> throw new IllegalArgumentException("unknown setting " + key);
        }
    }

    private void serve() throws Exception {
        limits.forEach(Usage::setLimit);
        PolicyMap policies = new PolicyMap();
        policies.setPolicyEntries(List.of(queues, topics));
        service.setDestinationPolicy(policies);
        // addConnector(String) would open the port of a standby.
        TransportConnector connector = new TransportConnector();
        connector.setName("amqp");
        connector.setUri(new URI(uri));
        service.addConnector(connector);
        service.start();
        limits.forEach((usage, limit) -> {
            if (usage.getLimit() != limit) {
                throw new IllegalStateException("this machine has no room for the limit of " + limit + " bytes: " + usage);
            }
        });
        if (isFirstPrimary) {
            warmUp();
        }
        while (!service.isStopped()) {
            writeStatus("primary\n" + queueDepths());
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
        writeStatus("standby\n");
        while (!Files.exists(startFile)) {
            Thread.sleep(START_POLL_INTERVAL_MS);
        }
        super.doStart();
        isFirstPrimary = !new File(store.getDirectory(), "db.data").exists();
        writeStatus("recovering\n");
    }

    private String queueDepths() {
        StringBuilder lines = new StringBuilder();
        for (var queue : ((RegionBroker) service.getRegionBroker()).getQueueRegion().getDestinationMap().values()) {
            long depth = Math.max(0, queue.getDestinationStatistics().getMessages().getCount());
            lines.append("queue " + depth + " " + queue.getName() + "\n");
        }
        return lines.toString();
    }

    private static void writeStatus(String lines) throws Exception {
        Path next = Files.writeString(Path.of("status.next"), "process " + ProcessHandle.current().pid() + "\n" + lines);
        Files.move(next, Path.of("status"), StandardCopyOption.ATOMIC_MOVE);
    }
}
