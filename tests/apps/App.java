// A shop in Java: App DRIVER, with the environment and the log that "run" describes.
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.concurrent.Executors;

public class App {
    private static final HikariDataSource pool = new HikariDataSource();

    public static void main(String[] arguments) throws IOException {
        var scheme = arguments[0].equals("pgjdbc") ? "postgresql" : "mariadb";
        pool.setJdbcUrl("jdbc:" + scheme + "://127.0.0.1:" + System.getenv("STORE_PORT") + "/shop");
        pool.setUsername("shop");
        pool.setPassword(System.getenv("PASSWORD"));
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("SHOP_PORT"))), 128);
        server.createContext("/orders/", App::answer);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
    }

    private static void answer(HttpExchange exchange) throws IOException {
        var id = exchange.getRequestURI().getPath().substring("/orders/".length());
        var isWrite = exchange.getRequestMethod().equals("PUT");
        var sql = isWrite ? "INSERT INTO orders VALUES (?)" : "SELECT 1 FROM orders WHERE id = ?";
        var body = id;
        int status;
        try (var connection = pool.getConnection(); var statement = connection.prepareStatement(sql)) {
            statement.setString(1, id);
            status = !statement.execute() ? 201 : statement.getResultSet().next() ? 200 : 404;
        } catch (SQLException error) {
            status = 500;
            body = error.getMessage();
        }
        if (isWrite) {
            System.out.println(System.currentTimeMillis() + " " + status + " " + id);
        }
        try (exchange) {
            exchange.sendResponseHeaders(status, body.getBytes().length);
            exchange.getResponseBody().write(body.getBytes());
        }
    }
}
