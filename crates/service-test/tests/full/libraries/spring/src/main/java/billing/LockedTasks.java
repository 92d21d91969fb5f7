// One task for each of two deposits. Each has a lock of its own, so two copies may run them at once.
package billing;

import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

@Configuration
@Profile("shedlock")
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
public class LockedTasks {
    private final Billing billing;

    LockedTasks(Billing billing) {
        this.billing = billing;
    }

    @Bean
    static LockProvider locks(DataSource database) {
        return new JdbcTemplateLockProvider(database);
    }

    @Scheduled(fixedRate = 1000)
    @SchedulerLock(name = "first")
    public void first() {
        billing.applyDeposit(1);
    }

    @Scheduled(fixedRate = 1000)
    @SchedulerLock(name = "second")
    public void second() {
        billing.applyDeposit(2);
    }
}
