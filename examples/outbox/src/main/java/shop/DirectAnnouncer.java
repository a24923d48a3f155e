package shop;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/** The bug: the order is committed while its record may still wait in the producer's buffer. */
@Component
@Profile("!outbox")
record DirectAnnouncer(KafkaTemplate<String, String> kafka, ObjectMapper json) implements Announcer {
    @Override
    public void announce(Purchase order) throws Exception {
        kafka.send("orders", order.id, json.writeValueAsString(order));
    }
}
