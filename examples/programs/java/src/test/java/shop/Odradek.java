package shop;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs a scenario as a test. The environment variable ODRADEK names the program, if it is not in the PATH. */
final class Odradek {
    private Odradek() {}

    /**
     * Runs the seeds from 0 to {@code seeds - 1}, and stops at the first failure.
     *
     * @param results an empty folder for the sweep's files
     * @param options further options of {@code odradek sweep}, such as {@code --variant=NAME}
     * @throws AssertionError with the verdict, the service's last lines, and the command that repeats the run
     * @throws IOException if the scenario is invalid or a run broke
     */
    static void sweep(Path results, String scenario, int seeds, String... options) throws IOException, InterruptedException {
        var program = System.getenv().getOrDefault("ODRADEK", "odradek");
        var command = new ArrayList<>(List.of(program, "sweep", scenario, "--seeds=" + seeds, "--fail-fast"));
        command.addAll(List.of("--out=" + results, "--ledger=" + results.resolve("ledger.jsonl")));
        command.addAll(List.of(options));
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var output = scenario + "\n" + new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        switch (process.waitFor()) {
            case 0 -> System.out.print(output);
            case 1 -> throw new AssertionError(output);
            default -> throw new IOException(output);
        }
    }
}
