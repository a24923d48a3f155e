package shop;

import jakarta.persistence.EntityManager;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Stores each order, and announces it in the topic `orders`. */
@SpringBootApplication
@RestController
public class Orders {
    private final EntityManager database;
    private final Announcer announcer;

    Orders(EntityManager database, Announcer announcer) {
        this.database = database;
        this.announcer = announcer;
    }

    @PostMapping("/orders")
    @Transactional
    public void place(@RequestBody Purchase order) throws Exception {
        // A client repeats a request whose response it has not got.
        if (database.find(Purchase.class, order.id) == null) {
            database.persist(order);
            announcer.announce(order);
        }
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Orders.class, arguments);
    }
}
