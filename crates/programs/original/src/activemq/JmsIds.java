import org.apache.activemq.broker.BrokerPluginSupport;
import org.apache.activemq.broker.ProducerBrokerExchange;
import org.apache.activemq.broker.TransportConnector;
import org.apache.activemq.command.Message;
import org.apache.activemq.command.MessageId;
import org.apache.activemq.command.ProducerId;

/**
 * Gives the messages of built-in JMS producers ids in the form of OpenWire, such as ID:shop-0:17@ID:broker-1-2-3:4:0:1:5.
 *
 * These producers speak AMQP, and ActiveMQ closes a STOMP connection that acknowledges a message with an id of AMQP.
 */
public class JmsIds extends BrokerPluginSupport {
    /** The name of the connector of these producers. */
    static final String CONNECTOR = "jms";

    @Override
    public void send(ProducerBrokerExchange exchange, Message message) throws Exception {
        MessageId id = message.getMessageId();
        var connector = exchange.getConnectionContext().getConnector();
        if (connector instanceof TransportConnector it && it.getName().equals(CONNECTOR) && id.getTextView() != null) {
            var producer = new ProducerId(id.getProducerId());
            producer.setConnectionId(id + "@" + producer.getConnectionId());
            message.setMessageId(new MessageId(producer, id.getProducerSequenceId()));
        }
        super.send(exchange, message);
    }
}
