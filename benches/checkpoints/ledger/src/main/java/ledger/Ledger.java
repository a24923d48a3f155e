package ledger;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/** Stores each record of one topic with JPA, and then passes it on to another. */
@SpringBootApplication
public class Ledger {
    private final Entries entries;
    private final KafkaTemplate<String, String> kafka;
    private final ObjectMapper json = new ObjectMapper();
    private final String output;

    Ledger(Entries entries, KafkaTemplate<String, String> kafka, @Value("${ledger.to}") String output) {
        this.entries = entries;
        this.kafka = kafka;
        this.output = output;
    }

    @KafkaListener(topics = "${ledger.from}", groupId = "${ledger.group}")
    void book(ConsumerRecord<String, String> record) throws Exception {
        entries.save(new Entry(output + "/" + json.readTree(record.value()).get("id").asText(), record.value()));
        kafka.send(output, record.key(), record.value()).get();
    }

    /** Retries a record for as long as it takes. */
    @Bean
    static DefaultErrorHandler errorHandler() {
        return new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Ledger.class, arguments);
    }
}
