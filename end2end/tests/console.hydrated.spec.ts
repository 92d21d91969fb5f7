// The dashboard's first screen: four cards, random faults, the outbox's level, and the end of a repair.
import type { Locator } from '@playwright/test';
import { expect, type Lab } from './lab.js';
import { isLive, open, status, stopShop, test, violations } from './shop.js';

const CARDS = {
  writes: ['trigger-burst', 'hold-writes', 'protection-stock'],
  outbox: ['tile-outbox-value', 'trigger-cut-broker', 'protection-publishing'],
  ordering: ['trigger-reorder', 'hold', 'protection-ordering'],
  duplicates: ['trigger-duplicate', 'protection-dedup'],
};
const BELOW_CARDS = ['cost-writes', 'setting-consumers', 'trigger-crash-service', 'protection-routing', 'trigger-lose-response', 'protection-requests', 'all-on'];

/** Whether a line of a card's curve leaves the axis, which lies at 10,000. */
async function rises(lab: Lab, card: string, line: 'first' | 'damage'): Promise<boolean> {
  const path = (await lab.at(`curve-${card}`).locator(`path.is-${line}`).getAttribute('d')) ?? '';
  return [...path.matchAll(/,(\d+)/g)].some((match) => Number(match[1]) < 10_000);
}

function markers(lab: Lab, card: string): Locator {
  return lab.at(`curve-${card}`).locator('.dash-marker');
}

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test.afterEach(({ page }) => stopShop(page));

test('the cards share the first screen with a close-up, a hold and a race, and their controls stay in place', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0');
  const controls = Object.entries(CARDS).flatMap(([card, ids]) => ids.map((id) => lab.at(`card-${card}`).getByTestId(id)));
  const tops = (): Promise<number[]> => Promise.all(controls.map(async (control) => Math.round((await control.boundingBox())!.y)));
  for (const part of [lab.at('stage'), lab.at('audit-verdict'), ...controls]) await expect(part).toBeInViewport({ ratio: 1 });
  for (const id of BELOW_CARDS) {
    await expect(lab.at(id)).toBeVisible();
    await expect(lab.at(id)).not.toBeInViewport();
  }
  const before = await tops();
  // The stage's height has a fraction of a pixel, which may round either way.
  const expectInPlace = async (): Promise<void> => {
    for (const [index, top] of (await tops()).entries()) expect(Math.abs(top - before[index]!)).toBeLessThanOrEqual(1);
  };

  await lab.at('trigger-duplicate').click();
  await expect(lab.at('stage').locator('[data-focus="close-up"]')).toBeVisible();
  await expect.poll(() => rises(lab, 'duplicates', 'first')).toBe(true);
  await expect(markers(lab, 'duplicates')).toHaveText(['Duplicate']);
  await expect(markers(lab, 'writes')).toHaveCount(0);
  await expectInPlace();

  await lab.at('hold').click();
  await expect(lab.at('hold-release')).toBeVisible();
  await expectInPlace();
  await lab.at('hold-release').click();
  await expect(lab.at('hold-release')).toBeHidden();
  await lab.at('hold-writes').click();
  await expect(lab.at('race')).toBeVisible();
  await expectInPlace();
  expect(await page.evaluate(() => scrollY)).toBe(0);
});

test('random faults move all four curves, and damage only the card whose protection is off', async ({ lab, page, shop }) => {
  await shop.traffic({ orders_per_s: 10 });
  await shop.open();
  await lab.at('random-faults-start').click();
  await expect(page).toHaveURL(/random_faults=1/);
  for (const card of Object.keys(CARDS)) await expect.poll(() => rises(lab, card, 'first'), card).toBe(true);
  await expect(lab.at('audit-verdict')).toHaveAttribute('data-tone', 'good');

  await lab.at('protection-dedup').click();
  await expect.poll(() => rises(lab, 'duplicates', 'damage')).toBe(true);
  await expect(lab.at('card-duplicates')).toContainText(/Inbox off for \d+ s/);
  await lab.at('protection-dedup').click();
  await shop.traffic({ orders_per_s: 0 });
  await shop.idle();
  const shipped = (await shop.rows('shipments')).map((row) => row.order_id);
  await expect(lab.at('damage-duplicates')).toHaveAttribute('data-count', String(shipped.length - new Set(shipped).size));
  for (const card of ['writes', 'outbox', 'ordering']) await expect(lab.at(`damage-${card}`)).toHaveAttribute('data-count', '0');
  await lab.at('audit-verdict').click();
  await expect(lab.at('why-fix-dedup')).toBeVisible();
});

test('random faults without traffic ask for some', async ({ lab, page }) => {
  await open(lab, 'random_faults=1&orders_per_s=0');
  await expect(lab.at('random-faults')).toBeChecked();
  await expect(lab.at('flow-note')).toContainText('traffic');
  expect(await violations(page)).toEqual([]);
  await lab.at('traffic-start').click();
  await expect.poll(async () => (await status(page)).counters.orders).toBeGreaterThan(0);
  await expect(lab.at('traffic-start')).toBeHidden();
});

test('the scene of an outage leads to an outbox that fills and drains on the stage', async ({ lab, page }) => {
  await open(lab, 'scene=broker-outage');
  await lab.at('scene-at-scale').click();
  await expect(lab.at('card-outbox')).toBeVisible();
  await isLive(page);
  await lab.at('traffic').fill('5');
  const level = async (): Promise<number> => Number(await lab.at('live-flow').locator('.live-tank').getAttribute('data-depth'));
  await expect.poll(level).toBeGreaterThan(120);
  await lab.at('trigger-cut-broker').click();
  await expect.poll(level).toBeLessThan(15);
  await expect(markers(lab, 'outbox')).toHaveText(['Restore', 'Cut']);
});

test('after a repair, no lost event counts as open damage', async ({ lab, shop }) => {
  await shop.protect({ publishing: 'after-commit' });
  await shop.open();
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await expect(lab.at('damage-outbox')).toHaveAttribute('data-count', '1');
  await shop.trigger({ kind: 'restore', target: 'broker' });
  expect((await shop.check('lost_events')).rows).toHaveLength(1);
  await shop.protect({ publishing: 'outbox' });
  await shop.repair('lost_events');
  await expect(lab.at('damage-outbox')).toHaveAttribute('data-count', '0');
  await expect(lab.at('audit-verdict')).toHaveAttribute('data-tone', 'good');
  await expect(lab.at('anomalies-lost_events')).toHaveAttribute('data-open', '0');
  await expect(lab.at('audit-closed')).toContainText('lost event');
  expect((await shop.check('lost_events')).rows).toEqual([]);
});

test('the audit calls no shop clean while a dead letter waits', async ({ lab, shop }) => {
  await shop.open();
  await shop.trigger({ kind: 'poison' });
  await expect(lab.at('audit-verdict')).toContainText('1 dead letter');
  await lab.at('audit-verdict').click();
  await lab.at('rows-redrive').click();
  await expect(lab.at('audit-verdict')).toHaveAttribute('data-tone', 'good');
});

test('a phone has the four numbers beside the stage, and a press returns to the stage', async ({ lab, page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(lab, 'orders_per_s=0');
  const numbers = page.locator('.console-summary');
  for (const part of [numbers, lab.at('stage')]) await expect(part).toBeInViewport({ ratio: 1 });
  await lab.at('trigger-duplicate').click();
  await expect(numbers.locator('b').last()).toHaveText('1');
  for (const part of [numbers, lab.at('stage')]) await expect(part).toBeInViewport({ ratio: 1 });
});
