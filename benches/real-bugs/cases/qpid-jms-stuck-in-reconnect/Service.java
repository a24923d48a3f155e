// Qpid JMS with failover: acknowledges an order after the broker has accepted its invoice.
import java.net.URI;
import javax.jms.Connection;
import javax.jms.JMSException;
import javax.jms.Message;
import javax.jms.MessageConsumer;
import javax.jms.MessageProducer;
import javax.jms.Session;
import org.apache.qpid.jms.JmsConnectionFactory;

public class Service {
    public static void main(String[] arguments) throws JMSException {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
        URI broker = URI.create(System.getenv("AMQP_URL"));
        String url = "failover:(amqp://%s:%d)?failover.maxReconnectDelay=5000".formatted(broker.getHost(), broker.getPort());
        Connection connection = new JmsConnectionFactory(url).createConnection();
        connection.setExceptionListener(Service::fail);
        Session session = connection.createSession(Session.CLIENT_ACKNOWLEDGE);
        MessageProducer invoices = session.createProducer(session.createQueue("invoices"));
        MessageConsumer orders = session.createConsumer(session.createQueue("orders"));
        connection.start();

        while (true) {
            Message order = orders.receive();
            invoices.send(session.createTextMessage(order.getBody(String.class)));
            order.acknowledge();
        }
    }

    private static void fail(Throwable error) {
        error.printStackTrace();
        System.exit(1);
    }
}
