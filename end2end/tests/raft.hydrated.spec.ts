// Raft in this process: picked in the form, a node cut off before a step and through the API.
import { expect, test, workbench } from './lab.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

test('a holder whose node is cut off writes over the next one, and the page says what happened', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'distributed-lock', schedule: 'recorded', choices: 'buyer-1/acquire#1' }));
  await expect(lab.at('cut-node-at')).toHaveCount(0);
  await lab.at('locks').selectOption('raft');
  await expect(lab.page.getByText(WORDING.simulatedLinks)).toBeVisible();
  await lab.at('cut-node-at').fill('buyer-1/read#1');
  const run = await lab.run();
  await expect(lab.page).toHaveURL(/engine\.locks=raft/);
  expect(run.verdict!.judgements.find(({ invariant }) => invariant === 'no-lost-update')!.ruling).toBe('broken');
  const entries = lab.at('entries');
  await expect(entries.locator('[data-event="outage-began"]')).toContainText(
    WORDING.nodeCutOff,
  );
  await expect(entries.locator('[data-event="lease-released"]').last()).toContainText(
    WORDING.releaseWithoutMajority,
  );
});

test('a cut that nobody can make is refused in the form', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'distributed-lock', 'cut-node': 'buyer-1/read#1' }));
  await expect(lab.page.getByText(WORDING.raftOnly).first()).toBeVisible();
});

test('a node of a live run is cut off and linked again, and the timeline shows that', async ({ lab }) => {
  const buyers = { buyers: 3, purchases: 50, quantity: 200, think_ms: 1, schedule: 'live' };
  await lab.open(workbench({ strategy: 'distributed-lock-fenced', 'engine.locks': 'raft', ...buyers }));
  const id = await lab.starts();
  await lab.api.move(id, { kind: 'inject', port: 'node-2', manner: 'cut' });
  await expect(lab.at('timeline-band').and(lab.page.locator('[data-kind="outage"]'))).toHaveAttribute('data-actor', 'node-2');
  await lab.api.move(id, { kind: 'lift', port: 'node-2' });
  const run = await lab.ends(60_000);
  const journal = await lab.api.journal(run.id);
  const outages = journal.filter(({ event }) => event.type.startsWith('outage-')).map(({ event }) => event);
  expect(outages).toMatchObject([
    { type: 'outage-began', port: 'node-2', by_hand: true, simulated: true },
    { type: 'outage-ended', port: 'node-2', by_hand: true },
  ]);
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
});

test('by hand the aim says that a holder must stand still, and one who does is told from one who thinks', async ({ lab }) => {
  const address = '/labs/concurrency?strategy=distributed-lock&engine.locks=raft&schedule=by-hand&choices=buyer-1/acquire%231';
  await lab.open(address);
  await lab.at('run').click();
  await expect(lab.at('aim')).toContainText(WORDING.holderKeepsLease);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
  await lab.open(`${address}&pause=buyer-1/read%231`);
  await lab.at('run').click();
  await expect(lab.at('choose-buyer-1')).toContainText(WORDING.paused);
  await expect(lab.at('aim')).not.toContainText(WORDING.keepsLease);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});
