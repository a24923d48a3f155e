package shop;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.MediaType;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.client.RestClient;

/** Reserves the goods of each order at the warehouse, and then announces the shipment. */
@SpringBootApplication
public class Shipping {
    private final KafkaTemplate<String, String> kafka;
    private final RestClient warehouse;

    Shipping(KafkaTemplate<String, String> kafka, @Value("${warehouse.url}") String warehouseUrl) {
        var requests = new SimpleClientHttpRequestFactory();
        requests.setConnectTimeout(Duration.ofSeconds(2));
        requests.setReadTimeout(Duration.ofSeconds(2));
        this.kafka = kafka;
        this.warehouse = RestClient.builder().baseUrl(warehouseUrl).requestFactory(requests).build();
    }

    /** Throws if a step fails, so that the order is delivered again. */
    @KafkaListener(topics = "orders", groupId = "shipping")
    void ship(ConsumerRecord<String, String> order) throws ExecutionException, InterruptedException {
        warehouse.post().uri("/reservations").contentType(MediaType.APPLICATION_JSON).body(order.value()).retrieve().toBodilessEntity();
        kafka.send("shipments", order.key(), order.value()).get();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shipping.class, arguments);
    }
}
