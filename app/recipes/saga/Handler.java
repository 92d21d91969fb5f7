package recipes.saga;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import recipes.Database;

// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
record Handler(Database db) {
  interface Services {
    /**
     * Calls a step's service: true if done, false if refused. Throws if unsure.
     * The service must act once for each key, and repeat its first answer.
     */
    boolean call(String step, String orderId, String key) throws IOException;
  }

  private record Next(String done, String refused) {}

  /** The next state after each step. Shipping cannot be undone, so it is last. */
  private static final Map<String, Next> STEPS = Map.of(
      "reserve", new Next("charge", "cancelled"),
      "charge", new Next("ship", "release"),
      "ship", new Next("completed", "refund"),
      // Compensations, in reverse order.
      "refund", new Next("release", "needs-attention"),
      "release", new Next("cancelled", "needs-attention"));

  /** Starts or resumes an order's saga, and returns how it ended. */
  String run(String orderId, Services services) throws SQLException, IOException {
    db.update(
        "insert into sagas (order_id, state) values (?, 'reserve') on conflict do nothing",
        orderId);
    while (true) {
      // A service may forget a key after 24 hours, so a person must finish an old step.
      String state = db.first(
          """
          select case
            when state not in ('completed', 'cancelled')
              and updated_at < now() - interval '23 hours' then 'needs-attention'
            else state
          end as state
          from sagas where order_id = ?
          """, row -> row.getString(1), orderId).orElseThrow();
      Next next = STEPS.get(state);
      if (next == null) {
        return state;
      }

      // A timeout throws and leaves the state, so the step is retried with this key.
      String key = orderId + ":" + state;
      boolean isDone = services.call(state, orderId, key);

      // If another coordinator has moved on, this changes nothing.
      db.update(
          """
          update sagas set state = ?, updated_at = now()
          where order_id = ? and state = ?
          """, isDone ? next.done() : next.refused(), orderId, state);
    }
  }

  /** The sagas that have stopped half way. Run each again, on a timer. */
  List<String> stalled() throws SQLException {
    return db.list(
        """
        select order_id from sagas
        where state not in ('completed', 'cancelled', 'needs-attention')
          and updated_at < now() - interval '1 minute'
        """, row -> row.getString(1));
  }
}
