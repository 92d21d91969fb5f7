// The deposits on ShedLock and on Quartz, with their default options. The first argument names the library, and
// test_sampled_libraries.py has the roles and the variables.
package billing;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

@SpringBootApplication
public class Billing {
    static final String BUG = System.getenv().getOrDefault("BUG", "");
    private static final String CLAIM = "update deposit set is_applied = true where id = ? and not is_applied returning amount";
    private static final String READ = "select amount from deposit where id = ? and not is_applied";

    private final JdbcTemplate database;
    private final TransactionTemplate transactions;

    Billing(JdbcTemplate database, TransactionTemplate transactions) {
        this.database = database;
        this.transactions = transactions;
    }

    void applyDeposit(int id) {
        if (BUG.equals("repeats")) {
            for (int amount : database.queryForList(READ, Integer.class, id)) {
                credit(amount);
                database.update("update deposit set is_applied = true where id = ?", id);
            }
        } else {
            transactions.executeWithoutResult(status -> database.queryForList(CLAIM, Integer.class, id).forEach(this::credit));
        }
    }

    private void credit(int amount) {
        if (BUG.equals("races")) {
            int balance = database.queryForObject("select balance from account", Integer.class);
            database.update("update account set balance = ?", balance + amount);
        } else {
            database.update("update account set balance = balance + ?", amount);
        }
    }

    public static void main(String[] arguments) throws Exception {
        var context = new SpringApplicationBuilder(Billing.class).profiles(arguments[0], arguments[1]).run();
        if (arguments[1].equals("set-up")) {
            QuartzJob.schedule(context.getBean(org.quartz.Scheduler.class), Integer.parseInt(arguments[2]));
            context.close();
        }
    }
}
