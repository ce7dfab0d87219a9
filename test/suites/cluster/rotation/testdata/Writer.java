import java.io.FileOutputStream;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/** Inserts rows over new JDBC connections to DATABASE_URL, and appends each outcome to /results/attempts. */
public class Writer {
    private static ServerSocket readiness;

    public static void main(String[] arguments) throws Exception {
        try (FileOutputStream results = new FileOutputStream("/results/attempts", true)) {
            while (true) {
                String outcome = "ok";
                try (Connection connection = DriverManager.getConnection(System.getenv("DATABASE_URL"))) {
                    connection.createStatement().execute("INSERT INTO writes DEFAULT VALUES");
                    if (readiness == null) {
                        readiness = new ServerSocket(8080, 4096);
                    }
                } catch (SQLException e) {
                    outcome = e.toString();
                }
                results.write((outcome + "\n").getBytes());
                Thread.sleep(500);
            }
        }
    }
}
