// The run again: back and forth, by mouse and by keyboard alone.
import { CLASSIC } from './api.js';
import { CLASSIC_ADDRESS, expect, test, workbench } from './lab.js';
import { showsSentence } from './explained.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

test('the scrubber and the steps go back and forth, and every panel follows', async ({ lab }) => {
  const { entries } = await lab.breaks();
  await lab.shows(entries, entries);
  await lab.at('step-back').click();
  await lab.shows(entries - 1, entries);
  await lab.at('scrubber').fill('5');
  await lab.shows(5, entries);
  await expect(lab.at('current-step')).toHaveText(/^Entry 5: /);
  await expect(lab.chips).toHaveText(['reads 1']);
  await lab.at('step-forward').click();
  await lab.shows(6, entries);
  await expect(lab.at('entry-6')).toBeVisible();
  await expect(lab.at('entry-7')).toHaveCount(0);
  await lab.at('scrubber').fill(String(entries));
  await lab.shows(entries, entries);
});

test('play runs from the start to the end by itself, and can be paused', async ({ lab }) => {
  const { entries } = await lab.breaks();
  await lab.at('play-pause').click();
  await expect(lab.at('play-pause')).toHaveAccessibleName('Pause');
  await expect(lab.at('entry-3')).toBeVisible();
  await lab.at('play-pause').click();
  await expect(lab.at('play-pause')).toHaveAccessibleName('Play');
  expect(await lab.rows.count()).toBeLessThan(entries);
  await lab.at('play-pause').click();
  await lab.shows(entries, entries);
  await expect(lab.at('play-pause')).toHaveAccessibleName('Play');
});

test('the next conflict or violation is one press away', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'unprotected', schedule: 'seeded', buyers: 4 }));
  const run = await lab.run();
  await lab.at('next-trouble').click();
  const picked = lab.at('entries').locator('[aria-selected="true"]');
  await expect(picked).toHaveCount(1);
  const first = await picked.getAttribute('data-testid');
  expect(run.verdict!.judgements.flatMap(({ evidence = [] }) => evidence.map(({ seq }) => `entry-${seq}`))).toContain(first);
  await lab.at('next-trouble').click();
  await expect(picked).not.toHaveAttribute('data-testid', first!);
});

test('everything can be done by keys alone', async ({ lab }) => {
  const { keyboard } = lab.page;
  await lab.open(CLASSIC_ADDRESS);
  const { entries } = await lab.another(() => keyboard.press('r'));
  await lab.shows(entries, entries);
  await keyboard.press('ArrowLeft');
  await lab.shows(entries - 1, entries);
  await keyboard.press('Home');
  await lab.shows(0, entries);
  await keyboard.press('ArrowRight');
  await lab.shows(1, entries);
  await keyboard.press('End');
  await lab.shows(entries, entries);
  await keyboard.press('v');
  await expect(lab.at('entries').locator('[aria-selected="true"]')).toHaveCount(1);
  await keyboard.press('Escape');
  await expect(lab.at('entries').locator('[aria-selected="true"]')).toHaveCount(0);
  await keyboard.press('Space');
  await expect(lab.at('play-pause')).toHaveAccessibleName('Pause');
});

test('keys go on working after a button was pressed by mouse', async ({ lab }) => {
  const { entries } = await lab.breaks();
  await lab.page.keyboard.press('ArrowLeft');
  await lab.shows(entries - 1, entries);
  await lab.page.keyboard.press('v');
  await expect(lab.at('entries').locator('[aria-selected="true"]')).toHaveCount(1);
  await lab.page.keyboard.press('?');
  await expect(lab.at('keys-dialog')).toBeVisible();
});

test('keys belong to a field while somebody types into it', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.at('choices').press('r');
  await lab.at('choices').press('?');
  await lab.at('choices').press('p');
  await expect(lab.at('keys-dialog')).toBeHidden();
  await expect(lab.at('run')).toBeVisible();
  await expect(lab.state).toHaveAttribute('data-run-state', 'idle');
});

test('? opens the list of keys, and Escape closes it', async ({ lab }) => {
  for (const path of ['/', CLASSIC_ADDRESS]) {
    await lab.open(path);
    await expect(lab.at('keys-dialog')).toBeHidden();
    await lab.page.keyboard.press('?');
    await expect(lab.at('keys-dialog')).toBeVisible();
    await expect(lab.at('keys-dialog')).toContainText(WORDING.nextConflictKey);
    await lab.page.keyboard.press('Escape');
    await expect(lab.at('keys-dialog')).toBeHidden();
    await lab.at('keys-open').click();
    await expect(lab.at('keys-dialog')).toBeVisible();
  }
});

test('p leaves stage and verdict alone on the screen, and Escape brings the rest back', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.page.keyboard.press('r'));
  await lab.page.keyboard.press('p');
  for (const gone of ['run', 'entries', 'inspector']) await expect(lab.at(gone)).toBeHidden();
  for (const kept of ['stage', 'verdict']) await expect(lab.at(kept)).toBeVisible();
  await lab.page.keyboard.press('Escape');
  await expect(lab.at('run')).toBeVisible();
});

test('what happened stands above the picture, and its numbers pick the entries', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await expect(lab.at('headline')).toBeEmpty();
  await lab.another(() => lab.at('run').click());
  await showsSentence(lab, lab.at('headline'), 'cause');
  await lab.at('headline').getByRole('button').last().click();
  await expect(lab.at('inspector')).toContainText('buyer-2');
  await expect(lab.at('evidence').first().locator('code', { hasText: 'update stock' })).toBeVisible();
});

test('the SQL of what is picked, and before that of what broke, stands at the picture, which stays where it is', async ({ lab }) => {
  const run = await lab.breaks();
  const writes = (await lab.api.journal(run.id)).filter(({ event }) => event.type === 'wrote');
  const write = writes[0]!;
  const picture = async () => (await lab.at('stage').boundingBox())!;
  const broke = async () => {
    await expect(lab.at('current-step')).toHaveText(new RegExp(`^Entry ${writes[1]!.seq}: buyer-2 writes`));
    // Its bookkeeping is for whoever picks it.
    await expect(lab.at('stage-sql')).toContainText(`update stock set quantity = 0 … where sku = 'sku-001'`);
  };
  await broke();
  const before = await picture();
  await lab.at(`story-${write.seq}`).first().click();
  await expect(lab.at('stage-sql')).toContainText(`last_op = 'buyer-1.1'`);
  expect((await picture()).height).toBe(before.height);
  const scrolled = () => lab.page.evaluate(() => window.scrollY);
  const top = await scrolled();
  await lab.page.keyboard.press('Escape');
  await broke();
  expect(await scrolled()).toBe(top);
  await lab.page.keyboard.press('p');
  await lab.page.keyboard.press('v');
  await expect(lab.at('stage-sql')).toContainText('update stock');
  await expect(lab.at('stage-sql')).toBeInViewport();
});

test('the slider is marked where something broke', async ({ lab }) => {
  const run = await lab.breaks();
  const proof = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-lost-update')!.evidence!.at(-2)!;
  const place = Math.floor((proof.seq * 200) / run.entries);
  await expect(lab.at('timeline').locator('.violation')).toHaveAttribute('d', new RegExp(`M${place} 0`));
});

test('keys that are letters are switched off and stay off, and the others go on', async ({ lab }) => {
  const { entries } = await lab.breaks();
  await lab.page.keyboard.press('?');
  await lab.at('letter-keys').uncheck();
  await lab.page.keyboard.press('Escape');
  await expect(lab.at('keys-dialog')).toBeHidden();
  await lab.page.reload();
  await lab.isAwake();
  await lab.shows(entries, entries);
  for (const key of ['p', 'v', '?']) await lab.page.keyboard.press(key);
  await lab.page.keyboard.press('ArrowLeft');
  await lab.shows(entries - 1, entries);
  await expect(lab.at('run')).toBeVisible();
  await expect(lab.at('keys-dialog')).toBeHidden();
  await lab.at('keys-open').click();
  await expect(lab.at('letter-keys')).not.toBeChecked();
  await lab.at('letter-keys').check();
  await lab.page.keyboard.press('Escape');
  await expect(lab.at('keys-dialog')).toBeHidden();
  await lab.page.keyboard.press('p');
  await expect(lab.at('run')).toBeHidden();
});

test('a button shows stage and verdict alone, and all again', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').click());
  await lab.at('present').click();
  await expect(lab.at('run')).toBeHidden();
  await expect(lab.at('headline')).toBeVisible();
  await lab.at('present').click();
  await expect(lab.at('run')).toBeVisible();
});

test('the tab key reaches the run button, and Enter on it runs once', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.at('roll-seed').focus();
  await expect(async () => {
    await lab.page.keyboard.press('Tab');
    await expect(lab.at('run')).toBeFocused({ timeout: 100 });
  }).toPass({ intervals: [0], timeout: 5_000 });
  await lab.another(() => lab.page.keyboard.press('Enter'));
});

test("arrow keys walk the list of entries on a run's own page", async ({ lab }) => {
  const run = await lab.api.finished(CLASSIC);
  await lab.open(`/runs/${run.id}`);
  await lab.at('entry-3').click();
  await lab.at('entries').press('ArrowDown');
  await expect(lab.at('entry-4')).toHaveAttribute('aria-selected', 'true');
  await lab.at('entries').press('ArrowUp');
  await expect(lab.at('entry-3')).toHaveAttribute('aria-selected', 'true');
});

test('a chip selects its step, and the keys of the page go on working', async ({ lab }) => {
  await lab.breaks();
  await expect(lab.at('key-sql')).toBeVisible();
  await lab.chips.filter({ hasText: 'writes 0' }).last().click();
  await expect(lab.at('current-step')).toHaveText(/^Entry \d+: buyer-2 writes/);
  await expect(lab.at('stage-sql')).toBeVisible();
  await expect(lab.at('key-sql')).toHaveCount(0);
  await lab.page.keyboard.press('Escape');
  await expect(lab.chips.locator(':checked')).toHaveCount(0);
  await expect(lab.at('key-sql')).toBeVisible();
});

test('in a presentation the timeline is enlarged, and a press selects the step under the pointer', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1920, height: 1080 });
  await lab.breaks();
  const height = async (): Promise<number> => (await lab.chips.first().boundingBox())!.height;
  const before = await height();
  await lab.at('present').click();
  await expect.poll(height).toBeGreaterThan(1.2 * before);
  await lab.chips.first().click();
  await expect(lab.at('current-step')).toContainText(/^Entry \d+: buyer-1/);
  await expect(lab.page).toHaveURL(/picked=/);
});

test('of a long run the page holds the first entries, says so, and loads more when asked', async ({ lab }) => {
  const workload = { buyers: 16, purchases: 240, quantity: 1_000_000, think_ms: 0 };
  const run = await lab.api.finished({ strategy: 'atomic-update', pace: 'instant', workload });
  expect(run.entries).toBeGreaterThan(11_000);
  await lab.open(`/runs/${run.id}`);
  await expect(lab.at('part')).toContainText(String(run.entries));
  await expect(lab.at('scrubber')).not.toHaveJSProperty('max', String(run.entries));
  await lab.at('more-entries').click();
  await expect(lab.at('scrubber')).toHaveJSProperty('max', String(run.entries));
  await expect(lab.at('part')).toHaveCount(0);
});

test('the key m shows and hides the code, and a link to the map opens the timeline', async ({ lab }) => {
  await lab.open(`${CLASSIC_ADDRESS}&picture=map`);
  await lab.run();
  await expect(lab.page).not.toHaveURL(/picture=/);
  await expect(lab.chips.first()).toBeVisible();
  for (const view of ['Timeline', 'Code', 'Timeline']) {
    await expect(lab.at('view').getByRole('button', { pressed: true })).toHaveText(view);
    await expect(lab.at('stage-code')).toHaveCount(view === 'Code' ? 1 : 0);
    await lab.page.keyboard.press('m');
  }
});

test('what if: the run is played once more with trouble at the entry that is picked', async ({ lab }) => {
  const run = await lab.breaks();
  const journal = await lab.api.journal(run.id);
  const write = journal.find(({ actor, step }) => actor === 'buyer-1' && step === 'write#1')!;
  await lab.at(`entry-${write.seq}`).click();
  await lab.another(() => lab.at('what-if-crash').click());
  await lab.isAwake();
  await expect(lab.at('crash')).toHaveValue('buyer-1/write#1');
  const again = await lab.api.journal(lab.runId());
  expect(again.find(({ event }) => event.type === 'crashed')).toMatchObject({ actor: 'buyer-1', step: 'write#1' });
});

test('panels and steps go by the entry that is picked, and a statement that waits is shown as sent', async ({ lab }) => {
  await lab.open('/labs/concurrency?scenario=stock&strategy=row-lock&schedule=recorded&choices=buyer-1/begin%231,buyer-2/begin%231&pace=instant');
  const run = await lab.run();
  const wait = (await lab.api.journal(run.id)).find(({ event }) => event.type === 'blocked')!.seq;
  await lab.open(`/runs/${run.id}?picked=${wait}`);
  await expect(lab.at('wait-graph')).toContainText(`after entry ${wait}`);
  await expect(lab.at('wait-graph')).not.toContainText(WORDING.nobodyWaits);
  await expect(lab.at('inspector-sql')).toContainText(WORDING.blockedStatement);
  await lab.at('step-forward').click();
  await expect(lab.page).toHaveURL(new RegExp(`picked=${wait + 1}`));
  await expect(lab.at('scrubber')).toHaveValue(String(wait + 1));
});
