// Exercises: break the handler, fix it, and find the work again after a reload.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { sharedMarkdown } from './share.js';

const WCAG: string[] = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
/** A check on PostgreSQL that ends undecided has searched every starting state. */
const CHECK_MS_MAX: number = 90_000;
const FIX: string = 'update account set balance = balance + :amount where id = :account;';

async function isReady(lab: Lab): Promise<void> {
  await expect(lab.at('exercise')).toHaveAttribute('data-phase', 'ready', { timeout: CHECK_MS_MAX });
}

async function open(lab: Lab, address: string): Promise<void> {
  await lab.open(address);
  await isReady(lab);
}

async function reload(lab: Lab): Promise<void> {
  await lab.page.reload();
  await lab.isAwake();
  await isReady(lab);
}

async function step(lab: Lab, ...sessions: string[]): Promise<void> {
  for (const session of sessions) {
    await lab.at(`exercise-step-${session}`).click();
    await isReady(lab);
  }
}

async function check(lab: Lab, sql: string, verdict: string): Promise<void> {
  await lab.at('exercise-sql').fill(sql);
  await lab.at('exercise-check').click();
  await isReady(lab);
  await expect(lab.at('exercise-verdict')).toHaveAttribute('data-verdict', verdict);
}

async function violations(page: Page): Promise<string[]> {
  const found = await new AxeBuilder({ page }).withTags(WCAG).analyze();
  return found.violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => `${id}: ${target.join(' ')}`));
}

test('a learner breaks the handler, fixes it, and keeps the progress', async ({ lab }) => {
  await open(lab, '/exercises/lost-update');
  await step(lab, 'alice', 'alice', 'alice', 'bob', 'bob', 'bob');
  await expect(lab.at('sql-verdict')).toHaveAttribute('data-verdict', 'held');
  await lab.at('exercise-restart').click();
  await isReady(lab);
  await step(lab, 'alice', 'bob');
  await reload(lab);
  await expect(lab.at('exercise-latest')).toContainText('Step 2, bob');
  await step(lab, 'alice', 'alice');
  await expect(lab.at('step-rows').locator('[data-changed]')).toHaveText('100 → 110');
  await step(lab, 'bob', 'bob');
  await expect(lab.at('sql-verdict').getByRole('heading')).toHaveText('Broken: each balance grows by exactly its deposits');
  await expect(lab.at('verdict-values')).toContainText('balance = 120, expected = 130');
  expect(await sharedMarkdown(lab.page)).toMatch(/^## Broken: each balance grows by exactly its deposits\n[^]*```mermaid/);
  await expect(lab.at('sql-verdict')).toHaveAttribute('data-verdict', 'broken');
  await expect(lab.at('sql-ending')).toContainText('balance = 120, expected = 130');

  await lab.at('exercise-go-fix').click();
  await check(lab, `${FIX.slice(0, -1)} and balance = 100;`, 'broken');
  await expect(lab.at('sql-lanes')).toContainText('0 rows');
  await expect(lab.at('exercise-verdict').getByRole('heading')).toHaveText('Still broken: each balance grows by exactly its deposits');
  expect(await sharedMarkdown(lab.page)).toContain('Starting state: ');
  await expect(lab.at('exercise-answers')).toHaveCount(0);
  await lab.at('exercise-hint').click();
  await expect(lab.at('exercise-hints').locator('li')).toHaveCount(1);

  await check(lab, FIX, 'solved');
  await expect(lab.at('exercise-verdict')).toContainText(/holds in all \d+ interleavings/);
  await expect(lab.at('exercise-answers').locator('h4')).toHaveCount(4);
  await expect(lab.at('exercise-recipe')).toHaveAttribute('href', '/recipes/row-locks');
  expect(await violations(lab.page)).toEqual([]);

  await reload(lab);
  await expect(lab.at('exercise')).toHaveAttribute('data-solved', 'true');
  await expect(lab.at('exercise-sql')).toHaveValue(FIX);
  await expect(lab.at('path-next')).toHaveAttribute('href', '/lessons/wait-your-turn');
  await expect(lab.at('exercise-hints').locator('li')).toHaveCount(1);
  await lab.open('/exercises');
  await expect(lab.at('exercises-progress')).toHaveText('1 of 17 solved');
  await expect(lab.at('exercise-lost-update')).toContainText('Solved');
});

test('each symptom with an exercise leads to one that exists', async ({ lab }) => {
  await lab.open('/symptoms');
  const addresses = await lab.at('symptom-exercise').evaluateAll((links) => links.map((link) => link.getAttribute('href') ?? ''));
  expect(addresses).toContain('/exercises/late-payment');
  for (const address of new Set(addresses)) {
    await open(lab, address);
    await expect(lab.at('exercise-starter')).toBeVisible();
  }
});

test('a bug that needs no race breaks when the sessions take turns', async ({ lab }) => {
  await open(lab, '/exercises/two-formats');
  await step(lab, 'new-format', 'new-format', 'old-format', 'old-format');
  await expect(lab.at('verdict-values')).toContainText('price_cents = 14, expected = 1400');
});

test('bad or undecided SQL is explained, stays text, and is kept', async ({ lab }) => {
  lab.watch.allow(/status of 422/);
  await open(lab, '/exercises/lost-update#fix');
  const bad: string = 'select 1;\nselect * from "<img src=x>";';
  await check(lab, bad, 'bad-script');
  await expect(lab.at('sql-error')).toContainText(/Line 2.*<img src=x>/);
  await expect(lab.at('exercise').locator('img')).toHaveCount(0);
  await lab.at('exercise-reset').click();
  await expect(lab.at('exercise-sql')).toHaveValue(/^select balance/);
  await lab.at('exercise-reset').click();
  await expect(lab.at('exercise-sql')).toHaveValue(bad);

  await check(lab, `${FIX}\nselect id from account order by random() limit 1;`, 'undecided');
  await expect(lab.at('exercise-verdict')).toContainText('Line 2');
  await expect(lab.at('exercise')).toHaveAttribute('data-solved', 'false');

  const locked: string = `begin immediate;\nselect balance from account where id = :account \\gset
update account set balance = :balance + :amount where id = :account;\ncommit;`;
  await check(lab, locked, 'bad-script');
  await expect(lab.at('sql-error')).toContainText('PostgreSQL has no BEGIN IMMEDIATE');
  await check(lab, locked.replace(' immediate', ''), 'broken');
  await check(lab, locked.replace(' immediate', '').replace('\\gset', 'for update \\gset'), 'solved');
});

test('Reset can be undone after a visit to the other part, and after a reload', async ({ lab }) => {
  await open(lab, '/exercises/lost-update#fix');
  await lab.at('exercise-sql').fill(FIX);
  await lab.at('exercise-reset').click();
  await lab.at('exercise-tab-break').click();
  await lab.at('exercise-tab-fix').click();
  await expect(lab.at('exercise-reset')).toHaveText('Undo reset');
  await reload(lab);
  await lab.at('exercise-reset').click();
  await expect(lab.at('exercise-sql')).toHaveValue(FIX);
});

test("the sessions' tags cover no code", async ({ lab, page }) => {
  await page.setViewportSize({ width: 1366, height: 768 });
  for (const name of ['optimistic-retry', 'fenced-write', 'child-before-parent', 'inbox', 'idempotency-key', 'outbox']) {
    await open(lab, `/exercises/${name}`);
    await expect(lab.at('exercise-starter').locator('.step-cursor').first()).toBeVisible();
    const lines = lab.at('exercise-starter').locator('code');
    expect(await lines.evaluateAll((all) => all.filter((code) => code.scrollWidth > code.clientWidth).map((code) => code.textContent)), name).toEqual([]);
  }
});

test('a crash ends the run, with the rows that it leaves', async ({ lab }) => {
  await open(lab, '/exercises/outbox');
  await step(lab, 'service', 'service', 'crash');
  await expect(lab.at('sql-verdict')).toHaveAttribute('data-verdict', 'broken');
  await expect(lab.at('sql-lanes').locator('.sql-step').last()).toHaveAttribute('data-kind', 'fault');
  await expect(lab.at('sql-ending')).toContainText(/Empty:.*broker/);
});

test.describe('on a phone', () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  test('a waiting attempt shows its place, and a bounded search its bound', async ({ lab }) => {
    lab.watch.allow(/status of 422/);
    await open(lab, '/exercises/lost-update#fix');
    const starter: string = await lab.at('exercise-sql').inputValue();
    await lab.at('exercise-sql').fill(`begin isolation level serializable;\n${starter}commit;`);
    // Other learners' endless queries hold all turns for some seconds.
    const endless: string = 'with recursive c(n) as (select 1 union all select n + 1 from c) select count(*) from c;';
    const address: string = new URL('/api/v1/exercises/lost-update/attempts', lab.page.url()).href;
    const others: Promise<Response>[] = Array.from({ length: 9 }, (_, index) =>
      fetch(address, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ sql: `select ${index}; ${endless}` }),
      }),
    );
    await Promise.race(others);
    await lab.at('exercise-check').click();
    await expect(lab.at('exercise-queue')).toContainText('in the queue');
    await isReady(lab);
    await expect(lab.at('exercise-queue')).toHaveCount(0);
    await expect(lab.at('exercise-verdict')).toContainText(/Solved.*with up to \d preemptions: \d+ runs/);
    await Promise.all(others);
  });

  test('a deadlock fits the screen, and the result comes into view', async ({ lab }) => {
    await open(lab, '/exercises/deadlock');
    await step(lab, 'alice', 'alice', 'bob', 'bob', 'alice');
    await expect(lab.at('exercise-step-alice')).toHaveText('alice is waiting');
    expect(await violations(lab.page)).toEqual([]);

    await lab.at('exercise-tab-fix').click();
    await lab.at('exercise-sql').fill('select 1 as n ');
    await lab.page.getByRole('button', { name: '\\gset', exact: true }).tap();
    await expect(lab.at('exercise-sql')).toHaveValue('select 1 as n \\gset');
    await check(lab, 'select 1;', 'broken');
    await expect(lab.at('exercise-verdict')).toBeInViewport();
    expect(await lab.page.evaluate((): number => document.documentElement.scrollWidth)).toBe(390);
  });
});
