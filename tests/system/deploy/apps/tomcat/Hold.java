// The application for Tomcat.
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;

public class Hold extends HttpServlet {
  @Override
  protected void doPost(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    try (var gate = URI.create("http://127.0.0.1:9000/").toURL().openStream()) {
      gate.transferTo(response.getOutputStream());
    }
  }
}
