// Runs side by side: the same seed under several strategies, each with its verdict and its timeline.
import { expect, test, type Lab } from './lab.js';
import { sharedMarkdown } from './share.js';
import { WORDING } from './wording.js';

const WORKLOAD = 'lab=concurrency&scenario=stock&buyers=3&purchases=2&quantity=4&seed=42';
const STRATEGIES = ['unprotected', 'optimistic', 'row-lock'];

/** The selected step in a strategy's row. */
const selected = (lab: Lab, strategy: string) => lab.at(`compared-${strategy}`).getByTestId('timeline-step').filter({ has: lab.page.locator(':checked') });

/** Runs the three strategies and waits for the table of outcomes. */
async function compare(lab: Lab): Promise<void> {
  await lab.open(`/compare?${WORKLOAD}&strategies=${STRATEGIES.join(',')}`);
  await lab.at('run').click();
  await expect(lab.at('outcomes')).toBeVisible();
  await expect(lab.state).toHaveAttribute('data-run-state', 'finished');
}

test('each strategy gets a run of its own on the same seed, and the table says what came out', async ({ lab }) => {
  await compare(lab);
  await expect(lab.at('outcome-unprotected-no-lost-update')).toHaveAttribute('data-ruling', 'broken');
  for (const cure of ['optimistic', 'row-lock']) {
    await expect(lab.at(`outcome-${cure}-no-lost-update`)).toHaveAttribute('data-ruling', 'holds');
  }
  const ids = new URL(lab.page.url()).searchParams.get('runs')!.split(',');
  expect(ids).toHaveLength(STRATEGIES.length);
  for (const [place, id] of ids.entries()) {
    const { spec } = await lab.api.run(id);
    expect(spec).toMatchObject({ strategy: STRATEGIES[place], seed: 42, schedule: { kind: 'seeded' } });
  }
});

test('each run but the first says where it parts from that one', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&schedule=seeded&strategies=unprotected,optimistic');
  await lab.at('run').click();
  await lab.at('section-divergence').click();
  await expect(lab.page.locator('.partings')).toBeVisible();
  await expect(lab.page.locator('.partings dt')).toHaveText(['Unprotected', 'Optimistic locking']);
  await expect(lab.page.locator('.partings dd')).toHaveText([/^buyer-\d writes/, /^buyer-\d finds .* changed/]);
});

test('a crowd parts where a write is lost, whoever wrote, and the pictures mark that', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&strategies=unprotected,atomic-update&buyers=16&quantity=16');
  await lab.at('run').click();
  await lab.at('section-divergence').click();
  await lab.page.locator('.partings button').click();
  await expect(lab.at('compared-unprotected').getByTestId('timeline-details').filter({ visible: true })).toContainText('15 left');
  await expect(lab.at('compared-atomic-update').getByTestId('timeline-details').filter({ visible: true })).toContainText('14 left');
  await expect(lab.at('compared-unprotected')).toBeInViewport();
});

test('one tab is open at a time, and is open again after a reload', async ({ lab }) => {
  await compare(lab);
  await expect(lab.at('reason-optimistic')).toBeHidden();
  await lab.at('section-explanation').click();
  await expect(lab.at('outcomes')).toBeHidden();
  await expect(lab.page).toHaveURL(/section=explanation/);
  await lab.page.reload();
  await expect(lab.at('reason-optimistic')).toBeVisible();
  await expect(lab.at('outcomes')).toBeHidden();
});

test('a presentation shows the runs alone, and whole even if the address names a moment', async ({ lab }) => {
  await compare(lab);
  await lab.open(`${lab.page.url()}&shown=0&picture=map`);
  await lab.page.keyboard.press('p');
  await expect(lab.at('run')).toBeHidden();
  await expect(lab.at('outcomes')).toBeHidden();
  await expect(lab.at('compared-unprotected')).toContainText('Broken: No lost update');
  await expect(lab.at('compared-unprotected').locator('[data-cause]').first()).toBeVisible();
  await lab.at('present').click();
  await expect(lab.at('run')).toBeVisible();
});

test('the address opens the same comparison elsewhere, with scripts or without', async ({ lab, browser }) => {
  await compare(lab);
  const address = lab.page.url();
  const context = await browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(address);
  await expect(page.getByTestId('outcome-unprotected-no-lost-update')).toHaveAttribute('data-ruling', 'broken');
  await expect(page.getByTestId('compared-row-lock').getByTestId('timeline-step').first()).toBeVisible();
  await context.close();
});

test('six strategies are enough: the others cannot be chosen until one is left out', async ({ lab }) => {
  await lab.open(`/compare?${WORKLOAD}&strategies=${STRATEGIES.join(',')},atomic-update,relative-update,check-constraint`);
  await expect(lab.at('choose-serializable')).toBeDisabled();
  await lab.at('choose-atomic-update').click();
  await expect(lab.at('choose-serializable')).toBeEnabled();
});

test('the workbench leads to its own workload side by side', async ({ lab }) => {
  await lab.open('/labs/duplicates?scenario=payments&strategy=none&lost_acks=20&seed=7');
  await lab.at('compare').click();
  await lab.page.waitForURL(/\/compare\?lab=duplicates/);
  await lab.isAwake();
  await expect(lab.at('choose-none')).toBeChecked();
  await expect(lab.at('choose-inbox')).toBeChecked();
  expect(new URL(lab.page.url()).searchParams.get('lost_acks')).toBe('20');
});

test('a strategy without an outbox is not ticked for draining one, and the widest outcomes need no scrolling', async ({ lab }) => {
  await lab.open('/labs/whole');
  await lab.at('compare').click();
  await lab.page.waitForURL(/compare/);
  await lab.isAwake();
  await lab.page.getByRole('button', { name: WORDING.runAll }).click();
  await expect(lab.at('outcome-every-stage-outbox-drained')).toHaveAttribute('data-ruling', 'holds');
  await expect(lab.at('outcome-no-stage-outbox-drained')).toHaveText('no rows');
  const row = (name: string) => lab.at('outcomes').getByRole('row', { name });
  await expect(row('No event lost')).toHaveClass('differs');
  await expect(row('No phantom event')).not.toHaveClass('differs');
  for (const table of await lab.at('outcomes').getByRole('group').all()) {
    expect(await table.evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  }
});

test('runs name their engine, and say so when the form asks for others by now', async ({ lab }) => {
  await compare(lab);
  await expect(lab.at('compared-optimistic')).toContainText(/SQLite \d/);
  await lab.open(lab.page.url());
  await expect(lab.at('old-runs')).toBeHidden();
  await lab.at('seed').fill('7');
  await expect(lab.at('old-runs')).toBeVisible();
});

test('a comparison of which one run is refused shows none, and says why, also in a presentation', async ({ lab }) => {
  lab.watch.allow(/429|409/);
  await lab.open(`/compare?${WORKLOAD}&strategies=${STRATEGIES.join(',')}&present=1`);
  const refusal = { type: 'about:blank', title: 'Too many', status: 429, detail: 'Wait a second.' };
  await lab.page.route('**/api/v1/runs', (route) =>
    route.request().postData()?.includes('optimistic') ? route.fulfill({ status: 429, json: refusal }) : route.continue(),
  );
  await lab.at('run').click();
  await expect(lab.at('run-problem')).toContainText('optimistic: Wait a second.');
  await expect(lab.at('run-problem')).toBeInViewport();
  await expect(lab.state).toHaveAttribute('data-run-state', 'idle');
});

test('a run that holds only on SQLite, or that met no fault, says so beside its verdict', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&strategies=transaction-only,optimistic');
  await lab.at('run').click();
  await expect(lab.at('compared-transaction-only')).toContainText('can break on PostgreSQL');
  await expect(lab.at('compared-optimistic')).not.toHaveClass(/has-caveat/);
  await lab.open('/compare?lab=duplicates&scenario=payments&strategies=inbox-select-first,broker-window');
  await lab.at('run').click();
  await expect(lab.at('compared-inbox-select-first')).toContainText('can break on PostgreSQL');
  await expect(lab.at('compared-broker-window')).toContainText('tested little');
});

test('a strategy that is known to break does not look like the cure beside it', async ({ lab }) => {
  await lab.open('/compare?lab=duplicates&scenario=payments&strategies=inbox,dedup-then-effect&crash=consumer-1/ack%231');
  await lab.at('run').click();
  await expect(lab.at('reason-dedup-then-effect')).toContainText(WORDING.knownToBreak);
  await expect(lab.at('outcome-dedup-then-effect-no-missing-charge')).toHaveText(WORDING.heldWithoutFault);
  await expect(lab.at('compared-dedup-then-effect')).toHaveClass(/has-caveat/);
  await expect(lab.at('compared-inbox')).not.toHaveClass(/has-caveat/);
  await expect(lab.at('reason-inbox')).not.toContainText(WORDING.knownToBreak);
});

test('each run says why it held or broke, and a cited entry selects its step', async ({ lab }) => {
  await compare(lab);
  await lab.at('section-explanation').click();
  for (const strategy of STRATEGIES) await expect(lab.at(`reason-${strategy}`)).toContainText('buyer-');
  await lab.at('reason-row-lock').locator('.reason .cite').first().click();
  await expect(selected(lab, 'row-lock')).toBeInViewport();
});

test('a lease that met no trouble is not told as luck, and what a broken run got done is no merit', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&strategies=unprotected,distributed-lock&pace=instant');
  await lab.at('run').click();
  await expect(lab.at('outcome-distributed-lock-no-lost-update')).toHaveText(WORDING.heldWithoutFault);
  await expect(lab.at('outcomes')).toContainText('Unprotected (broke)');
});

test('what held by the order of its steps alone is told as luck', async ({ lab }) => {
  const inTurn = 'schedule=recorded&choices=buyer-1/read%231,buyer-1/write%231';
  await lab.open(`/compare?lab=concurrency&scenario=stock&strategies=unprotected,optimistic&think_ms=0&pace=instant&${inTurn}`);
  await lab.at('run').click();
  await expect(lab.at('outcome-unprotected-no-lost-update')).toHaveText(WORDING.heldThisTime);
});

test('side by side offers no strategy that the database lacks', async ({ lab }) => {
  await lab.open('/labs/concurrency?scenario=anomalies&pace=instant');
  await lab.run();
  await lab.page.getByRole('link', { name: WORDING.compareLink }).click();
  await expect(lab.at('outcomes')).toBeVisible();
});

const parted = (lab: Lab) => lab.page.locator('.partings');

test('a repeated request that is only answered again is not counted as carried out', async ({ lab }) => {
  await lab.open('/compare?lab=whole&scenario=shop&lost-answer=customer-1/request%231&strategies=no-stage,every-stage');
  await expect(lab.at('compared-in')).not.toBeEmpty();
  await lab.at('run').click();
  await expect(lab.page.getByRole('row', { name: WORDING.carriedOut }).getByRole('cell')).toHaveText(['2', '1']);
  await expect(lab.page.getByRole('row', { name: WORDING.repeatedAnswers }).getByRole('cell')).toHaveText(['0', '1']);
});

test('runs part where the provider knows a call again', async ({ lab }) => {
  await lab.open('/compare?lab=duplicates&scenario=payments&effect=provider-call&crash=consumer-1/answer%231&strategies=none,idempotency-key&section=divergence');
  await lab.at('run').click();
  await expect(parted(lab).getByRole('definition')).toHaveCount(2);
  await expect(parted(lab)).not.toContainText(WORDING.nothingMore);
});

test('runs that part by what becomes of one write say so', async ({ lab }) => {
  await lab.open('/compare?lab=outbox&scenario=order-placed&crash=service-1/publish%231&strategies=publish-after-commit,publish-before-commit&section=divergence');
  await lab.at('run').click();
  await expect(parted(lab).getByRole('definition')).toHaveText([WORDING.writeStays, WORDING.writeRolledBack]);
});

test('whoever asks again and again for a lease has waited once', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&strategies=row-lock,distributed-lock&buyers=4&quantity=4');
  await lab.at('run').click();
  await expect(lab.page.getByRole('row', { name: /^Lock waits/ }).getByRole('cell')).toHaveText(['3', '3']);
});

test('a single strategy gets another one beside it, also where the database lacks the usual one', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=anomalies&strategies=serializable');
  await expect(lab.page.getByRole('checkbox', { checked: true })).toHaveCount(2);
});

test('the queue before a single writer shows in how long an answer takes', async ({ lab }) => {
  await lab.open('/compare?lab=concurrency&scenario=stock&strategies=atomic-update,single-writer&buyers=8&quantity=8');
  await lab.at('run').click();
  const row = lab.at('outcomes').getByRole('row', { name: WORDING.p95 });
  await expect(row.getByRole('cell')).toHaveText([/\d\sms$/, /\d\sms$/]);
  const [atomic, single] = (await row.getByRole('cell').allTextContents()).map(parseFloat);
  expect(single).toBeGreaterThan(atomic!);
});

test('going back shows the comparison before, with the seed that it had', async ({ lab }) => {
  const asked = (key: string) => new URL(lab.page.url()).searchParams.get(key);
  await compare(lab);
  const first = asked('runs');
  const seed = lab.page.locator('input[name="seed"]');
  await seed.fill('7');
  await lab.at('run').click();
  await expect.poll(() => asked('runs') ?? first).not.toBe(first);
  await lab.page.goBack();
  await expect(seed).toHaveValue('42');
  await expect(lab.at('outcomes')).toBeVisible();
  expect(asked('runs')).toBe(first);
});

test('a comparison leads with its verdicts on labelled timelines', async ({ lab, page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await lab.open('/compare?lab=duplicates');
  await expect(lab.at('run')).toBeInViewport();
  await lab.at('run').click();
  await expect(lab.at('compared-none').getByTestId('timeline-value').last()).toHaveText('2000');
  await expect(lab.at('compared-inbox').getByTestId('timeline-value').last()).toHaveText('1000');
  await expect(lab.at('compared-none').locator('.compared-verdict.is-bad')).toBeVisible();
  await expect(lab.at('compared-inbox').locator('.compared-verdict.is-good')).toBeVisible();
  for (const row of ['compared-none', 'compared-inbox']) await expect(lab.at(row)).toBeInViewport({ ratio: 0.99 });
  await expect(lab.at('compared-none').locator('.compared-verdict')).toHaveText('Broken: No double charge');
  await expect(lab.at('run-timeline')).toHaveCount(2);
  for (const row of ['compared-none', 'compared-inbox']) await expect(lab.at(row).getByTestId('share')).toBeInViewport({ ratio: 1 });
  expect(await sharedMarkdown(lab.at('compared-none'))).toMatch(/^## Broken: No double charge\n[^]*Inbox\. In one transaction/);
  expect(await sharedMarkdown(lab.at('compared-inbox'))).toMatch(/^## Every invariant holds\n[^]*in the inbox and skipped it/);
});

test('a row says that its run is starting, and then names its database', async ({ lab, page }) => {
  await lab.open('/compare?lab=duplicates');
  let release!: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route('**/runs', async (route) => {
    await released;
    await route.continue();
  });
  await lab.at('run').click();
  await expect(page.locator('.compared-run')).toContainText(['Running', 'Running']);
  release();
  await expect(lab.at('compared-inbox').locator('small.quiet')).toContainText('SQLite');
});
