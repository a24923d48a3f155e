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
        var ledger = results.resolve("ledger.jsonl");
        run(scenario, List.of("--seeds=" + seeds, "--fail-fast", "--out=" + results, "--ledger=" + ledger), options);
    }

    /**
     * Tries each failure at each step of the scenario's programs. The failing runs stay in {@code target/crash-points}.
     *
     * @param options further options of {@code odradek sweep}, such as {@code --fail-fast}
     * @throws AssertionError with the table of steps by failures
     * @throws IOException if the scenario is invalid or a run broke
     */
    static void crashPoints(String scenario, String... options) throws IOException, InterruptedException {
        run(scenario, List.of("--crash-points", "--out=target/crash-points"), options);
    }

    private static void run(String scenario, List<String> mode, String... options) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(System.getenv().getOrDefault("ODRADEK", "odradek"), "sweep", scenario));
        command.addAll(mode);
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
