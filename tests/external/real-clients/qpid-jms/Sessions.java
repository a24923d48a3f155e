import jakarta.jms.*;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.qpid.jms.JmsConnectionFactory;

/** Prints the results of transactions, browsers, groups, temporary topics and no-local. The argument is an `amqp://` URL. */
public class Sessions {
  public static void main(String[] arguments) throws Exception {
    ConnectionFactory factory = new JmsConnectionFactory(arguments[0]);
    try (Connection connection = factory.createConnection(); Connection other = factory.createConnection()) {
      connection.start();
      other.start();
      Session plain = other.createSession(Session.AUTO_ACKNOWLEDGE);
      Session session = connection.createSession(Session.SESSION_TRANSACTED);
      Queue in = session.createQueue("in"), out = session.createQueue("out");

      send(session, in, "dropped");
      session.rollback();
      send(session, in, "a", "b", "c", "d");
      print("before the commit", browse(plain, in));
      session.commit();
      print("after the commit", browse(plain, in));

      MessageConsumer consumer = session.createConsumer(in);
      print("received", receive(consumer, 2));
      send(session, out, "dropped");
      session.rollback();
      print("after a rollback", receive(consumer, 4));
      session.rollback();
      print("again", receive(consumer, 1));
      send(session, out, "result");
      consumer.close();
      session.commit();
      print("left", browse(plain, in));
      print("results", browse(plain, out));

      try (Connection closed = factory.createConnection()) {
        closed.start();
        Session open = closed.createSession(Session.SESSION_TRANSACTED);
        receive(open.createConsumer(out), 1);
        send(open, out, "dropped");
      }
      print("after a close", receive(plain.createConsumer(out), 2));

      Queue groups = plain.createQueue("groups");
      MessageConsumer first = plain.createConsumer(groups), second = plain.createConsumer(groups);
      MessageProducer producer = plain.createProducer(groups);
      producer.setDeliveryMode(DeliveryMode.NON_PERSISTENT);
      for (String text : List.of("x1", "x2", "y1", "x3", "y2")) {
        Message message = plain.createTextMessage(text);
        message.setStringProperty("JMSXGroupID", text.substring(0, 1));
        producer.send(message);
      }
      print("first", receive(first, 5));
      print("second", receive(second, 5));

      TemporaryTopic topic = plain.createTemporaryTopic();
      MessageConsumer all = plain.createConsumer(topic), foreign = plain.createConsumer(topic, null, true);
      send(plain, topic, "own");
      send(session, topic, "foreign");
      session.commit();
      print("temporary topic", receive(all, 2));
      print("no-local", receive(foreign, 2));
    }
  }

  static void send(Session session, Destination destination, String... texts) throws JMSException {
    try (MessageProducer producer = session.createProducer(destination)) {
      for (String text : texts) producer.send(session.createTextMessage(text));
    }
  }

  static List<String> browse(Session session, Queue queue) throws JMSException {
    List<String> texts = new ArrayList<>();
    try (QueueBrowser browser = session.createBrowser(queue)) {
      for (Object message : Collections.list((java.util.Enumeration<?>) browser.getEnumeration())) {
        texts.add(((TextMessage) message).getText());
      }
    }
    return texts;
  }

  /** Returns up to `count` bodies, each with its delivery count. */
  static List<String> receive(MessageConsumer consumer, int count) throws JMSException {
    List<String> texts = new ArrayList<>();
    for (Message message; texts.size() < count && (message = consumer.receive(500)) != null; ) {
      texts.add(message.getBody(String.class) + "/" + message.getIntProperty("JMSXDeliveryCount"));
    }
    return texts;
  }

  static void print(String label, List<String> texts) {
    System.out.println(label + ": " + String.join(" ", texts));
  }
}
