import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Is an acknowledged order still there when the leader that took it is gone? */
class OrdersTest {
    @Test
    void ordersSurviveACrashOfTheirLeader() throws Exception {
        try (var cluster = new Cluster()) {
            cluster.createTopic("orders", 1);
            List<String> placed = IntStream.range(0, 40).mapToObj(number -> "order " + number).toList();
            try (var orders = new Orders(cluster.bootstrapServers, "all")) {
                for (String order : placed) {
                    if (order.equals("order 20")) {
                        cluster.crash("leader(orders/0)", "3s");
                    }
                    orders.place(order);
                }
                cluster.waitUntilHealthy();
                assertEquals(placed, orders.stored());
            }
            assertEquals("pass", cluster.verdict());
        }
    }
}
