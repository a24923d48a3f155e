// Spring Kafka with asynchronous acknowledgements: acknowledges an order when its invoice is stored.
import java.util.Map;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.AcknowledgingMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;

public class Service {
    public static void main(String[] arguments) {
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
        String servers = System.getenv("KAFKA_BOOTSTRAP");
        Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers);
        Map<String, Object> consumerConfig = Map.of("bootstrap.servers", servers, "group.id", "billing", "auto.offset.reset", "earliest",
                "partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        var invoices = new KafkaProducer<>(producerConfig, new ByteArraySerializer(), new ByteArraySerializer());

        AcknowledgingMessageListener<byte[], byte[]> bill = (order, acknowledgment) ->
                invoices.send(new ProducerRecord<>("invoices", order.key(), order.value()), (stored, error) -> {
                    if (error != null) {
                        error.printStackTrace();
                        Runtime.getRuntime().halt(1);
                    }
                    acknowledgment.acknowledge();
                });
        var properties = new ContainerProperties("orders");
        properties.setAckMode(ContainerProperties.AckMode.MANUAL);
        properties.setAsyncAcks(true);
        properties.setMessageListener(bill);
        var consumers = new DefaultKafkaConsumerFactory<>(consumerConfig, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        new KafkaMessageListenerContainer<>(consumers, properties).start();
    }
}
