// The SQL playground: find a race, try the fixes, step through it, and share the script.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { parseDiagrams } from './mermaid.js';
import { sharedMarkdown, sharedSvg } from './share.js';

const WCAG: string[] = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
/** A script that holds, and whose search outlasts the test. */
const ENDLESS: string = `-- @setup
create table t (n int);
-- @session s x8
insert into t values (:client_id);
with recursive c(n) as (select 1 union all select n + 1 from c where n < 5000) select count(*) from c;
-- @invariant always
select 1;`;
const SPEC: string = `setup { create table counter (n int); insert into counter values (0); }
session a
step a1 { update counter set n = n + 1; }
session b
step b1 { update counter set n = n + 2; }`;

async function isReady(lab: Lab): Promise<void> {
  await expect(lab.at('playground')).toHaveAttribute('data-phase', 'ready');
}

async function open(lab: Lab, address: string = '/sql'): Promise<void> {
  await lab.open(address);
  await isReady(lab);
}

async function shows(lab: Lab, verdict: string): Promise<void> {
  await expect(lab.at('sql-verdict')).toHaveAttribute('data-verdict', verdict);
  await isReady(lab);
}

async function find(lab: Lab, verdict: string): Promise<void> {
  await lab.at('sql-find').click();
  await shows(lab, verdict);
}

async function step(lab: Lab, ...sessions: string[]): Promise<void> {
  for (const session of sessions) {
    await lab.at(`sql-step-${session}`).click();
    await isReady(lab);
  }
}

async function violations(page: Page): Promise<string[]> {
  const found = await new AxeBuilder({ page }).withTags(WCAG).analyze();
  return found.violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => `${id}: ${target.join(' ')}`));
}

test('the page opens with a race, the wrong fix still breaks, and the right fix holds', async ({ lab }) => {
  await lab.open('/');
  await lab.at('to-sql').click();
  await shows(lab, 'broken');
  await expect(lab.at('sql-verdict').getByRole('heading')).toHaveText('Broken: stock and sales add up');
  await expect(lab.at('verdict-values')).toContainText('in_stock is 1, expected 0');
  await expect(lab.at('sql-lanes').locator('th')).toHaveText(['Step', 'buyer-1', 'buyer-2']);
  await expect(lab.at('sql-lanes').getByText('amount = 2', { exact: true })).toHaveCount(2);
  await expect(lab.at('sql-ending')).toContainText('returned false');
  await expect(lab.at('sql-cause')).toContainText('acted on amount = 2, read before');
  await expect(lab.at('sql-mark')).toHaveCount(3);
  await expect(lab.at('sql-lanes')).toContainText('1 row, committed');

  await lab.at('sql-first').click();
  await expect(lab.at('sql-ending')).toHaveCount(0);
  await expect(lab.page.locator('.sql-line.is-current')).toContainText('select amount from stock');
  await expect(lab.at('step-rows')).toContainText('after step 1');
  await lab.at('sql-next').click();
  await lab.at('sql-view-1').click();
  await expect(lab.at('sql-transcript').locator('li')).toHaveCount(2);

  await lab.at('sql-example-lost-update-late-transaction').click();
  await shows(lab, 'none');
  await find(lab, 'broken');
  await lab.at('sql-example-lost-update-atomic').click();
  await find(lab, 'holds');
  await expect(lab.page).toHaveURL(/\/sql\?example=lost-update-atomic$/);
});

test('an error is marked at its line, and Tab leaves the editor', async ({ lab }) => {
  lab.watch.allow(/status of 422/);
  await open(lab);
  const editor = lab.at('sql-script');
  const script = '-- @setup\ncreate table t (n int);\n-- @session a x2\nselect * from stok;\n';
  await editor.fill(script);
  await editor.press('Control+Enter');
  await shows(lab, 'bad-script');
  await expect(lab.at('sql-error')).toContainText(/Line 4.*stok/);
  await expect(lab.page.locator('.sql-line.is-error')).toHaveText('select * from stok;');
  await lab.at('sql-go-to-error').click();
  await expect(editor).toBeFocused();
  expect(await editor.evaluate((field: HTMLTextAreaElement) => field.value.slice(0, field.selectionStart).split('\n').length)).toBe(4);
  await lab.page.keyboard.press('Tab');
  await expect(lab.at('sql-go-to-error')).toBeFocused();
  await editor.fill(script.replace('stok', 't'));
  await expect(lab.page.locator('.sql-line.is-error')).toHaveCount(0);
  await expect(lab.at('sql-stale')).toBeVisible();
});

test('manual mode shows a lock wait, undoes a step, and loses an update on PostgreSQL', async ({ lab }) => {
  await open(lab, '/sql?example=lost-update-read-committed');
  await lab.at('sql-manual').click();
  await shows(lab, 'manual');
  await step(lab, 'buyer-1', 'buyer-2', 'buyer-1', 'buyer-2', 'buyer-1', 'buyer-2');
  await expect(lab.at('sql-lanes')).toContainText('waits for buyer-1');
  await expect(lab.at('sql-step-buyer-2')).toHaveAttribute('aria-disabled', 'true');
  await expect(lab.at('sql-program').locator('div', { hasText: 'update stock' })).toContainText('buyer-2');
  await expect(lab.at('step-rows')).toContainText('after step 6');
  await lab.at('sql-undo').click();
  await expect(lab.at('sql-lanes').locator('tbody tr')).toHaveCount(5);
  await step(lab, 'buyer-2', 'buyer-1', 'buyer-1');
  await expect(lab.at('sql-lanes')).toContainText('step 6 resumes');
  await step(lab, 'buyer-2', 'buyer-2');
  await shows(lab, 'broken');
});

test('manual mode continues from a step of the counterexample', async ({ lab }) => {
  await open(lab);
  await find(lab, 'broken');
  await lab.at('sql-first').click();
  await lab.at('sql-take-over').click();
  await shows(lab, 'manual');
  await expect(lab.at('sql-lanes').locator('tbody tr')).toHaveCount(1);
  await step(lab, ...Array<string>(4).fill('buyer-1'), ...Array<string>(5).fill('buyer-2'));
  await shows(lab, 'holds');
  await lab.at('sql-back').click();
  await shows(lab, 'broken');
});

test('a link carries the script as text and does not run it', async ({ lab, context }) => {
  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  const markup = '<img src=x> &amp; 100% é';
  const script = `-- @session a\nselect '${markup}' as "<b>";\n-- @invariant <i>never</i>\nselect 1;`;
  await open(lab);
  await lab.at('sql-script').fill(script);
  await lab.at('sql-database').selectOption('postgres');
  await lab.at('sql-copy').click();
  await expect(lab.at('sql-copied')).toContainText('Link copied');
  const link = await lab.page.evaluate(() => navigator.clipboard.readText());

  await lab.at('sql-problem').selectOption('overdraft');
  await expect(lab.at('sql-script')).not.toHaveValue(script);
  await lab.page.goBack();
  await expect(lab.at('sql-script')).toHaveValue(script);

  await lab.page.goto('about:blank');
  const posts: string[] = [];
  lab.page.on('request', (request) => void (request.method() === 'POST' && posts.push(request.url())));
  await open(lab, link);
  await expect(lab.at('sql-script')).toHaveValue(script);
  await expect(lab.at('sql-database')).toHaveValue('postgres');
  await expect(lab.at('sql-database')).toContainText('MySQL (not available)');
  expect(posts).toEqual([]);

  await lab.at('sql-database').selectOption('sqlite');
  await lab.at('sql-manual').click();
  await step(lab, 'a');
  await expect(lab.at('sql-lanes')).toContainText(`<b> = ${markup}`);
  await expect(lab.page.locator('.sql-copy')).toContainText(markup);
  await expect(lab.at('playground').locator('img, i')).toHaveCount(0);
});

test('a missing database, an unknown example and a damaged link are explained', async ({ lab }) => {
  await open(lab, '/sql?example=lost-update-repeatable-read-mysql');
  await expect(lab.at('sql-database')).toHaveValue('mysql');
  await expect(lab.at('sql-missing')).toContainText('--engine mysql=');
  await open(lab, '/sql?example=nothing');
  await expect(lab.at('sql-notice')).toContainText('no example “nothing”');
  await open(lab, '/sql#script=select%2');
  await expect(lab.at('sql-notice')).toContainText('damaged');
});

test('the script is still there after another page, and a link cut between two statements says so', async ({ lab, page }) => {
  const script = '-- @session a\nselect 1;\nselect 2;';
  await open(lab);
  await lab.at('sql-script').fill(script);
  await lab.at('to-recipes').click();
  await lab.at('to-sql').click();
  await expect(lab.at('sql-script')).toHaveValue(script);

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await lab.at('sql-copy').click();
  await expect(lab.at('sql-copied')).toContainText('Link copied');
  const link = await page.evaluate(() => navigator.clipboard.readText());
  await page.goto('about:blank');
  await open(lab, link.slice(0, link.lastIndexOf('select')));
  await expect(lab.at('sql-notice')).toContainText('damaged');
  await open(lab);
  await expect(lab.at('sql-script')).toHaveValue(script);
});

test('the databases are compared side by side, and a spec is checked', async ({ lab }) => {
  await open(lab, '/sql?example=lost-update-read-committed');
  await lab.at('sql-compare').click();
  await expect(lab.at('sql-outcome-postgres')).toHaveAttribute('data-verdict', 'broken');
  await expect(lab.at('sql-outcome-sqlite')).toHaveAttribute('data-verdict', 'holds');
  await expect(lab.at('sql-outcome-mysql')).toContainText('Not available');
  await lab.at('sql-outcome-postgres').click();
  await expect(lab.at('sql-verdict')).toContainText('PostgreSQL');
  await expect(lab.at('sql-lanes')).toBeVisible();

  await lab.at('sql-script').fill(SPEC);
  await expect(lab.at('sql-database')).toHaveValue('postgres');
  await find(lab, 'holds');
});

test('an empty check is undecided, and an error that only a race causes is shown', async ({ lab }) => {
  await open(lab);
  const setup = '-- @setup\ncreate table t (id int primary key);\n-- @session a x2\n';
  await lab.at('sql-script').fill(`${setup}update t set id = 2 where id = 1;`);
  await find(lab, 'undecided');
  await expect(lab.at('sql-verdict')).toContainText('Line 4: no write changed a row');
  await lab.at('sql-script').fill(`${setup}select id from t \\gset\n\\if :id is null\ninsert into t values (1);\n\\endif`);
  await find(lab, 'holds');
  await expect(lab.at('sql-verdict')).toContainText('can fail on line 6');
  await expect(lab.at('sql-lanes')).toContainText('SQLITE_CONSTRAINT');
});

test('a long search shows its progress and can be cancelled', async ({ lab }) => {
  await open(lab, `/sql#script=${encodeURIComponent(ENDLESS)}`);
  await lab.at('sql-find').click();
  await expect(lab.at('sql-progress')).toContainText(/\d+ interleavings ran/);
  await lab.at('sql-cancel').click();
  await shows(lab, 'undecided');
  await expect(lab.at('sql-verdict')).toContainText('interrupted');
});

test('axe finds nothing in a counterexample, nor in manual mode on a phone in the dark', async ({ lab }) => {
  await open(lab, '/sql?example=transfer-deadlock');
  await find(lab, 'broken');
  await expect(lab.at('sql-lanes')).toContainText('40P01');
  expect.soft(await violations(lab.page), 'counterexample').toEqual([]);
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await lab.page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  await lab.at('sql-view-1').click();
  await lab.at('sql-take-over').click();
  await expect(lab.at('sql-undo')).toBeEnabled();
  expect.soft(await violations(lab.page), 'manual mode').toEqual([]);
  expect(await lab.page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
});

test('plain SQL gets its sections with one press, and an edit hides the cards', async ({ lab }) => {
  await open(lab);
  await expect(lab.at('sql-example-lost-update')).toBeVisible();
  await expect(lab.at('sql-wrap')).toHaveCount(0);
  await lab.at('sql-script').fill(`create table tag (name text); create table seen (n int);
select count(*) as n from tag \\gset
insert into tag values ('new');
insert into seen values (:n);`);
  await expect(lab.at('sql-example-lost-update')).toHaveCount(0);
  expect(await violations(lab.page)).toEqual([]);
  await lab.at('sql-wrap').click();
  await expect(lab.at('sql-script')).toHaveValue(/^-- @setup\ncreate table tag.*\n\n-- @session client x2\nselect/);
  await expect(lab.at('sql-wrap')).toHaveCount(0);
  await find(lab, 'broken');
  await lab.at('sql-problem').selectOption('lost-update');
  await expect(lab.at('sql-example-lost-update')).toBeVisible();
});

test('FOR UPDATE on SQLite is explained', async ({ lab }) => {
  lab.watch.allow(/status of 422/);
  await open(lab);
  await lab.at('sql-script').fill('create table t (n int);\nselect n from t for update;');
  await lab.at('sql-wrap').click();
  await find(lab, 'bad-script');
  await expect(lab.at('sql-error')).toContainText('SQLite has no FOR UPDATE');
});

test('Share tells the run on screen, and links to the script that ran', async ({ lab }) => {
  await open(lab);
  await shows(lab, 'broken');
  await lab.at('sql-script').fill('-- edited since');
  const markdown = await sharedMarkdown(lab.page);
  expect(markdown).toMatch(/^## Broken: stock and sales add up\n\n`in_stock` is 1, expected 0/);
  for (const part of ['**Cause:** buyer-1 acted on', '**Fix:** ', '| 2 → 1 |', 'on SQLite', '/sql?example=lost-update>']) expect(markdown).toContain(part);
  await parseDiagrams(markdown);
  expect(await sharedSvg(lab.page)).toContain('stock and sales add up');

  await open(lab, '/sql?example=lost-update');
  await lab.at('sql-manual').click();
  await shows(lab, 'manual');
  await step(lab, 'buyer-1');
  const unfinished = await sharedMarkdown(lab.page);
  expect(unfinished).toMatch(/^## An unfinished run\n\nStep 1, buyer-1/);
  await parseDiagrams(unfinished);
});

test("a scene's script names what broke it, and ends at its crash", async ({ lab }) => {
  const headline = lab.at('sql-verdict').getByRole('heading');
  await open(lab, '/sql?example=scene-late-event');
  await expect(headline).toHaveText('Broken in a serial order: once all events are acknowledged, the view has the latest status');
  await expect(lab.at('verdict-values')).toHaveText('Its query found status = paid, expected = shipped');
  await open(lab, '/sql?example=scene-dual-write');
  await expect(headline).toHaveText('Broken by a crash: a crash leaves both the new status and its event, or neither');
  await expect(lab.at('verdict-values')).toHaveText('Its query found shipped_orders = 1, events = 0');
  await expect(lab.at('sql-database')).toHaveValue('sqlite');
  await expect(lab.at('sql-lanes').locator('.sql-step').last()).toHaveAttribute('data-kind', 'fault');
  await expect(lab.at('sql-ending')).toContainText('Empty: broker');
});
