import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.command.ActiveMQQueue;
import org.apache.activemq.command.ActiveMQTopic;

/** The families of sequences. Each draws its calls from a table with weights. */
final class Families {
    private static final int CALLS = 50;

    interface Family {
        void run(Calls calls) throws Exception;
    }

    static final Map<String, Family> ALL = new TreeMap<>(Map.of(
            "queue", Families::queue, "groups", Families::groups, "topic", Families::topic,
            "temporary", Families::temporary, "messages", Families::messages,
            "redelivery", Families::redelivery));

    /** The calls that all families make, to which each adds its own. */
    private static final class Table {
        private final Sequence sequence;
        private final List<Sequence.Action> actions = new ArrayList<>();

        Table(Calls calls) {
            sequence = calls.sequence;
            add(14, calls::receive).add(5, () -> calls.settle(true)).add(3, () -> calls.settle(false));
            add(2, () -> calls.openSession(calls.channel().client())).add(2, calls::closeConsumer);
            add(1, calls::closeSession);
        }

        Table add(int weight, Sequence.Action action) {
            actions.addAll(Collections.nCopies(weight, action));
            return this;
        }

        void perform() throws Exception {
            for (int count = 0; count < CALLS; count++) {
                sequence.pick(actions).run();
            }
        }
    }

    private static void reconnect(Calls calls, String clientId) throws Exception {
        if (calls.clients.size() > 1) {
            calls.disconnect(calls.sequence.pick(calls.clients));
        } else {
            calls.connect(clientId, "");
            calls.openSession(calls.clients.get(calls.clients.size() - 1));
        }
    }

    private static String selector(Sequence sequence) {
        return sequence.pick(null, null, null, null, "n % 2 = 0", "n > 3");
    }

    /** The delivery modes of one sequence. Few mix them, since that changes the order of a backlog. */
    private static List<Integer> modes(Sequence sequence) {
        List<Integer> both = List.of(DeliveryMode.PERSISTENT, DeliveryMode.NON_PERSISTENT);
        return sequence.pick(both.subList(0, 1), both.subList(0, 1), both.subList(0, 1), both.subList(1, 2), both);
    }

    private static void queue(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        ActiveMQQueue queue = new ActiveMQQueue(sequence.prefix + "q");
        List<Integer> modes = modes(sequence);
        new Table(calls).add(12, () -> calls.send(queue, sequence.pick(modes)))
                .add(4, () -> calls.consume(calls.channel(), queue, selector(sequence), false, null))
                .add(1, () -> calls.browse(queue, selector(sequence)))
                .add(2, () -> reconnect(calls, null)).perform();
        calls.finish(queue.getQueueName());
    }

    private static void redelivery(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        ActiveMQQueue queue = new ActiveMQQueue(sequence.prefix + "q");
        ActiveMQQueue listened = new ActiveMQQueue(sequence.prefix + "l");
        List<Integer> modes = modes(sequence);
        calls.consume(calls.channel(), queue, null, false, null);
        calls.listen(listened);
        long shortLife = sequence.pick(0L, 0L, 10L);
        new Table(calls).add(16, calls::receive).add(16, () -> calls.settle(false)).add(14, () -> {
            Calls.Channel channel = calls.channel();
            // A short life ends in the pause after the send. A listener would race with it.
            long ttl = sequence.pick(0L, 0L, 0L, shortLife);
            Destination to = ttl == 0 ? sequence.pick(queue, listened) : queue;
            calls.send(channel, to, channel.session().createMessage(), "ttl=" + ttl, sequence.pick(modes), 4, ttl);
        }).add(3, () -> calls.consume(calls.channel(), queue, null, false, null)).perform();
        calls.finish(queue.getQueueName(), listened.getQueueName());
    }

    private static void groups(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        String name = sequence.prefix + "q";
        String option = sequence.pick("", "", "?consumer.exclusive=true", "?consumer.priority=5");
        new Table(calls).add(14, () -> {
            Calls.Channel channel = calls.channel();
            Message message = channel.session().createMessage();
            String group = sequence.pick(null, "a", "a", "b", "c");
            int number = sequence.pick(0, 0, 0, 0, 1, 2, -1);
            if (group != null) {
                message.setStringProperty("JMSXGroupID", group);
                message.setIntProperty("JMSXGroupSeq", number);
            }
            calls.send(channel, new ActiveMQQueue(name), message, "group=" + group + "/" + number,
                    DeliveryMode.PERSISTENT, 4, 0);
        }).add(5, () -> calls.consume(calls.channel(), new ActiveMQQueue(name + sequence.pick("", option)), null,
                false, null))
                .add(1, () -> reconnect(calls, null)).perform();
        calls.finish(name);
    }

    private static void topic(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        ActiveMQTopic topic = new ActiveMQTopic(sequence.prefix + "t");
        List<Integer> modes = modes(sequence);
        calls.connect("a", "");
        new Table(calls).add(12, () -> calls.send(topic, sequence.pick(modes)))
                .add(6, () -> calls.consume(calls.channel(), topic, selector(sequence), sequence.chance(0.1),
                        sequence.pick(null, "x", "x", "y")))
                .add(2, () -> {
                    Calls.Channel channel = calls.channel();
                    String name = sequence.pick("x", "y");
                    sequence.run("unsubscribe", channel.name() + " " + name, () -> channel.session().unsubscribe(name));
                })
                .add(3, () -> reconnect(calls, sequence.pick("a", "b"))).perform();
        calls.finish();
    }

    private static void temporary(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        List<Destination> all = new ArrayList<>();
        List<Integer> modes = modes(sequence);
        Sequence.Action create = () -> {
            Calls.Channel channel = calls.channel();
            Session session = channel.session();
            boolean isQueue = sequence.chance(0.6);
            sequence.run(isQueue ? "temporary queue" : "temporary topic", channel.name(), () ->
                    all.add(isQueue ? session.createTemporaryQueue() : session.createTemporaryTopic()));
        };
        create.run();
        new Table(calls).add(1, create).add(12, () -> calls.send(sequence.pick(all), sequence.pick(modes)))
                .add(6, () -> calls.consume(calls.channel(), sequence.pick(all), selector(sequence), false, null))
                .add(1, () -> {
                    Destination it = sequence.pick(all);
                    sequence.run("delete", it.toString(),
                            it instanceof TemporaryQueue queue ? queue::delete : ((TemporaryTopic) it)::delete);
                })
                .add(1, () -> {
                    Calls.Channel channel = calls.channel();
                    Destination it = sequence.pick(all);
                    sequence.run("producer", channel.name() + " " + it, () ->
                            channel.session().createProducer(it).close());
                })
                .add(2, () -> reconnect(calls, null)).perform();
        calls.finish();
    }

    private static void messages(Calls calls) throws Exception {
        Sequence sequence = calls.sequence;
        String name = sequence.prefix + "q", virtual = "VirtualTopic." + sequence.prefix + "v";
        String[] queues = {name, name + "2", "Consumer.A." + virtual};
        List<Integer> modes = modes(sequence);
        calls.connect(null, sequence.pick("", "?wireFormat.version=10", "?wireFormat.version=11",
                "?wireFormat.tightEncodingEnabled=false", "?wireFormat.cacheEnabled=false",
                "?wireFormat.sizePrefixDisabled=true", "?wireFormat.maxInactivityDuration=0",
                "?wireFormat.maxInactivityDuration=600&wireFormat.maxInactivityDurationInitalDelay=100"));
        for (String queue : queues) {
            calls.consume(calls.channel(), new ActiveMQQueue(queue), null, false, null);
        }
        new Table(calls).add(14, () -> {
            Calls.Channel channel = calls.channel();
            String type = sequence.pick(Messages.TYPES);
            String text = sequence.pick("", "plain", "\u0000 \u00e4 \ud83d\ude00", "long ".repeat(4000));
            Message message = Messages.build(channel.session(), type, text);
            int priority = sequence.pick(4, 4, 0, 9);
            long ttl = sequence.pick(0L, 3_600_000L);
            String description = type + " " + Messages.decorate(sequence, channel.session(), message) + " priority="
                    + priority + " ttl=" + ttl;
            Destination to = sequence.pick(new ActiveMQQueue(name), new ActiveMQQueue(name),
                    new ActiveMQQueue(name + "," + name + "2"), new ActiveMQTopic(virtual));
            calls.send(channel, to, message, description, sequence.pick(modes), priority, ttl);
        }).add(5, () -> calls.browse(new ActiveMQQueue(sequence.pick(queues)),
                sequence.pick("a = 'red'", "b > 2", "a IS NULL",
                "JMSType = 'order'", "JMSPriority > 4", "JMSCorrelationID LIKE 'ID:%'", "JMSReplyTo = 'topic://news'",
                "JMSDeliveryMode = 'PERSISTENT'", "JMSDestination LIKE 'topic%'", "JMSExpiration > 0"))).perform();
        calls.finish(queues);
    }
}
