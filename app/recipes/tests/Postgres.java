package recipes.tests;

import java.net.URI;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Translates the tests' URL of PostgreSQL for JDBC. */
final class Postgres {
  private Postgres() {}

  static DataSource at(String url) {
    var source = new PGSimpleDataSource();
    source.setUrl(url.replaceFirst("^\\w+://([^@/]*@)?", "jdbc:postgresql://")
        .replace("application_name=", "ApplicationName="));
    String login = URI.create(url).getUserInfo();
    if (login != null) {
      String[] parts = login.split(":", 2);
      source.setUser(parts[0]);
      source.setPassword(parts.length == 2 ? parts[1] : null);
    }
    return source;
  }
}
