import java.util.Map;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** Accepts every new topic, and prints its name. */
public class PrintTopics implements CreateTopicPolicy {
    @Override
    public void validate(RequestMetadata request) {
        System.out.println("the plugin saw the topic " + request.topic());
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void close() {}
}
