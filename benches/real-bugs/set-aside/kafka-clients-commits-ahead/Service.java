// kafka-clients with automatic commits: every invoice is stored before the next poll, as at-least-once requires.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class Service {
    public static void main(String[] arguments) {
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
        try {
            bill(System.getenv("KAFKA_BOOTSTRAP"));
        } catch (Exception error) {
            // Closing the consumer would commit the unfinished orders.
            error.printStackTrace();
            System.exit(1);
        }
    }

    private static void bill(String servers) throws Exception {
        Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers, "linger.ms", 0);
        Map<String, Object> consumerConfig =
                Map.of("bootstrap.servers", servers, "group.id", "billing", "group.protocol", "consumer", "auto.offset.reset", "earliest");
        var invoices = new KafkaProducer<>(producerConfig, new ByteArraySerializer(), new ByteArraySerializer());
        var orders = new KafkaConsumer<>(consumerConfig, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        orders.subscribe(List.of("orders"));
        while (true) {
            for (var order : orders.poll(Duration.ofSeconds(1))) {
                invoices.send(new ProducerRecord<>("invoices", order.key(), order.value())).get();
            }
        }
    }
}
