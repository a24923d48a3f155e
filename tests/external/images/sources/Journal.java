import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.file.*;

/** Creates a file in /data for each request, and lists the files when it is stopped. */
public class Journal {
    public static void main(String[] arguments) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
        server.createContext("/", exchange -> {
            Files.writeString(Path.of("/data", exchange.getRequestURI().getPath()), "");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            for (String name : Path.of("/data").toFile().list()) System.out.println("has " + name);
        }));
        server.start();
    }
}
