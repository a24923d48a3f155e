// RabbitMQ's Java client with NIO and automatic recovery: acknowledges an order after the confirm of its invoice.
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.TopologyRecoveryException;
import com.rabbitmq.client.impl.DefaultExceptionHandler;

public class Service {
    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv("AMQP_URL"));
        factory.useNio();
        factory.setRequestedHeartbeat(10);
        factory.setChannelRpcTimeout(30_000);
        factory.setExceptionHandler(new DefaultExceptionHandler() {
            @Override
            public void handleChannelRecoveryException(Channel channel, Throwable error) {
                fail(error);
            }

            @Override
            public void handleTopologyRecoveryException(Connection connection, Channel channel, TopologyRecoveryException error) {
                fail(error);
            }
        });
        Channel channel = factory.newConnection().createChannel();
        channel.addShutdownListener(cause -> {
            // The client recovers only from the failure of a whole connection.
            if (!cause.isHardError()) fail(cause);
        });
        channel.confirmSelect();
        channel.basicQos(10);
        channel.basicConsume("orders", false, (tag, order) -> bill(channel, order), tag -> fail("the subscription has ended"));
        Thread.currentThread().join();
    }

    private static void bill(Channel channel, Delivery order) {
        try {
            channel.basicPublish("", "invoices", MessageProperties.PERSISTENT_BASIC, order.getBody());
            if (!channel.waitForConfirms(30_000)) fail("the invoice was not confirmed");
            channel.basicAck(order.getEnvelope().getDeliveryTag(), false);
        } catch (Exception error) {
            fail(error);
        }
    }

    private static void fail(Object reason) {
        System.err.println("exiting: " + reason);
        System.exit(1);
    }
}
