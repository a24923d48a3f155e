import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.regex.Pattern;

/** A cluster of `odradek serve`, whose brokers crash when a test says so. */
final class Cluster implements AutoCloseable {
    private final Process process;
    private final HttpClient http = HttpClient.newHttpClient();
    private final String control;
    final String bootstrapServers;

    Cluster() throws IOException {
        String program = System.getenv().getOrDefault("ODRADEK", "odradek");
        process = new ProcessBuilder(program, "serve", "--json", "--controllers", "1", "--port", "0",
                "--controller-port", "0", "--control", "127.0.0.1:0", "--short-timeouts", "--stop-on-eof")
                .redirectError(ProcessBuilder.Redirect.DISCARD).start();
        String ready = new BufferedReader(new InputStreamReader(process.getInputStream())).readLine();
        if (ready == null) {
            throw new IOException(program + " did not start; try: " + program + " serve --controllers 1");
        }
        control = text(ready, "control");
        bootstrapServers = text(ready, "bootstrap");
    }

    /** Creates a topic with three replicas, two of which must have a record that is written with acks=all. */
    void createTopic(String name, int partitions) throws IOException, InterruptedException {
        String topic = "{\"name\": \"" + name + "\", \"partitions\": " + partitions
                + ", \"config\": {\"min.insync.replicas\": \"2\"}}";
        ask(request("topics").POST(HttpRequest.BodyPublishers.ofString(topic)));
    }

    /** The processes that `node` means die, such as `leader(orders/0)`, and start again after this time. */
    void crash(String node, String duration) throws IOException, InterruptedException {
        String fault = "{\"kind\": \"crash\", \"node\": \"" + node + "\", \"for\": \"" + duration + "\"}";
        ask(request("faults").POST(HttpRequest.BodyPublishers.ofString(fault)));
    }

    /** Waits until all brokers run and all replicas are in sync, for at most a minute. */
    void waitUntilHealthy() throws IOException, InterruptedException {
        waitUntilHealthy(Duration.ofMinutes(1));
    }

    /** Waits until all brokers run and all replicas are in sync, and fails after `timeout`. */
    void waitUntilHealthy(Duration timeout) throws IOException, InterruptedException {
        long start = System.nanoTime();
        String state;
        while (!(state = ask(request("state"))).matches("(?s).*\"healthy\":\\s*true.*")) {
            if (System.nanoTime() - start > timeout.toNanos()) {
                throw new IOException("timed out: not healthy after " + timeout.toSeconds() + " s: " + state);
            }
            Thread.sleep(100);
        }
    }

    /** `pass`, or `fail` if the brokers broke a promise of Kafka's. */
    String verdict() throws IOException, InterruptedException {
        return text(ask(request("verdict")), "verdict");
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + control + "/v1/" + path))
                .header("Content-Type", "application/json");
    }

    private String ask(HttpRequest.Builder request) throws IOException, InterruptedException {
        var answer = http.send(request.build(), BodyHandlers.ofString());
        if (answer.statusCode() >= 400) {
            throw new IOException(text(answer.body(), "error"));
        }
        return answer.body();
    }

    private static String text(String json, String key) {
        var found = Pattern.compile("\"" + key + "\":\\s*\"([^\"]*)\"").matcher(json);
        return found.find() ? found.group(1) : json;
    }

    @Override
    public void close() throws InterruptedException {
        process.destroy();
        process.waitFor();
    }
}
