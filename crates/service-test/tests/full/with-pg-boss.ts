// The deposits on pg-boss, with its default options unless PG_BOSS_POLL_SECONDS is set.

import PgBoss from 'pg-boss';
import { type Job, main } from './deposits.js';

const boss = new PgBoss(String(process.env.DATABASE_URL));
boss.on('error', console.error);
await boss.start();

await main({
  migrate: () => boss.createQueue('apply'),
  async add(job, client) {
    await boss.send('apply', job, client ? { db: { executeSql: (sql, values) => client.query(sql, values) } } : {});
  },
  async work(handle) {
    const seconds = process.env.PG_BOSS_POLL_SECONDS;
    const options = seconds ? { pollingIntervalSeconds: Number(seconds) } : {};
    await boss.work<Job>('apply', options, ([job]) => handle(job.data));
  },
});
