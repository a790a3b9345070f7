// Starts slowly: it has no port for 2 seconds, and then responds with 503 for 2 seconds.
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.Executors;

public class Server {
  static volatile int status = 503;

  public static void main(String[] arguments) throws Exception {
    Thread.sleep(2000);
    HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
    server.setExecutor(Executors.newFixedThreadPool(4));
    server.createContext("/", exchange -> {
      if (exchange.getRequestURI().getPath().equals("/hold")) {
        byte[] body = URI.create("http://127.0.0.1:9000/").toURL().openStream().readAllBytes();
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      } else {
        exchange.sendResponseHeaders(status, -1);
      }
      exchange.close();
    });
    Runtime.getRuntime().addShutdownHook(new Thread(() -> server.stop(5)));
    server.start();
    Thread.sleep(2000);
    status = 200;
  }
}
