package shop;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Runs the packaged service in simulated time. */
class OrdersIT {
    @Test
    void sendingToKafkaDirectlyAnnouncesAnOrderThatIsNeverStored() {
        var failure = assertThrows(
                AssertionError.class, () -> Odradek.crashPoints("scenarios/direct.toml", "--step=COMMIT", "--failure=kill-before"));
        assertTrue(failure.getMessage().contains("publishing-before-the-commit"), failure.getMessage());
    }

    @Test
    void theOutboxLosesNoAnnouncementWhenAProcessIsKilled() throws Exception {
        Odradek.crashPoints("scenarios/outbox.toml", "--failure=kill-before,kill-after");
    }
}
