import jakarta.jms.*;
import java.util.*;
import java.util.function.Predicate;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.ActiveMQSession;

/** The open connections, sessions and consumers of one sequence, and the JMS calls on them. */
final class Calls {
    private static final Map<String, Integer> MODES = new TreeMap<>(Map.of(
            "auto", Session.AUTO_ACKNOWLEDGE, "client", Session.CLIENT_ACKNOWLEDGE,
            "dups-ok", Session.DUPS_OK_ACKNOWLEDGE, "individual", ActiveMQSession.INDIVIDUAL_ACKNOWLEDGE,
            "transacted", Session.SESSION_TRANSACTED));
    private static final String REDELIVERY = "jms.redeliveryPolicy.initialRedeliveryDelay=0"
            + "&jms.redeliveryPolicy.redeliveryDelay=0&jms.redeliveryPolicy.maximumRedeliveries=";

    record Client(String name, Connection connection) {}

    /** `received` has the messages that the session may still acknowledge. */
    record Channel(String name, Client client, String mode, Session session, MessageProducer producer,
            List<Message> received) {}

    record Reader(String name, Channel channel, MessageConsumer consumer) {}

    final Sequence sequence;
    final List<Client> clients = new ArrayList<>();
    final List<Channel> channels = new ArrayList<>();
    final List<Reader> readers = new ArrayList<>();
    private int lastName;
    private int lastNumber;

    Calls(Sequence sequence) {
        this.sequence = sequence;
    }

    private static Connection open(String transport, String options) throws JMSException {
        String url = "failover:(tcp://" + System.getenv("BROKER") + transport + ")?" + options;
        ActiveMQConnectionFactory factory = new ActiveMQConnectionFactory(url);
        factory.setTrustedPackages(List.of("java.lang"));
        return factory.createConnection();
    }

    void connect(String clientId, String transport) throws Exception {
        String name = "c" + ++lastName;
        String options = "jms.prefetchPolicy.all=" + sequence.pick(0, 1, 2, 3, 1000, 1000) + sequence.pick("", "", "",
                "&jms.useCompression=true", "&jms.useAsyncSend=true&jms.producerWindowSize=3000",
                "&jms.alwaysSyncSend=true", "&jms.sendAcksAsync=false",
                "&jms.optimizeAcknowledge=true&jms.optimizeAcknowledgeTimeOut=0");
        int redeliveries = sequence.pick(1, 2, 6);
        String arguments = "%s %s %s %s redeliveries=%d".formatted(name, clientId, transport, options, redeliveries);
        sequence.run("connect", arguments, () -> {
            Connection connection = open(transport, options + "&" + REDELIVERY + redeliveries);
            try {
                if (clientId != null) {
                    connection.setClientID(sequence.prefix + clientId);
                }
            } catch (JMSException error) {
                // The broker closes the connection a little later, and responds to everything with the same exception.
                try (connection) {
                    throw error;
                }
            }
            connection.setExceptionListener(sequence.asynchronous::add);
            connection.start();
            clients.add(new Client(name, connection));
        });
    }

    void openSession(Client client) throws Exception {
        String name = "s" + ++lastName, mode = sequence.pick(List.copyOf(MODES.keySet()));
        sequence.run("session", name + " " + client.name + " " + mode, () -> {
            Session session = client.connection.createSession(mode.equals("transacted"), MODES.get(mode));
            channels.add(new Channel(name, client, mode, session, session.createProducer(null), new ArrayList<>()));
        });
    }

    /** Returns an open session, and opens one if there is none. */
    Channel channel() throws Exception {
        if (clients.isEmpty()) {
            connect(null, "");
        }
        if (channels.isEmpty()) {
            openSession(sequence.pick(clients));
        }
        return sequence.pick(channels);
    }

    /** `subscription` is null unless the consumer is a durable subscriber. */
    void consume(Channel channel, Destination from, String selector, boolean noLocal, String subscription)
            throws Exception {
        String name = "r" + ++lastName;
        String arguments = "%s %s %s selector=%s noLocal=%s subscription=%s"
                .formatted(name, channel.name, describe(from), selector, noLocal, subscription);
        sequence.run("consumer", arguments, () -> readers.add(new Reader(name, channel, subscription == null
                ? channel.session.createConsumer(from, selector, noLocal)
                : channel.session.createDurableSubscriber((Topic) from, subscription, selector, noLocal))));
    }

    /** Adds a listener that fails at every second message, on a session of its own. */
    void listen(Destination from) throws Exception {
        Client client = channel().client;
        String mode = sequence.pick("auto", "individual", "transacted");
        sequence.run("listener", client.name + " " + mode, () -> {
            Session session = client.connection.createSession(mode.equals("transacted"), MODES.get(mode));
            session.createConsumer(from).setMessageListener(message -> {
                try {
                    sequence.listened.add(Messages.describe(message));
                    boolean fails = message.getIntProperty("n") % 2 == 0;
                    if (mode.equals("transacted")) {
                        (fails ? (Sequence.Action) session::rollback : (Sequence.Action) session::commit).run();
                        return;
                    }
                    if (!fails) {
                        message.acknowledge();
                        return;
                    }
                } catch (Exception error) {
                    sequence.asynchronous.add(error);
                }
                throw new IllegalArgumentException("the listener fails");
            });
        });
    }

    private static String describe(Destination destination) {
        var options = ((org.apache.activemq.command.ActiveMQDestination) destination).getOptions();
        return destination + (options == null ? "" : options.toString());
    }

    void send(Channel channel, Destination to, Message message, String description, int mode, int priority, long ttl)
            throws Exception {
        message.setIntProperty("n", ++lastNumber);
        message.setStringProperty("sequence", sequence.name);
        String arguments = "%s %s n=%d %s %s".formatted(
                channel.name, to, lastNumber, mode == DeliveryMode.PERSISTENT ? "persistent" : "transient",
                        description);
        sequence.run("send", arguments.trim(), () -> channel.producer.send(to, message, mode, priority, ttl));
    }

    void send(Destination to, int mode) throws Exception {
        Channel channel = channel();
        send(channel, to, channel.session.createTextMessage("hello"), "", mode, 4, 0);
    }

    void receive() throws Exception {
        if (readers.isEmpty()) {
            return;
        }
        Reader reader = sequence.pick(readers);
        int timeout = sequence.pick(0, 0, 50);
        sequence.call("receive", reader.name + " timeout=" + timeout, () -> {
            Message message = timeout == 0 ? reader.consumer.receiveNoWait() : reader.consumer.receive(timeout);
            Optional.ofNullable(message).ifPresent(reader.channel.received::add);
            return Messages.describe(message);
        });
    }

    /** Commits or acknowledges, or else rolls back or recovers. */
    void settle(boolean isSuccess) throws Exception {
        List<Channel> open = channels.stream().filter(it -> it.mode.equals("transacted")
                || !it.received.isEmpty() && List.of("client", "individual").contains(it.mode)).toList();
        if (open.isEmpty()) {
            return;
        }
        Channel channel = sequence.pick(open);
        if (channel.mode.equals("transacted")) {
            sequence.run(isSuccess ? "commit" : "rollback", channel.name,
                    isSuccess ? channel.session::commit : channel.session::rollback);
        } else if (isSuccess) {
            Message message = sequence.pick(channel.received);
            sequence.run("acknowledge", channel.name + " n=" + message.getIntProperty("n"), message::acknowledge);
            channel.received.removeIf(it -> it == message || channel.mode.equals("client"));
        } else {
            sequence.run("recover", channel.name, channel.session::recover);
            channel.received.clear();
        }
    }

    void browse(jakarta.jms.Queue queue, String selector) throws Exception {
        Client client = channel().client;
        sequence.call("browse", client.name + " " + queue + " selector=" + selector, () -> {
            List<Object> found = new ArrayList<>();
            try (Session session = client.connection.createSession(false, Session.AUTO_ACKNOWLEDGE)) {
                Enumeration<?> all = session.createBrowser(queue, selector).getEnumeration();
                while (all.hasMoreElements()) {
                    found.add(Messages.describe((Message) all.nextElement()));
                }
            }
            return found;
        });
    }

    void closeConsumer() throws Exception {
        if (!readers.isEmpty()) {
            close(sequence.pick(readers));
        }
    }

    private void close(Reader reader) throws Exception {
        sequence.run("close consumer", reader.name, reader.consumer::close);
        readers.remove(reader);
        reader.channel.received.clear();
    }

    void closeSession() throws Exception {
        Channel channel = channel();
        String left = closeAllButOne(it -> it.channel == channel);
        sequence.run("close session", channel.name + left, channel.session::close);
        channels.remove(channel);
        readers.removeIf(it -> it.channel == channel);
    }

    void disconnect(Client client) throws Exception {
        String left = closeAllButOne(it -> it.channel.client == client);
        sequence.run("disconnect", client.name + left, client.connection::close);
        clients.remove(client);
        channels.removeIf(it -> it.client == client);
        readers.removeIf(it -> it.channel.client == client);
    }

    /** ActiveMQ ends the consumers of a session in the order of their hashes, so few sequences leave it several. */
    private String closeAllButOne(Predicate<Reader> isEnding) throws Exception {
        List<Reader> ending = new ArrayList<>(readers.stream().filter(isEnding).toList());
        boolean keepsAll = sequence.chance(0.1);
        while (ending.size() > 1 && !keepsAll) {
            close(ending.remove(0));
        }
        return " consumers=" + ending.size();
    }

    /** Closes everything, and takes this sequence's messages from the queues and from ActiveMQ.DLQ. */
    void finish(String... queues) throws Exception {
        while (!clients.isEmpty()) {
            disconnect(clients.get(0));
        }
        try (Connection connection = open("", REDELIVERY + "-1")) {
            connection.start();
            Session session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
            List<String> names = new ArrayList<>(List.of(queues));
            names.add("ActiveMQ.DLQ");
            for (String name : names) {
                sequence.call("drain", name, () -> {
                    List<Object> found = new ArrayList<>();
                    MessageConsumer consumer =
                            session.createConsumer(session.createQueue(name), "sequence = '" + sequence.name + "'");
                    for (Message message; (message = consumer.receive(200)) != null; ) {
                        found.add(Messages.describe(message));
                    }
                    return found;
                });
            }
        }
    }
}
