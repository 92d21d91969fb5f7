// One job for each deposit, which another node repeats if its own has died.
package billing;

import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobExecutionContext;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.TriggerBuilder;

public class QuartzJob implements Job {
    private final Billing billing;

    public QuartzJob(Billing billing) {
        this.billing = billing;
    }

    static void schedule(Scheduler scheduler, int jobs) throws SchedulerException {
        for (int id = 1; id <= jobs; id++) {
            var job = JobBuilder.newJob(QuartzJob.class).usingJobData("id", id).requestRecovery().build();
            scheduler.scheduleJob(job, TriggerBuilder.newTrigger().startNow().build());
        }
    }

    @Override
    public void execute(JobExecutionContext context) {
        billing.applyDeposit(context.getMergedJobDataMap().getInt("id"));
    }
}
