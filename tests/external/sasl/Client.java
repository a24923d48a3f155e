import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client in Java. suite.py describes its variables and its output. */
public class Client {
    static final TopicPartition PARTITION = new TopicPartition("payloads", 0);

    public static void main(String[] arguments) throws InterruptedException {
        for (String name : System.getenv("CASES").split(" ")) {
            try {
                System.out.println(name + ": " + roundTrip(name.split("/")[0], name.split("/")[1]));
            } catch (ExecutionException | KafkaException error) {
                Throwable cause = error;
                while (cause.getCause() != null) {
                    cause = cause.getCause();
                }
                System.out.println(name + ": " + cause);
            }
        }
        Thread.sleep(1000 * Long.parseLong(System.getenv("STAY")));
    }

    static Map<String, Object> settings(String mechanism, String variant) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        String password = System.getenv("PASSWORD") + (variant.equals("wrong") ? "x" : "");
        Map<String, Object> settings = new HashMap<>();
        settings.put("bootstrap.servers", System.getenv("BOOTSTRAP"));
        settings.put("security.protocol", "SASL_SSL");
        settings.put("sasl.mechanism", mechanism);
        settings.put("sasl.jaas.config",
            "org.apache.kafka.common.security." + module + " required username=\"billing\" password=\"" + password + "\";");
        settings.put("ssl.enabled.protocols", variant.equals("tls-1.2") ? "TLSv1.2" : "TLSv1.3");
        boolean isTrusted = !variant.equals("untrusted");
        settings.put("ssl.truststore.location", System.getenv(isTrusted ? "TRUSTSTORE" : "OTHER_CA"));
        settings.put("ssl.truststore.type", isTrusted ? "JKS" : "PEM");
        return settings;
    }

    static String roundTrip(String mechanism, String variant) throws ExecutionException, InterruptedException {
        Map<String, Object> settings = settings(mechanism, variant);
        List<String> values = new ArrayList<>();
        List<Future<RecordMetadata>> results = new ArrayList<>();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int index = 0; index < Integer.parseInt(System.getenv("RECORDS")); index++) {
                values.add(String.format("%-100000s", mechanism + " " + variant + " " + index));
                results.add(producer.send(new ProducerRecord<>(PARTITION.topic(), 0, null, values.get(index))));
                results.get(0).get();
            }
        }
        List<String> read = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, results.get(0).get().offset());
            while (read.size() < values.size()) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            }
        }
        return read.equals(values) ? "ok" : "other records were read";
    }
}
