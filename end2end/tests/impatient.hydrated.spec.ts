// Whoever is quicker than the page or the line loses nothing by it.
import { expect, test, type Lab } from './lab.js';
import { showsSentence } from './explained.js';

const QUICK = '/labs/concurrency?strategy=unprotected&schedule=seeded&seed=1&pace=instant';
const SLOW = '/labs/concurrency?strategy=unprotected&schedule=seeded&purchases=50&pace=watch';

/** Holds requests back until what it answers with is called. */
async function holdBack(lab: Lab, address: string): Promise<() => void> {
  let letGo = () => {};
  const held = new Promise<void>((resolve) => (letGo = resolve));
  await lab.page.route(address, (route) => held.then(() => route.continue()));
  return letGo;
}

test('what is chosen before the page lives stays chosen', async ({ lab }) => {
  const letGo = await holdBack(lab, '**/*.wasm');
  await lab.page.goto(QUICK);
  await lab.at('strategy').selectOption('optimistic');
  await lab.page.locator('#buyers ~ [type=range]').fill('3');
  letGo();
  await lab.isAwake();
  await lab.at('run').click();
  expect((await lab.ends()).spec).toMatchObject({ strategy: 'optimistic', workload: { buyers: 3 } });
});

test('Break it, pressed before the page lives, starts the run', async ({ lab }) => {
  const letGo = await holdBack(lab, '**/*.wasm');
  await lab.page.goto('/labs');
  await lab.breakLink('concurrency').click();
  letGo();
  await expect(lab.page).toHaveURL(/\/labs\/concurrency\?.*run=/);
});

test('strategies that are ticked before the comparison lives stay ticked', async ({ lab }) => {
  const letGo = await holdBack(lab, '**/*-later.wasm');
  await lab.page.goto('/compare?lab=concurrency&strategies=unprotected,optimistic&seed=1');
  await lab.at('choose-optimistic').uncheck();
  await lab.at('choose-row-lock').check();
  await lab.at('seed').fill('5');
  letGo();
  await expect(lab.page).toHaveURL(/seed=5.*strategies=unprotected(,|%2C)row-lock/);
});

test('Run before the comparison lives keeps its lab, its workload and its strategies', async ({ lab }) => {
  const letGo = await holdBack(lab, '**/*.wasm');
  await lab.page.goto('/compare?lab=duplicates&payments=2&strategies=none,inbox');
  await lab.at('choose-dedup-then-effect').check();
  await lab.at('run').click();
  await lab.page.waitForURL(/start=1/);
  letGo();
  await expect(lab.at('outcomes')).toBeVisible();
  const ids = new URL(lab.page.url()).searchParams.get('runs')!.split(',');
  const specs = await Promise.all(ids.map(async (id) => (await lab.api.run(id)).spec));
  expect(specs).toMatchObject(['none', 'dedup-then-effect', 'inbox'].map((strategy) => ({ lab: 'duplicates', strategy, workload: { payments: 2 } })));
});

test('what was typed for a scenario that is gone by then does not stand in the way', async ({ lab }) => {
  const letGo = await holdBack(lab, '**/*.wasm');
  await lab.page.goto(QUICK);
  await lab.at('scenario').selectOption('transfer');
  await lab.at('knob-buyers').fill('3');
  await lab.at('strategy').selectOption('optimistic');
  letGo();
  await lab.isAwake();
  expect((await lab.run()).spec).toMatchObject({ scenario: 'transfer' });
});

test('a stop that comes before its run is there stops it', async ({ lab }) => {
  await lab.open(SLOW);
  const letGo = await holdBack(lab, '**/api/v1/runs');
  await lab.at('run').click();
  await lab.at('stop').click();
  letGo();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('the second half of a double click on stop starts nothing', async ({ lab }) => {
  await lab.open(SLOW);
  await lab.at('run').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'running');
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
  await lab.at('run').dispatchEvent('click', { detail: 2 });
  await expect(lab.at('stop')).toBeHidden({ timeout: 1 });
});

test('a story that was lost on its way is asked for again', async ({ lab }) => {
  await lab.open(QUICK);
  lab.watch.allow(/ERR_FAILED/);
  await lab.page.route('**/story*', (route) => route.abort(), { times: 1 });
  await lab.at('run').click();
  await showsSentence(lab, lab.page.locator('#outcome'), 'cause');
});

test('back leads to the run before with its own settings', async ({ lab }) => {
  await lab.open(QUICK);
  await lab.at('run').click();
  const first = await lab.ends();
  await lab.at('strategy').selectOption('optimistic');
  await lab.at('run').click();
  await expect.poll(() => lab.runId()).not.toBe(first.id);
  await lab.page.goBack();
  await expect(lab.at('strategy')).toHaveValue('unprotected');
  expect(lab.runId()).toBe(first.id);
});
