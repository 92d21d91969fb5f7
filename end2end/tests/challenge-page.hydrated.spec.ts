// A challenge's own page: it is stepped, undone and won as a player would.
import { AxeBuilder } from '@axe-core/playwright';
import type { Locator } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { Server } from './server.js';
import { sharedMarkdown } from './share.js';
import { WORDING } from './wording.js';
import { invariantOf } from './explained.js';

const steps = (actor: string, times = 1): string[] => Array<string>(times).fill(`step-${actor}`);
const choose = (strategy: string): string[] => [`game-strategy=${strategy}`, 'game-try'];
const END = 'game-finish';
const OVERTAKE = [...steps('publisher', 2), 'step-consumer-1', ...steps('consumer-2', 2), END];

/** The buttons that win each challenge. `name=value` selects an option. */
const SOLUTIONS: Record<string, string[]> = {
  'two-buyers': ['step-buyer-1', 'step-buyer-2', 'step-buyer-1', 'step-buyer-2'],
  'two-buyers-safe': choose('optimistic'),
  'each-within-the-limit': [...steps('teller-1', 3), ...steps('teller-2', 3), ...steps('teller-1', 4), END],
  'each-within-the-limit-safe': choose('locks-on-all-read'),
  'the-holder-sleeps': [...steps('buyer-1', 2), 'pause-buyer-1', END],
  'the-late-fence': [...steps('buyer-1', 2), 'pause-buyer-1', ...steps('buyer-2', 2), 'pause-buyer-2', END],
  'half-an-order': ['step-coordinator-1', 'crash-coordinator-1'],
  'money-for-nothing': [...steps('coordinator-1', 3), 'crash-coordinator-1'],
  'finish-what-you-began': choose('saga-log'),
  overtaken: OVERTAKE,
  'small-steps': OVERTAKE,
  'small-steps-safe': choose('partitioned'),
  'in-order-and-twice': ['step-publisher', ...steps('consumer-1', 2), 'crash-consumer-1', END],
  'charged-twice': ['step-publisher', ...steps('consumer-1', 2), 'crash-consumer-1', END],
  'never-charged': ['step-publisher', ...steps('consumer-1', 2), 'crash-consumer-1', END],
  'both-look-first': [...steps('publisher', 2), ...steps('consumer-1', 2), ...steps('consumer-2', 2), END],
  'charged-once': choose('inbox'),
  'somebody-elses-machine': choose('idempotency-key'),
  'nobody-was-told': [...steps('service-1', 3), 'crash-service-1'],
  'the-order-that-never-was': [...steps('service-1', 3), 'crash-service-1', END],
  'slow-to-publish': [...steps('service-1', 3), ...steps('service-2', 8), END],
  'told-for-certain': choose('outbox-polling'),
  'the-relay-dies': [...steps('service-1', 4), ...steps('relay', 2), 'crash-relay', END],
  'asked-again': ['step-customer-1', ...steps('service-1', 5), 'crash-service-1', END],
  'two-on-one-queue': [
    'step-customer-1', ...steps('service-1', 6), ...steps('customer-1', 2), ...steps('service-1', 5),
    'step-consumer-1', ...steps('consumer-2', 2), END,
  ],
  'shipped-again': ['step-customer-1', ...steps('service-1', 6), 'step-customer-1', ...steps('relay', 2), 'crash-relay', END],
  'the-whole-way': ['game-request=claimed', 'game-handed_on=outbox', 'game-queue=by-order', 'game-receipt=by-inbox', 'game-try'],
};

const moves = (lab: Lab): Locator => lab.at('game-steps').locator('tbody tr');

async function isReady(lab: Lab): Promise<void> {
  await expect(lab.at('game')).not.toHaveAttribute('data-phase', 'busy');
  await expect(lab.at('game-problem')).toBeEmpty();
}

async function open(lab: Lab, name: string): Promise<void> {
  await lab.open(`/challenges/${name}`);
  await isReady(lab);
}

async function play(lab: Lab, buttons: string[]): Promise<void> {
  for (const button of buttons) {
    const [testid, value] = button.split('=') as [string, string?];
    if (value === undefined) await lab.at(testid).click();
    else await lab.at(testid).selectOption(value);
    await isReady(lab);
  }
}

async function ends(lab: Lab, outcome: 'solved' | 'not-yet', words?: RegExp | string): Promise<void> {
  await expect(lab.at('challenge-outcome')).toHaveAttribute('data-outcome', outcome);
  if (words) await expect(lab.at('challenge-outcome')).toContainText(words);
}

test('a lost update is missed, undone and won, and the path counts it', async ({ lab, page }) => {
  await lab.open('/challenges');
  await lab.at('play-two-buyers').click();
  await expect(lab.at('next-buyer-1')).toContainText('read stock');
  await expect(page.locator('main')).not.toContainText(/seed|speed/i);
  await expect(lab.at('game-hint').locator('p')).toBeHidden();
  await expect(lab.at('game-undo')).toBeDisabled();
  await expect(lab.at('game-program').locator('[aria-current]')).toHaveText([/^Read stock/, /^Read stock/]);
  await expect(lab.at('game-program')).toContainText(/update stock set.*version \+ 1.*insert into sales/);
  await expect(lab.at('step-rows')).toContainText('stock');
  await play(lab, [...steps('buyer-1', 2), 'step-buyer-2']);
  await ends(lab, 'not-yet', WORDING.stillHolds);

  await play(lab, ['game-undo', 'game-undo']);
  await expect(moves(lab)).toHaveText([/buyer-1 reads .*select/]);
  await expect(lab.at('timeline-step')).toHaveText(['reads 1']);
  await expect(lab.at('game-program').locator('[data-state=done]')).toHaveText([/got 1/]);
  await expect(lab.at('game-goal')).toContainText('sales = 0');
  await play(lab, ['step-buyer-2', 'step-buyer-1', 'step-buyer-2']);
  await ends(lab, 'solved', WORDING.oneWriteLost);
  await expect(lab.at('game-evidence').first()).toBeVisible();
  await expect(lab.at('challenge-next')).toHaveAttribute('href', '/lessons/wait-your-turn');
  await lab.open('/lessons');
  await expect(lab.at('path-done')).toHaveText(/^1 of/);
  await lab.open('/challenges');
  await expect(lab.at('challenges-solved')).toHaveText(/^1 of/);
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByRole('button', { name: WORDING.forgetChallenges }).click();
  await expect(lab.at('challenges-solved')).toHaveText(/^0 of/);
});

test('on a phone a crash is undone, survives a reload, and wins', async ({ lab, page }) => {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  await open(lab, 'charged-twice');
  await expect(lab.at('step-publisher')).toBeInViewport({ ratio: 1 });
  await play(lab, ['step-publisher', 'step-consumer-1', 'crash-consumer-1']);
  await expect(lab.at('game-faults')).toHaveText(/^0/);
  await expect(lab.at('crash-consumer-1')).toBeDisabled();

  const left = await lab.at('game').getAttribute('data-run');
  await page.reload();
  await isReady(lab);
  await expect.poll(async () => (await lab.api.run(left!)).state, 'the abandoned run frees its slot').toBe('interrupted');
  await play(lab, ['game-undo']);
  await expect(lab.at('game-faults')).toHaveText(/^1/);
  await expect(moves(lab)).toHaveCount(2);
  await play(lab, ['step-consumer-1', 'crash-consumer-1']);
  await expect(lab.at('timeline-step').last()).toBeInViewport();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
  await play(lab, [END]);
  await ends(lab, 'solved');
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
});

test('each actor heads its lane, which grows at each step, and a solved board ends on the broken rows', async ({ lab, page }) => {
  await page.setViewportSize({ width: 1440, height: 900 });
  await open(lab, 'the-relay-dies');
  await expect(lab.at('game-program')).toContainText('insert into shipments');
  const solution = SOLUTIONS['the-relay-dies']!;
  await expect(lab.at('run-timeline').locator('.timeline-names > b')).toHaveText(['service-1', 'relay', 'warehouse']);
  const chips = (): Promise<string[]> => page.locator('.timeline-chip:not([data-look=asked])').evaluateAll((all) => all.map((chip) => chip.outerHTML));
  for (const button of solution.slice(0, -1)) {
    const before = await chips();
    await play(lab, [button]);
    await expect.poll(chips, button).not.toEqual(before);
  }
  await play(lab, [END]);
  await expect(page.getByRole('group', { name: 'shipped' }).getByTestId('timeline-value')).toHaveText(['0', '1', '2']);
  await expect(lab.at('game-steps')).not.toContainText('finds nothing');
  await expect(lab.at('step-rows').locator('[data-wrong]')).toHaveCount(2);
  await expect(lab.at('step-rows').locator('[data-wrong]').last()).toBeInViewport();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('a given run is stepped, and only a sound strategy wins it', async ({ lab, page }) => {
  await open(lab, 'charged-once');
  await expect(lab.at('step-consumer-1')).toBeDisabled();
  await play(lab, ['step-publisher', 'step-consumer-1', 'game-undo']);
  await expect(moves(lab)).toHaveCount(1);
  await expect(lab.at('game-strategy').getByRole('option', { name: 'Idempotency key', exact: true }), 'it needs other settings').toHaveCount(0);
  await play(lab, [END]);
  await ends(lab, 'not-yet', (await invariantOf(lab, 'no-double-charge')).title);
  await play(lab, choose('dedup-then-effect'));
  await ends(lab, 'not-yet', WORDING.luckyDedup);
  await play(lab, choose('inbox'));
  await ends(lab, 'solved', WORDING.everythingHeld);
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('a finished run is shared, with its fix only once the challenge is solved', async ({ lab }) => {
  const race = lab.at('game-moves');
  await open(lab, 'two-buyers');
  await expect(lab.at('share')).toHaveCount(0);
  await play(lab, SOLUTIONS['two-buyers']!);
  await expect(lab.at('game-headline')).toHaveText(/^Broken: No lost update/);
  await expect.poll(() => sharedMarkdown(race)).toContain('**Fix');

  await open(lab, 'two-buyers-safe');
  await play(lab, [END]);
  await ends(lab, 'not-yet');
  await expect.poll(() => sharedMarkdown(race)).toContain('**Cause');
  expect(await sharedMarkdown(race)).not.toContain('**Fix');
});

test('a result is marked as the earlier one once another strategy is chosen', async ({ lab }) => {
  await open(lab, 'two-buyers-safe');
  await play(lab, choose('optimistic'));
  await ends(lab, 'solved');
  await expect(lab.at('earlier-run')).toHaveCount(0);
  await play(lab, ['game-strategy=unprotected']);
  await expect(lab.at('challenge-outcome').getByTestId('earlier-run')).toBeVisible();
  await play(lab, ['game-try']);
  await ends(lab, 'not-yet');
  await expect(lab.at('earlier-run')).toHaveCount(0);
});

test('Restart plays the strategy that is selected', async ({ lab }) => {
  await open(lab, 'two-buyers-safe');
  await play(lab, [...choose('optimistic'), 'game-strategy=unprotected', 'game-restart']);
  await expect(moves(lab)).toHaveCount(0);
  await play(lab, [END]);
  await ends(lab, 'not-yet');
  await expect(lab.at('earlier-run')).toHaveCount(0);
});

test('only the latest try stays in the list of runs', async ({ lab, request }) => {
  await open(lab, 'two-buyers-safe');
  const ids: (string | null)[] = [];
  for (const strategy of ['unprotected', 'optimistic']) {
    ids.push(await lab.at('game').getAttribute('data-run'));
    await play(lab, choose(strategy));
  }
  ids.push(await lab.at('game').getAttribute('data-run'));
  const statuses = (): Promise<number[]> => Promise.all(ids.map(async (id) => (await request.get(`/api/v1/runs/${id}`)).status()));
  await expect.poll(statuses).toEqual([404, 404, 200]);
});

test("an actor's card shows each statement whole", async ({ lab, page }) => {
  await page.setViewportSize({ width: 1024, height: 768 });
  await open(lab, 'two-buyers');
  await expect(lab.at('game-program')).toContainText(/update stock set.*where/);
  const cut = await lab.at('game-program').locator('code').evaluateAll((all) => all.filter((code) => code.scrollWidth > code.clientWidth).map((code) => code.textContent));
  expect(cut).toEqual([]);
});

test('taught strategies come first, and a flawed winner names its fault', async ({ lab }) => {
  await open(lab, 'two-buyers-safe');
  const taught = await lab.at('game-strategy').locator('optgroup:first-of-type option').evaluateAll((all) => all.map((option) => option.getAttribute('value')));
  expect(taught).toEqual(['atomic-update', 'row-lock', 'transaction-only', 'unprotected']);
  await play(lab, choose('distributed-lock-no-owner-check'));
  await ends(lab, 'solved');
  await expect(lab.at('challenge-outcome')).toContainText('past its lease');
  await play(lab, choose('optimistic'));
  await expect(lab.at('challenge-outcome')).not.toContainText('breaks');
});

test('a transaction alone is rejected with its counterexample on PostgreSQL', async ({ lab }) => {
  await open(lab, 'two-buyers-safe');
  await play(lab, choose('transaction-only'));
  await ends(lab, 'not-yet');
  await expect(lab.at('challenge-outcome')).toContainText(/held on SQLite.*PostgreSQL: READ COMMITTED/);
  await expect(lab.at('timeline-anomaly')).toContainText([/lost update/]);
  await play(lab, choose('row-lock'));
  await ends(lab, 'solved');
  await expect(lab.at('timeline-anomaly')).toHaveCount(0);
});

test('without PostgreSQL the counterexample to a transaction alone is described', async ({ lab, page }) => {
  const server = await Server.start(['--no-temporary-postgres']);
  lab.watch.allow(new RegExp(`foreign request: \\w+://${server.host}`));
  try {
    await lab.open(`${server.url}/challenges/two-buyers-safe`);
    await isReady(lab);
    await play(lab, choose('transaction-only'));
    await ends(lab, 'not-yet');
    await expect(lab.at('challenge-outcome')).toContainText(/holds on SQLite.*breaks on PostgreSQL.*READ COMMITTED/);
  } finally {
    await page.goto('about:blank');
    await server.stop();
  }
});

test('of many actors, only those that can move show their code', async ({ lab, page }) => {
  await open(lab, 'asked-again');
  await expect(lab.at('game-program').getByRole('heading')).toHaveCount(4);
  const movable = await page.getByRole('button', { name: 'Step', exact: true, disabled: false }).count();
  expect(movable).toBeLessThan(4);
  await expect(lab.at('game-program').getByRole('list')).toHaveCount(movable);
});

test('a game goes on after the server has ended its run', async ({ lab, request }) => {
  await open(lab, 'two-buyers');
  await play(lab, ['step-buyer-1']);
  await request.post(`/api/v1/runs/${await lab.at('game').getAttribute('data-run')}/cancel`, { data: {} });
  // The page may press before it hears of the end.
  lab.watch.allow(/409/);
  await play(lab, ['step-buyer-2', 'step-buyer-1', 'step-buyer-2']);
  await ends(lab, 'solved');
});

test("a lab's address that names a challenge opens its page, and an unknown challenge is not found", async ({ lab, page, request }) => {
  await lab.open('/labs/concurrency?scenario=stock&schedule=by-hand&challenge=two-buyers');
  await expect(page).toHaveURL('/challenges/two-buyers');
  await expect(lab.at('aim')).toHaveText(WORDING.challengeAim);
  await lab.open('/labs/concurrency?challenge=fly');
  await expect(lab.at('break-it')).toBeVisible();
  await expect(page.locator('.other-faults')).toBeEmpty();
  const unknown = await request.get('/challenges/fly');
  expect(unknown.status()).toBe(404);
  expect(await unknown.text()).toMatch(WORDING.noSuchChallenge);
  expect(Object.keys(SOLUTIONS)).toEqual((await lab.api.catalog()).challenges.map(({ name }) => name));
});

test('pauses in the wrong places solve nothing, and no more are offered than the challenge allows', async ({ lab }) => {
  await open(lab, 'the-holder-sleeps');
  await play(lab, ['pause-buyer-1']);
  await expect(lab.at('game-faults')).toHaveText(/^0/);
  await expect(lab.at('pause-buyer-2')).toBeDisabled();
  await play(lab, [END]);
  await ends(lab, 'not-yet', WORDING.stillHolds);
});

test('the last challenge is solved stage by stage, and a weak stage is named', async ({ lab, page }) => {
  await open(lab, 'the-whole-way');
  await play(lab, [END]);
  await lab.at('game-choose-again').click();
  await expect(page.locator('#game-options')).toBeFocused();
  await play(lab, ['game-request=claimed', 'game-handed_on=outbox', 'game-receipt=by-inbox', 'game-try']);
  await ends(lab, 'not-yet', WORDING.luckyQueue);
  await play(lab, ['game-queue=by-order', 'game-try']);
  await ends(lab, 'solved', WORDING.everythingHeld);
});

for (const [name, solution] of Object.entries(SOLUTIONS)) {
  test(`${name} is not won by itself, but by its solution`, async ({ lab, page }) => {
    await page.setViewportSize({ width: 1366, height: 650 });
    await open(lab, name);
    await page.getByRole('button', { name: 'Step', exact: true, disabled: false }).first().click();
    await expect(moves(lab)).not.toHaveCount(0);
    await play(lab, ['game-undo']);
    await expect(moves(lab)).toHaveCount(0);
    await play(lab, [END]);
    await ends(lab, 'not-yet');
    await play(lab, ['game-restart', ...solution]);
    await ends(lab, 'solved');
    for (const part of ['challenge-outcome', 'path-next', 'run-timeline']) await expect(lab.at(part)).toBeInViewport({ ratio: 0.99 });
    await expect(lab.at('timeline-step').last()).toBeInViewport();
    await expect(lab.at('game-program').getByRole('listitem')).not.toHaveCount(0);
    // The provider's charges come from calls, not from SQL.
    const tables = (await lab.at('step-rows').locator('caption').allTextContents()).filter((table) => table !== 'charges');
    for (const table of tables) await expect(lab.at('game-program')).toContainText(new RegExp(`(insert into|update) ${table} `));
    if (!solution.includes('game-try')) await expect(lab.at('step-rows').locator('[data-wrong]').first()).toBeInViewport();
  });
}

test('no position in all menus solves the capstone', async ({ lab, page }) => {
  test.slow();
  for (const position of [0, 1, -1]) {
    await open(lab, 'the-whole-way');
    await expect(page.locator('.game-stage select')).toHaveCount(5);
    for (const menu of await page.locator('.game-stage select').all()) {
      await menu.selectOption(await menu.locator('option').nth(position).getAttribute('value'));
    }
    await lab.at('game-try').click();
    await ends(lab, 'not-yet');
  }
});
