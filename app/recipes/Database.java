package recipes;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs statements on one JDBC connection. Create one for each request. */
public final class Database {
  /** Makes a value from a JDBC object. */
  public interface Mapper<S, T> {
    /** Returns the value. */
    T map(S source) throws SQLException;
  }

  private final Connection connection;
  private boolean hasFailed;

  /** Takes a connection in autocommit mode. The caller closes it. */
  public Database(Connection connection) throws SQLException {
    this.connection = connection;
    requireAutocommit();
  }

  /** Returns the number of rows that a statement changed. */
  public int update(String sql, Object... values) throws SQLException {
    return execute(sql, values, PreparedStatement::executeUpdate);
  }

  /** Returns a statement's first row. */
  public <T> Optional<T> first(String sql, Mapper<ResultSet, T> row, Object... values)
      throws SQLException {
    return list(sql, row, values).stream().findFirst();
  }

  /** Returns a statement's rows. */
  public <T> List<T> list(String sql, Mapper<ResultSet, T> row, Object... values)
      throws SQLException {
    return execute(sql, values, statement -> {
      try (var rows = statement.executeQuery()) {
        var mapped = new ArrayList<T>();
        while (rows.next()) {
          mapped.add(row.map(rows));
        }
        return mapped;
      }
    });
  }

  /** Begins a transaction. Use it in a try-with-resources statement. */
  public Transaction begin() throws SQLException {
    requireAutocommit();
    connection.setAutoCommit(false);
    hasFailed = false;
    return new Transaction();
  }

  /** An open transaction. Closing it rolls back what was not committed. */
  public final class Transaction implements AutoCloseable {
    /** Commits, or throws. */
    public void commit() throws SQLException {
      // If a statement's error was caught, COMMIT would roll back and throw nothing.
      if (hasFailed) {
        throw new SQLException("a statement of this transaction has failed");
      }
      connection.commit();
    }

    @Override
    public void close() throws SQLException {
      // Roll back first: switching autocommit on would commit.
      connection.rollback();
      connection.setAutoCommit(true);
    }
  }

  private void requireAutocommit() throws SQLException {
    if (!connection.getAutoCommit()) {
      throw new SQLException("autocommit is off, or a transaction is already open");
    }
  }

  private <T> T execute(String sql, Object[] values, Mapper<PreparedStatement, T> run)
      throws SQLException {
    try (var statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      return run.map(statement);
    } catch (SQLException error) {
      hasFailed = true;
      throw error;
    }
  }
}
