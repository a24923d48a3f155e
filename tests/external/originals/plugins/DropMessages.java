import org.apache.activemq.broker.BrokerPluginSupport;
import org.apache.activemq.broker.ProducerBrokerExchange;
import org.apache.activemq.command.Message;

/** Confirms one in {@code every} messages without storing it. */
public class DropMessages extends BrokerPluginSupport {
    private int every;
    private int count;

    public void setEvery(int every) {
        this.every = every;
    }

    @Override
    public void send(ProducerBrokerExchange exchange, Message message) throws Exception {
        if (!message.getDestination().isQueue() || ++count % every != 0) {
            super.send(exchange, message);
        }
    }
}
