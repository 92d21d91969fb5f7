// The deposits on graphile-worker, with its default options.

import { makeWorkerUtils, run, runMigrations } from 'graphile-worker';
import { type Job, main } from './deposits.js';

const options = { connectionString: process.env.DATABASE_URL };
const utils = await makeWorkerUtils(options);

await main({
  migrate: () => runMigrations(options),
  async add(job, client) {
    if (client) await client.query("select graphile_worker.add_job('apply', $1)", [job]);
    else await utils.addJob('apply', job);
  },
  async work(handle) {
    await run({ ...options, taskList: { apply: (job) => handle(job as Job) } });
  },
});
