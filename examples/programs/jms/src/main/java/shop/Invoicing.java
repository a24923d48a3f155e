package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.messaging.handler.annotation.SendTo;

/** Writes an invoice for each order. */
@SpringBootApplication
public class Invoicing {
    private static final long PRICING_MS = 200;

    /** Spring sends the result in the listener's session, and so in its transaction if it has one. */
    @JmsListener(destination = "orders")
    @SendTo("invoices")
    String invoice(String order) throws InterruptedException {
        Thread.sleep(PRICING_MS);
        return order;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Invoicing.class, arguments);
    }
}
