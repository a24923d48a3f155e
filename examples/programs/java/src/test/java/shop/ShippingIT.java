package shop;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged service in simulated time. */
class ShippingIT {
    @Test
    void everyOrderIsShippedWhenTheWarehouseRestarts(@TempDir Path results) throws Exception {
        Odradek.sweep(results, "scenario.toml", 2, "--variant=fixed");
    }

    @Test
    void theDefaultErrorHandlerLosesOrdersWhenTheWarehouseRestarts(@TempDir Path results) {
        var failure = assertThrows(AssertionError.class, () -> Odradek.sweep(results, "scenario.toml", 2, "--variant=buggy")).getMessage();
        assertTrue(failure.contains("flow/missing") && failure.contains("run scenario.toml --seed"), failure);
    }

    @Test
    void crashPointsFindTheStepAtWhichTheDefaultErrorHandlerLosesAnOrder() {
        var failure = assertThrows(AssertionError.class, () -> Odradek.crashPoints("scenario.toml", "--variant=buggy", "--fail-fast"));
        assertTrue(failure.getMessage().contains("LOST"), failure.getMessage());
    }
}
