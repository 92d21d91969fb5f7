// A lab's timeline: its bands, how it grows by hand, and what it shows of a run that is too large for it.
import { AxeBuilder } from '@axe-core/playwright';
import type { Locator, Page } from '@playwright/test';
import { CLASSIC, spec } from './api.js';
import { expect, test, workbench } from './lab.js';
import { sharedMarkdown } from './share.js';

const RECORDED = { kind: 'recorded', choices: ['buyer-1/acquire#1'] };
const PAUSED_HOLDER = spec('distributed-lock-fenced', {
  schedule: RECORDED,
  hardships: [{ kind: 'pause', at: { actor: 'buyer-1', step: 'write', nth: 1 } }],
});
const CROWD = spec('unprotected', { schedule: { kind: 'seeded' }, workload: { buyers: 16, purchases: 10, quantity: 500 } });

const chips = (page: Page): Locator => page.getByTestId('stage').getByTestId('timeline-step');
const band = (page: Page, kind: string, actor: string): Locator =>
  page.getByTestId('stage').locator(`[data-testid="timeline-band"][data-kind="${kind}"][data-actor="${actor}"]`);
const entriesOf = (page: Page): Promise<number[]> =>
  chips(page).locator('input').evaluateAll((inputs) => inputs.map((input) => Number(input.getAttribute('value'))));

/** Where an element begins and ends in the direction of time. */
async function extent(element: Locator, isUpright: boolean): Promise<{ start: number; end: number }> {
  const { x, y, width, height } = (await element.boundingBox())!;
  return isUpright ? { start: y, end: y + height } : { start: x, end: x + width };
}

for (const [screen, width, isUpright] of [['a laptop', 1366, false], ['a phone', 390, true]] as const) {
  test(`on ${screen} without scripts, a lease expires before the next is granted and the late write is rejected`, async ({ lab, browser, baseURL }) => {
    const run = await lab.api.finished(PAUSED_HOLDER);
    const context = await browser.newContext({ baseURL, javaScriptEnabled: false, viewport: { width, height: 650 } });
    const page = await context.newPage();
    await page.goto(`/runs/${run.id}`);
    await expect(band(page, 'lease', 'buyer-1').first()).toHaveText('buyer-1: lease, token 1 expired');
    await expect(band(page, 'lease', 'buyer-2')).toHaveText('buyer-2: lease, token 2');
    const first = await extent(band(page, 'lease', 'buyer-1').first(), isUpright);
    const second = await extent(band(page, 'lease', 'buyer-2'), isUpright);
    const pause = await extent(band(page, 'pause', 'buyer-1'), isUpright);
    const lateWrite = await extent(chips(page).filter({ hasText: 'token 1 is old' }), isUpright);
    expect(first.end).toBeLessThan(second.start);
    expect(pause.start).toBeLessThan(second.start);
    expect(pause.end).toBeGreaterThanOrEqual(second.end - 1);
    expect(lateWrite.end).toBeGreaterThan(second.end);
    await context.close();
  });
}

test('an outage is a band on a lane of its own, and axe finds nothing', async ({ lab, page }) => {
  const hardships = [{ kind: 'cut-node', at: { actor: 'buyer-1', step: 'read', nth: 1 } }];
  const run = await lab.api.finished(spec('distributed-lock', { schedule: RECORDED, engine: { locks: 'raft' }, hardships }));
  await lab.open(`/runs/${run.id}`);
  await expect(band(page, 'outage', 'node-1')).toHaveText('node-1: partitioned');
  const { violations } = await new AxeBuilder({ page }).include('[data-testid="stage"]').analyze();
  expect(violations).toEqual([]);
});

test('a manual run gains a chip with each step', async ({ lab, page }) => {
  await lab.open(workbench({ strategy: 'unprotected', schedule: 'by-hand' }));
  await lab.at('run').click();
  await lab.at('choose-buyer-2').click();
  await expect(chips(page)).toHaveText(['reads 1']);
  await expect(chips(page)).toHaveAttribute('data-actor', 'buyer-2');
  await lab.at('choose-buyer-1').click();
  await expect(chips(page)).toHaveText(['reads 1', 'reads 1']);
  await lab.at('choose-buyer-1').click();
  await expect(chips(page)).toContainText(['reads 1', 'reads 1', 'writes 0']);
});

test('a chip selects its entry, and the evidence is highlighted', async ({ lab, page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  const run = await lab.api.finished(CLASSIC);
  await lab.open(`/runs/${run.id}?detail=all`);
  const journal = await lab.api.journal(run.id);
  const write = journal.find(({ event }) => event.type === 'wrote')!;
  await chips(page).filter({ hasText: 'writes 0' }).first().click();
  await expect(page).toHaveURL(new RegExp(`=${write.seq}(&|$)`));
  await expect(chips(page).locator(':checked')).toHaveValue(String(write.seq));
  await lab.at('show-me-no-lost-update').click();
  const { evidence } = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-lost-update')!;
  const highlighted = chips(page).and(page.locator('[data-highlighted]')).locator('input');
  // The final read is evidence too, but no step of an actor.
  const cited = journal.filter(({ seq, actor }) => actor && evidence!.some((item) => item.seq === seq));
  const seqs = (): Promise<number[]> => highlighted.evaluateAll((inputs) => inputs.map((input) => Number(input.getAttribute('value'))));
  await expect.poll(seqs).toEqual(cited.map(({ seq }) => seq));
});

test('a large run shows its cause, and then a window that follows the keys', async ({ lab, page }) => {
  const run = await lab.api.finished(CROWD);
  const journal = await lab.api.journal(run.id);
  await lab.open(`/runs/${run.id}?detail=all`);
  const omission = lab.at('stage').getByTestId('timeline-omission');
  await expect(omission).toHaveText(new RegExp(`^Only the steps of the cause are drawn, by \\d of 16 actors. The run has ${journal.length} entries.$`));
  await expect(chips(page).and(page.locator('[data-cause]'))).toHaveCount(1);
  expect(await sharedMarkdown(page)).toContain('Only the steps of the cause are drawn');

  await lab.at('scrubber').fill('400');
  await expect(omission).toContainText('Only the steps from entry');
  expect(Math.max(...(await entriesOf(page)))).toBeLessThanOrEqual(400);
  const [earliest] = await entriesOf(page);
  await chips(page).first().click();
  await expect.poll(async () => (await entriesOf(page))[0]).toBeLessThan(earliest!);
  await expect(chips(page).locator(':checked')).toHaveValue(String(earliest));
  await expect(chips(page).locator(':checked')).toBeFocused();
  const window = await entriesOf(page);
  await page.keyboard.press('ArrowLeft');
  await expect(chips(page).locator(':checked')).toHaveValue(String(window[window.indexOf(earliest!) - 1]));
});
