// Queries on an incident's rows, and the grading of "Who else was hit?".
import { AxeBuilder } from '@axe-core/playwright';

import { ALL_ORDERS, answerTo } from './incident-answers.js';
import { CASES } from './inventory.js';
import { expect as expectSoon, test } from './lab.js';

type Answer = { rows: string[][]; grade: { victims: number; is_other_seed: boolean }; detail?: string };

test.use({ contextOptions: { reducedMotion: 'reduce' } });
test.describe.configure({ timeout: 180_000 });
/** The first learner waits for a shop's run. */
const expect = expectSoon.configure({ timeout: 60_000 });

for (const { name, number } of CASES) {
  test(`every seed of case ${number} of ${name} accepts only right queries`, async ({ lab, page, request }) => {
    const { fix, right, tooMany, isOfProducts } = answerTo(name, number);
    const victims = new Set<number>();
    for (const seed of [1, 2, 3]) {
      const answer = async (sql: string): Promise<Answer> => (await request.post(`/incident-runs/${name}/${number}/scope?seed=${seed}`, { data: { sql } })).json();
      await lab.open(`/incidents/${name}?case=${number}&seed=${seed}`);
      await page.locator(`[data-fix=${fix}]`).click({ timeout: 60_000 });
      await expect(lab.at('incident-verdict')).toHaveAttribute('data-solved', 'true');
      await lab.at('incident-reveal').click();
      const reference = await answer(await lab.at('incident-reference').innerText());
      for (const result of [reference, await answer(right)]) expect(result).toMatchObject({ grade: { missed: 0, surplus: null } });
      const listed = await answer(`values ${reference.rows.map(([value]: string[]) => `('${value}')`).join()}`);
      expect(listed.grade.is_other_seed).toBe(true);
      expect((await answer(tooMany)).grade).toMatchObject({ missed: 0, surplus: expect.any(String), is_other_seed: false });
      if (isOfProducts) await expect(lab.at('repair')).toContainText(`once for each of the ${reference.grade.victims}`);
      for (const sql of await lab.at('check-sql').allInnerTexts()) {
        const check = await request.post(`/incident-runs/${name}/${number}/query?seed=${seed}`, { data: { sql } });
        await expect(page.getByText('does not run in your editor')).toHaveCount(check.ok() ? 0 : 1);
      }
      victims.add(reference.grade.victims);
    }
    expect(victims).toEqual(new Set([3, 4, 5]));
  });
}

test('a learner queries the rows, finds who else was hit, and plays again', async ({ lab, page }) => {
  lab.watch.allow(/422/);
  const { right } = answerTo('two-parcels', 2);
  const send = async (button: string, sql: string): Promise<void> => {
    await lab.at('incident-sql').fill(sql);
    await lab.at(button).click();
  };
  await lab.open('/incidents/two-parcels?case=2&seed=1');
  await expect(lab.at('incident-ticket')).toBeVisible();
  await send('incident-run', "select count(*), '<b>text</b>' from orders");
  await expect(lab.at('incident-result').locator('td')).toHaveText(['60', '<b>text</b>']);
  await expect(lab.at('incident-scope')).toHaveCount(0);
  for (const [index, fix] of ['idempotency-keys', 'inbox'].entries()) {
    await page.locator(`[data-fix=${fix}]`).click();
    await expect(lab.at('incident-verdict')).toHaveAttribute('data-tries', String(index + 1));
  }

  const top = async (id: string): Promise<number> => (await lab.at(id).boundingBox())!.y;
  expect(await top('path-next')).toBeGreaterThan(await top('incident-check'));

  const verdict = lab.at('incident-scope-verdict');
  await send('incident-check', 'select id from orders o\nwhere o.parcels > 1');
  await expect(lab.at('sql-error')).toContainText('Line 2, column 7');
  await send('incident-check', `${ALL_ORDERS} where false`);
  await expect(verdict).toContainText('misses 4');
  await send('incident-check', ALL_ORDERS);
  await expect(verdict.locator('td').first()).toHaveText('1');
  await expect(lab.at('incident-reference').or(lab.at('check-rows'))).toHaveCount(0);
  await send('incident-check', right);
  await expect(verdict).toHaveAttribute('data-solved', 'true');
  await expect(verdict).toHaveAttribute('data-tries', '3');
  await expect(lab.at('incident-reference').or(lab.at('check-rows'))).toHaveCount(2);
  await send('incident-check', ALL_ORDERS);
  await expect(verdict).toHaveAttribute('data-solved', 'false');
  await send('incident-check', right);
  await expect(verdict).toContainText('Right at try 3');
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);

  await lab.at('incident-again').click();
  await expect(page).toHaveURL(/case=2&seed=2/);
  await expect(lab.at('incident-ticket')).toBeVisible();
  await lab.open('/summary?path=essentials');
  await expect(lab.at('path-ending')).toContainText('solved at try 2');
  await expect(lab.at('path-ending')).toHaveAttribute('data-finished', 'false');
});

test('a reload keeps the query, the tries and the solution, and damaged storage loses only them', async ({ lab, page }) => {
  const [verdict, sql] = [lab.at('incident-verdict'), 'select 42'];
  await lab.open('/incidents/two-parcels?case=2&seed=1');
  await lab.at('incident-sql').fill(sql);
  for (const [index, fix] of ['idempotency-keys', 'inbox'].entries()) {
    await page.locator(`[data-fix=${fix}]`).click();
    await expect(verdict).toHaveAttribute('data-tries', String(index + 1));
    await page.reload();
    await expect(verdict).toHaveAttribute('data-tries', String(index + 1));
    await expect(lab.at('incident-sql')).toHaveValue(sql);
  }
  await lab.open('/incidents/two-parcels');
  await expect(verdict).toHaveAttribute('data-solved', 'true');
  await expect(lab.at('path-next')).toBeVisible();

  await page.evaluate(() => localStorage.setItem('work:/incidents/two-parcels?case=2&seed=1', '{"grades":['));
  await page.reload();
  await expect(lab.at('incident-ticket')).toBeVisible();
  await expect(lab.at('incident-sql')).not.toHaveValue(sql);
  await lab.open('/summary?path=essentials');
  await expect(lab.at('path-ending')).toContainText('solved at try 2');
});

test('each case keeps its own work, and a link resumes the last', async ({ lab, page }) => {
  const sql = lab.at('incident-sql');
  const card = lab.at('incidents').getByRole('listitem').filter({ hasText: 'Two parcels' });
  await lab.open('/incidents/two-parcels?case=2&seed=2');
  await sql.fill('select 2');
  await page.locator('[data-fix=idempotency-keys]').click();
  await expect(lab.at('incident-verdict')).toHaveAttribute('data-tries', '1');
  await lab.open('/incidents');
  await card.getByRole('heading').getByRole('link').click();
  await expect(sql).toHaveValue('select 2');

  await lab.at('incident-another').click();
  await expect(sql).toHaveValue(/from orders/);
  await sql.fill('select 1');
  await lab.open('/incidents/two-parcels');
  await expect(sql).toHaveValue('select 1');
  await expect(page).toHaveURL(/case=1&seed=3$/);
  await lab.open('/incidents');
  await card.getByRole('link', { name: 'Case 2' }).click();
  await expect(sql).toHaveValue('select 2');
  await expect(lab.at('incident-verdict')).toHaveAttribute('data-tries', '1');
});

test('a double click is one try, and a grade stands only beside its query', async ({ lab, page }) => {
  const [sql, grade] = [lab.at('incident-sql'), lab.at('incident-scope-verdict')];
  await lab.open('/incidents/two-parcels?case=2&seed=1');
  const wrongFix = page.locator('[data-fix=idempotency-keys]');
  await wrongFix.click();
  await expect(wrongFix).toHaveAttribute('data-helped', 'false');
  // A stored run is graded before the second click arrives.
  await wrongFix.dispatchEvent('click', { detail: 2 });
  await expect(lab.at('incident-verdict')).toHaveAttribute('data-tries', '1');
  await page.locator('[data-fix=inbox]').click();
  await expect(lab.at('incident-verdict')).toContainText('Solved at try 2');

  await sql.fill(answerTo('two-parcels', 2).right);
  await lab.at('incident-check').click();
  await expect(grade).toHaveText(/^Right/);
  await page.reload();
  await expect(grade).toHaveText(/^Right/);
  await sql.fill(ALL_ORDERS);
  await expect(grade).toHaveText(/^With your earlier query: Right/);
  await lab.at('incident-check').click();
  await expect(grade).toHaveText(/^Not yet/);
  await page.reload();
  await expect(sql).toHaveValue(ALL_ORDERS);
  await expect(grade).toHaveCount(0);
  await expect(lab.at('incident-reference')).toBeVisible();
});

test('the empty side of an outer join is not graded', async ({ request }) => {
  const sql = "select * from shipments right join orders on id = order_id where event is null and status = 'shipped'";
  const response = await request.post('/incident-runs/still-paid/1/scope?seed=1', { data: { sql } });
  expect(await response.json()).toMatchObject({ grade: { missed: 0, surplus: null } });
});

test('a query that writes or exceeds a limit is refused', async ({ request }) => {
  const run = async (sql: string): Promise<Answer> => (await request.post('/incident-runs/two-parcels/2/query?seed=1', { data: { sql } })).json();
  for (const [sql, reason] of [
    ['-- nothing', /empty/],
    ['selec * frm x', /begins with SELECT/],
    ['delete from orders', /begins with SELECT/],
    ['with one as (select 1) delete from orders', /read-only/],
    ["attach ':memory:' as other", /begins with SELECT/],
    ['select 1; pragma query_only = off', /column 11.*one query/],
    ['with recursive c(n) as (select 1 union all select n from c) select count(*) from c', /limit of 1 s/],
    ['select * from orders, shipments', /limit of 1000 rows/],
    ['select zeroblob(2000000)', /limit of 1 MiB/],
    [`select '${'x'.repeat(20_000)}'`, /limit of 16384 bytes/],
  ] as const) {
    expect((await run(sql)).detail, sql.slice(0, 80)).toMatch(reason);
  }
  expect((await run('SELECT count(*) FROM orders; -- all')).rows).toEqual([['60']]);
});
