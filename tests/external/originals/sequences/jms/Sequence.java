import java.util.*;
import java.util.concurrent.*;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Runs the sequences that the variable SEQUENCES names, and prints their calls as clients/sequence.py does. */
final class Sequence {
    private static final int CONCURRENT_SEQUENCES = 8;
    private static final int MAX_LINE = 1900;
    /** The time in which all effects of a call reach the client, in milliseconds. */
    private static final long PAUSE = Long.parseLong(System.getenv().getOrDefault("PAUSE", "20"));

    interface Action {
        void run() throws Exception;
    }

    final String name;
    /** The beginning of all names of destinations and clients, which keeps sequences apart. */
    final String prefix;
    /** The exceptions that the broker has sent without a call to fail. */
    final Queue<Exception> asynchronous = new ConcurrentLinkedQueue<>();
    /** The messages that listeners have had since the last call. */
    final Queue<Object> listened = new ConcurrentLinkedQueue<>();
    private final Random random;
    private final List<String> lines = new ArrayList<>();

    private Sequence(String name) {
        this.name = name;
        prefix = name.replace("/", "") + "-";
        // The first draws of neighbouring seeds are alike.
        random = new Random(new SplittableRandom(name.hashCode()).nextLong());
    }

    @SafeVarargs
    final <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Makes a call, waits for its effects, and records its result or its exception. */
    void call(String request, String arguments, Callable<Object> call) throws InterruptedException {
        Object result;
        try {
            result = call.call();
        } catch (Exception error) {
            result = describe(error);
        }
        Thread.sleep(PAUSE);
        Map<String, Object> response = new TreeMap<>();
        response.put("result", result);
        for (Exception error; (error = asynchronous.poll()) != null; ) {
            response.put("asynchronous", describe(error));
        }
        if (!listened.isEmpty()) {
            response.put("listened", List.copyOf(listened));
            listened.clear();
        }
        String line = json(List.of(request, arguments, response)).replace(prefix, "")
                .replaceAll("ID:[\\w.-]+-\\d+-\\d+-\\d+:\\d+", "ID").replaceAll("tcp://[\\w.:-]+", "PEER");
        for (int start = 0; start < line.length(); start += MAX_LINE) {
            String part = line.substring(start, Math.min(line.length(), start + MAX_LINE));
            lines.add((start == 0 ? "step " : "more ") + name + " |" + part + "|");
        }
    }

    void run(String request, String arguments, Action action) throws InterruptedException {
        call(request, arguments, () -> {
            action.run();
            return null;
        });
    }

    private static Map<String, Object> describe(Exception error) {
        return Map.of("exception", error.getClass().getName(), "text", String.valueOf(error.getMessage()));
    }

    private static String json(Object value) {
        if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream().map(it -> json(it.getKey()) + ":" + json(it.getValue())).sorted()
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof List<?> list) {
            return list.stream().map(Sequence::json).collect(Collectors.joining(",", "[", "]"));
        }
        if (value == null || value instanceof Boolean || value instanceof Integer) {
            return String.valueOf(value);
        }
        return value.toString().chars()
                .mapToObj(it -> it < ' ' || it > '~' || it == '"' || it == '\\'
                        ? "\\u%04x".formatted(it) : "" + (char) it)
                .collect(Collectors.joining("", "\"", "\""));
    }

    private Sequence perform() {
        try {
            Families.ALL.get(name.split("/")[0]).run(new Calls(this));
        } catch (Exception error) {
            lines.add("error " + name + " " + error + " at " + error.getStackTrace()[0]);
        }
        return this;
    }

    /** Expands words such as `queue/17` and `100..120`. A range of seeds applies to every family. */
    private static Set<String> select(String selection) {
        Set<String> names = new LinkedHashSet<>();
        for (String word : selection.trim().split("\\s+")) {
            String[] range = word.split("\\.\\.");
            if (range.length == 1) {
                names.add(word);
                continue;
            }
            for (int seed = Integer.parseInt(range[0]); seed < Integer.parseInt(range[1]); seed++) {
                for (String family : Families.ALL.keySet()) {
                    names.add(family + "/" + seed);
                }
            }
        }
        return names;
    }

    public static void main(String[] arguments) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(CONCURRENT_SEQUENCES);
        Function<String, Future<Sequence>> start = name -> pool.submit(new Sequence(name)::perform);
        long count = 0;
        for (Future<Sequence> result : select(System.getenv("SEQUENCES")).stream().map(start).toList()) {
            result.get().lines.forEach(System.out::println);
            count += result.get().lines.stream().filter(it -> it.startsWith("step")).count();
        }
        // The pool's threads keep the process alive, since a service that exits is started again.
        System.out.println("finished " + count + " requests");
    }
}
