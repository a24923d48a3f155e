import jakarta.jms.*;
import java.util.*;
import org.apache.activemq.command.ActiveMQMessage;

/** Builds messages of all types, and describes all that a consumer sees of them except clock times. */
final class Messages {
    static final List<String> TYPES = List.of("text", "bytes", "map", "stream", "object", "plain", "null text");
    private static final List<Object> VALUES =
            List.of(true, (byte) -3, (short) 300, 7, 1L << 40, 1.5f, 2.25, "", "red", "gr\u00fcn \u20ac");

    static Message build(Session session, String type, String text) throws JMSException {
        switch (type) {
            case "text":
                return session.createTextMessage(text);
            case "bytes":
                BytesMessage bytes = session.createBytesMessage();
                bytes.writeUTF(text);
                return bytes;
            case "map":
                MapMessage map = session.createMapMessage();
                map.setString("text", text);
                map.setChar("letter", 'x');
                map.setObject("nested", List.of(1, Map.of("a", 2L)));
                return map;
            case "stream":
                StreamMessage stream = session.createStreamMessage();
                stream.writeString(text);
                stream.writeDouble(0.5);
                return stream;
            case "object":
                return session.createObjectMessage(text);
            case "plain":
                return session.createMessage();
            default:
                return session.createTextMessage();
        }
    }

    /** Sets random headers and properties, and returns their description. */
    static String decorate(Sequence sequence, Session session, Message message) throws JMSException {
        Map<String, Object> set = new TreeMap<>();
        for (String name : List.of("a", "b")) {
            if (sequence.chance(0.6)) {
                set.put(name, sequence.pick(VALUES));
                message.setObjectProperty(name, set.get(name));
            }
        }
        message.setJMSType(sequence.pick(null, "order"));
        message.setJMSCorrelationID(sequence.pick(null, "c1", "ID:c2"));
        message.setJMSReplyTo(sequence.pick(null, session.createQueue("replies"), session.createTopic("news")));
        return set + " " + message.getJMSType() + " " + message.getJMSCorrelationID() + " " + message.getJMSReplyTo();
    }

    static Map<String, Object> describe(Message message) throws JMSException {
        if (message == null) {
            return null;
        }
        Map<String, Object> all = new TreeMap<>();
        for (Object key : Collections.list((Enumeration<?>) message.getPropertyNames())) {
            Object value = message.getObjectProperty((String) key);
            all.put((String) key, value instanceof String || key.equals("n") ? value : typed(value));
        }
        all.remove("sequence");
        all.computeIfPresent("originalExpiration", (key, time) -> !time.equals("Long 0"));
        all.computeIfPresent("dlqDeliveryFailureCause", (key, cause) ->
                cause.toString().replaceAll("(limit|Expiration):.*", ""));
        all.put("body", body(message));
        all.put("id", message.getJMSMessageID());
        all.put("deliveries", message.getIntProperty("JMSXDeliveryCount"));
        all.put("destination", message.getJMSDestination());
        all.put("original", ((ActiveMQMessage) message).getOriginalDestination());
        all.put("persistent", message.getJMSDeliveryMode() == DeliveryMode.PERSISTENT);
        all.put("priority", message.getJMSPriority());
        all.put("expires", message.getJMSExpiration() != 0 ? true : null);
        all.put("type", message.getJMSType());
        all.put("correlation", message.getJMSCorrelationID());
        all.put("reply", message.getJMSReplyTo());
        all.put("group", message.getStringProperty("JMSXGroupID"));
        all.put("first", message.getBooleanProperty("JMSXGroupFirstForConsumer") ? true : null);
        all.values().removeIf(Objects::isNull);
        return all;
    }

    private static String typed(Object value) {
        return value.getClass().getSimpleName() + " " + value;
    }

    private static String body(Message message) throws JMSException {
        String text = null;
        if (message instanceof TextMessage it) {
            text = "text " + it.getText();
        } else if (message instanceof BytesMessage it) {
            it.reset();
            text = "bytes " + it.readUTF();
        } else if (message instanceof MapMessage it) {
            text = "map " + it.getString("text") + it.getChar("letter") + it.getObject("nested");
        } else if (message instanceof StreamMessage it) {
            it.reset();
            text = "stream " + it.readString() + it.readDouble();
        } else if (message instanceof ObjectMessage it) {
            text = "object " + it.getObject();
        }
        return text != null && text.length() > 60 ? text.length() + " characters, hash " + text.hashCode() : text;
    }
}
