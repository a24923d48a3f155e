import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does the work of the Python example with the Java client and no framework: an invoice for each order, and then a commit. */
public class Invoices {
    public static void main(String[] arguments) {
        var settings = new Properties();
        settings.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP"));
        var invoices = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        settings.put("group.id", "billing");
        settings.put("auto.offset.reset", "earliest");
        settings.put("enable.auto.commit", "false");
        settings.put("session.timeout.ms", "6000");
        var orders = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        orders.subscribe(List.of("orders"));
        while (true) {
            var batch = orders.poll(Duration.ofSeconds(1));
            batch.forEach(order -> invoices.send(new ProducerRecord<>("invoices", order.key(), order.value())));
            invoices.flush();
            try {
                if (!batch.isEmpty()) orders.commitSync();
            } catch (CommitFailedException | RebalanceInProgressException error) {
                System.err.println("the group has rebalanced, so the batch is read again");
            }
        }
    }
}
