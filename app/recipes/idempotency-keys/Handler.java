package recipes.idempotencykeys;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import recipes.Database;

// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
record Handler(Database db) {
  private static final Gson JSON = new Gson();

  record Response(int status, String chargeId) {}

  private record Stored(String fingerprint, String response) {}

  interface Provider {
    /** Charges once for each key. Returns null if declined; throws if unsure. */
    String charge(String key, long amount) throws IOException;
  }

  /** Handles POST /payments. The key is the client's Idempotency-Key header. */
  Response pay(String customer, String key, long amount, Provider provider)
      throws SQLException, IOException, NoSuchAlgorithmException {
    byte[] request = JSON.toJson(List.of("POST /payments", amount)).getBytes(UTF_8);
    String fingerprint =
        HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(request));

    // Claim a new key, or take over the same request from an attempt that died.
    // The provider may forget its key after 24 hours, so stop an hour before that.
    var providerKey = db.first(
        """
        insert into idempotency_keys as held (customer, key, fingerprint, locked_until)
        values (?, ?, ?, now() + interval '30 seconds')
        on conflict (customer, key) do update set locked_until = excluded.locked_until
        where held.response is null and held.locked_until <= now()
          and held.fingerprint = excluded.fingerprint
          and held.created_at > now() - interval '23 hours'
        returning provider_key
        """, row -> row.getString(1), customer, key, fingerprint);

    if (providerKey.isPresent()) {
      // Every attempt sends the same key, so a takeover does not charge again.
      String chargeId = provider.charge(providerKey.get(), amount);
      var response = new Response(chargeId == null ? 402 : 201, chargeId);
      try (var transaction = db.begin()) {
        // At a stricter level, error 40001 would leave the charge unrecorded.
        db.update("set transaction isolation level read committed");
        // A slow attempt and its successor can both get here. The first one wins.
        int finished = db.update(
            """
            update idempotency_keys set response = ?::jsonb
            where customer = ? and key = ? and response is null
            """, JSON.toJson(response), customer, key);
        if (finished == 1 && chargeId != null) {
          db.update(
              "insert into payments (customer, amount, charge_id) values (?, ?, ?)",
              customer, amount, chargeId);
        }
        transaction.commit();
      }
    }

    var stored = db.first(
        """
        select fingerprint, response from idempotency_keys
        where customer = ? and key = ?
        """, row -> new Stored(row.getString(1), row.getString(2)), customer, key);
    if (stored.isPresent() && !stored.get().fingerprint().equals(fingerprint)) {
      return new Response(422, null);
    }
    return stored.map(Stored::response)
        .map(json -> JSON.fromJson(json, Response.class))
        .orElse(new Response(409, null));
  }
}
