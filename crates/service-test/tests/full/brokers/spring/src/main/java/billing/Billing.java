package billing;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** A consumer with Spring Kafka. With FORWARD, it publishes each message with that compression instead. */
@SpringBootApplication
public class Billing {
    private static final String HANDLER = System.getenv().getOrDefault("HANDLER", "add");
    // PostgreSQL reads the message, which saves a JSON library.
    private static final String AMOUNT = "(?::jsonb ->> 'amount')::int";
    private static final String ADD = "update wallet set balance = balance + " + AMOUNT + " where id = 1";
    private static final String OVERWRITE = "update wallet set balance = " + AMOUNT + " where id = 1";

    private final JdbcTemplate database;
    private final TransactionTemplate transactions;
    private final KafkaTemplate<String, String> kafka;

    Billing(JdbcTemplate database, TransactionTemplate transactions, KafkaTemplate<String, String> kafka) {
        this.database = database;
        this.transactions = transactions;
        this.kafka = kafka;
    }

    @KafkaListener(topics = "credits", groupId = "billing")
    void onCredit(String credit) {
        if (System.getenv("FORWARD") != null) {
            kafka.send("credited", credit).join();
            return;
        }
        switch (HANDLER) {
            case "add" -> database.update(ADD, credit);
            case "add once" -> transactions.executeWithoutResult(status -> addOnce(credit));
            case "read and write" -> readAndWrite(credit);
            case "overwrite" -> database.update(OVERWRITE, credit);
            case "overwrite if newer" -> database.update(OVERWRITE + " and balance < " + AMOUNT, credit, credit);
            default -> throw new IllegalArgumentException(HANDLER);
        }
    }

    private void addOnce(String credit) {
        if (database.update("insert into inbox values (?::jsonb ->> 'id') on conflict do nothing", credit) > 0) {
            database.update(ADD, credit);
        }
    }

    private void readAndWrite(String credit) {
        int balance = database.queryForObject("select balance from wallet where id = 1", Integer.class);
        database.update("update wallet set balance = ? + " + AMOUNT + " where id = 1", balance, credit);
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Billing.class, arguments);
    }
}
