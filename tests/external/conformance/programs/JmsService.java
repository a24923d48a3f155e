import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.ActiveMQConnectionMetaData;

/**
 * The built-in producer and consumer on ActiveMQ's Java client. The arguments are the service's keys, as KEY=VALUE;
 * each outcome is printed.
 */
public class JmsService {
    static final Map<String, String> service = new HashMap<>();

    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("--version")) {
            System.out.println(ActiveMQConnectionMetaData.PROVIDER_VERSION);
            return;
        }
        for (String argument : arguments) {
            String[] pair = argument.split("=", 2);
            service.put(pair[0], pair[1]);
        }
        // The built-in client tries the brokers in order.
        var factory = new ActiveMQConnectionFactory(service.get("bootstrap") + "?randomize=false");
        if (service.containsKey("prefetch")) factory.getPrefetchPolicy().setAll(number("prefetch"));
        var policy = factory.getRedeliveryPolicy();
        if (service.containsKey("max_redeliveries")) policy.setMaximumRedeliveries(number("max_redeliveries"));
        if (service.containsKey("redelivery_delay")) {
            policy.setInitialRedeliveryDelay(millis("redelivery_delay"));
            policy.setRedeliveryDelay(millis("redelivery_delay"));
        }
        var connection = factory.createConnection();
        var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
        var queue = session.createQueue(service.get("topic"));
        if (service.containsKey("queues")) consume(session.createConsumer(queue));
        connection.start();
        if (service.containsKey("queue")) produce(session, session.createProducer(queue));
        Thread.sleep(Long.MAX_VALUE);
    }

    static void observe(String outcome) {
        System.out.println("observed: " + outcome);
    }

    static int number(String key) {
        return Integer.parseInt(service.get(key));
    }

    static long millis(String key) {
        String time = service.getOrDefault(key, "0ms");
        return Long.parseLong(time.replaceAll("m?s", "")) * (time.endsWith("ms") ? 1 : 1000);
    }

    /** The time for which a send has blocked is not made up for. */
    static void produce(Session session, MessageProducer producer) throws Exception {
        if ("false".equals(service.get("persistent"))) producer.setDeliveryMode(DeliveryMode.NON_PERSISTENT);
        long interval = 1000 / Long.parseLong(service.get("rate").replace("/s", ""));
        long due = System.currentTimeMillis(), end = due + 1000 * Long.parseLong(service.get("seconds"));
        for (; due < end; due = Math.max(due + interval, System.currentTimeMillis())) {
            Thread.sleep(Math.max(0, due - System.currentTimeMillis()));
            producer.send(session.createTextMessage("order"));
            observe("sent");
        }
    }

    static void consume(MessageConsumer consumer) throws JMSException {
        var failing = List.of(service.getOrDefault("fails", "").split("\\D+"));
        var processed = new HashSet<String>();
        consumer.setMessageListener(message -> {
            String id;
            try {
                id = message.getJMSMessageID();
                Thread.sleep(millis("process"));
            } catch (JMSException | InterruptedException error) {
                throw new AssertionError(error);
            }
            // The id of a built-in producer's message ends with its number.
            if (failing.contains(id.substring(id.lastIndexOf(':') + 1))) {
                observe("failed");
                throw new RuntimeException("the message always fails");
            }
            observe(processed.add(id) ? "processed" : "processed again");
        });
    }
}
