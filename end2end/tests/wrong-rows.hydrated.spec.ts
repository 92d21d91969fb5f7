// A count of wrong rows opens them, with Find, Repair, Restock, and a replay with the fix.
import type { Locator } from '@playwright/test';
import type { Anomaly, Protections, Shop } from '../../examples/playwright/shop.js';
import { expect, type Lab } from './lab.js';
import { test, violations } from './shop.js';

type Kind = { card: string; off: Protections; strike: (shop: Shop) => Promise<unknown>; hasRepair?: true };

const ALL_ON: Protections = { stock: 'optimistic', requests: 'idempotency-key', publishing: 'outbox', dedup: 'inbox', ordering: 'version-check', compensation: 'saga' };

const KINDS: Record<Anomaly, Kind> = {
  lost_updates: { card: 'writes', off: { stock: 'none' }, strike: loseUpdate, hasRepair: true },
  oversold: { card: 'writes', off: { stock: 'none' }, strike: oversell },
  stranded_units: { card: 'writes', off: { compensation: 'none' }, strike: (shop) => shop.trigger({ kind: 'decline-payment' }), hasRepair: true },
  lost_events: { card: 'outbox', off: { publishing: 'after-commit' }, strike: (shop) => shop.trigger({ kind: 'crash', target: 'service' }), hasRepair: true },
  stale_views: { card: 'ordering', off: { ordering: 'last-write-wins' }, strike: (shop) => shop.trigger({ kind: 'reorder' }), hasRepair: true },
  double_shipments: { card: 'duplicates', off: { dedup: 'none' }, strike: (shop) => shop.trigger({ kind: 'duplicate' }) },
  duplicate_orders: { card: 'duplicates', off: { requests: 'none' }, strike: (shop) => shop.trigger({ kind: 'lose-response' }) },
  double_compensations: { card: 'duplicates', off: { dedup: 'none' }, strike: returnUnitTwice },
};

async function loseUpdate(shop: Shop): Promise<void> {
  await shop.holdWrites();
  for (const buyer of [1, 2, 1, 2]) await shop.step(buyer);
}

/** The repair leaves the oversold units as the card's only damage. */
async function oversell(shop: Shop): Promise<void> {
  await shop.trigger({ kind: 'burst' });
  await shop.repair('lost_updates');
}

async function returnUnitTwice(shop: Shop): Promise<void> {
  const { placed, cancelled } = await shop.hold({ declined: true });
  await shop.deliver(placed);
  await shop.deliver(cancelled, { keep: true });
  await shop.deliver(cancelled);
}

async function damage(shop: Shop, anomaly: Anomaly): Promise<void> {
  await shop.protect(KINDS[anomaly].off);
  await KINDS[anomaly].strike(shop);
  await shop.idle();
}

async function pressCount(lab: Lab, testid: string): Promise<void> {
  await lab.at(testid).getByRole('button').click();
  await expect(wrongRows(lab).first()).toBeVisible();
}

function wrongRows(lab: Lab): Locator {
  return lab.at('why-rows').locator('tr[data-wrong]');
}

test.use({ contextOptions: { reducedMotion: 'reduce' } });

for (const [anomaly, { card, hasRepair }] of Object.entries(KINDS) as [Anomaly, Kind][]) {
  test(`the counts of ${anomaly} open its rows, also without evidence${hasRepair ? ', and Repair takes them to zero' : ''}`, async ({ lab, page, shop }) => {
    await damage(shop, anomaly);
    await shop.protect(ALL_ON);
    await shop.open();
    await pressCount(lab, `damage-${card}`);
    await expect(lab.at('check')).toHaveAttribute('data-kind', anomaly);
    await expect(lab.at('run-timeline')).toBeVisible();
    await page.keyboard.press('Escape');

    lab.watch.allow(/status of 404/);
    await page.route(/\/anomalies\/\d+$/, (route) => route.fulfill({ status: 404 }));
    await lab.at(`anomalies-${anomaly}`).getByRole('button').click();
    await expect(lab.at('why-dialog')).toContainText('no longer in memory');
    await expect(wrongRows(lab).first()).toBeVisible();
    await lab.at('check-run').click();
    await expect(lab.at('check-rows').locator('tbody tr')).toHaveCount(1);
    if (!hasRepair) return expect(lab.at('repair')).toContainText('No statement repairs this');

    await lab.at('repair-run').click();
    await expect(lab.at(`anomalies-${anomaly}`)).toHaveAttribute('data-open', '0');
    await expect(lab.at(`damage-${card}`)).toHaveAttribute('data-count', '0');
    await expect(lab.at('why-rows')).toContainText('No row here has this anomaly now');
    expect((await shop.check(anomaly)).rows).toEqual([]);
  });
}

test('the count of oversold units leads to Restock, which adds the missing ones once', async ({ lab, shop }) => {
  await damage(shop, 'oversold');
  const [{ product }] = (await shop.check('oversold')).rows as [{ product: string }];
  await shop.open();
  await pressCount(lab, 'anomalies-oversold');
  await lab.at('why-restock').dblclick();
  await expect(lab.at('anomalies-oversold')).toHaveAttribute('data-open', '0');
  await expect(lab.at('audit-verdict')).toHaveAttribute('data-tone', 'good');
  expect(await shop.rows('stock', { product })).toMatchObject([{ amount: 0 }]);
});

test('Replay with the fix shows both timelines, and the old rows stay', async ({ lab, page, shop }) => {
  await damage(shop, 'double_shipments');
  await shop.open();
  await pressCount(lab, 'anomalies-double_shipments');
  await lab.at('why-replay').click();
  await expect(lab.at('why-replay-verdict')).toContainText('shipped once');
  const timelines = lab.at('why-dialog').getByTestId('run-timeline');
  await expect(timelines).toHaveCount(2);
  await expect(timelines.first().getByTestId('timeline-anomaly')).toBeVisible();
  await expect(timelines.last().getByTestId('timeline-anomaly')).toHaveCount(0);
  await expect(wrongRows(lab)).toHaveCount(2);
  expect(await shop.idle()).toMatchObject({ protections: { dedup: 'inbox' }, anomalies: { double_shipments: 1 }, counters: { duplicates_dropped: 1 } });
  expect(await violations(page)).toEqual([]);
});

test('the replay of an outage says how long the outbox kept the event', async ({ lab, shop }) => {
  await damage(shop, 'lost_events');
  await shop.open();
  await pressCount(lab, 'anomalies-lost_events');
  await lab.at('why-replay').click();
  await expect(lab.at('why-replayed')).toContainText('waited in the outbox for');
});

test('a replay that cannot strike says why, and switches nothing', async ({ lab, shop }) => {
  await damage(shop, 'double_shipments');
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await shop.open();
  await pressCount(lab, 'anomalies-double_shipments');
  await lab.at('why-replay').click();
  await expect(lab.at('why-replayed')).toContainText('the broker is cut off');
  expect((await shop.status()).protections.dedup).toBe('none');
});

test('a count of two kinds opens each, and duplicate orders come with the orders that they repeat', async ({ lab, page, shop }) => {
  await damage(shop, 'double_shipments');
  await damage(shop, 'duplicate_orders');
  await shop.open();
  const count = lab.at('damage-duplicates');
  for (const [words, kind] of [['1 double shipment', 'double_shipments'], ['1 duplicate order', 'duplicate_orders']] as const) {
    await count.getByText(words).click();
    await expect(lab.at('check')).toHaveAttribute('data-kind', kind);
    await expect(lab.at('why-rows').locator('tbody tr')).toHaveCount(2);
    await page.keyboard.press('Escape');
  }

  await count.getByRole('button').press('Enter');
  await expect(lab.at('check')).toHaveAttribute('data-kind', 'double_shipments');
  await lab.at('why-other').click();
  await expect(lab.at('check')).toHaveAttribute('data-kind', 'duplicate_orders');
  await expect(wrongRows(lab)).toHaveCount(1);
});

test('Why? on a stopped shop says that its rows are deleted', async ({ lab, shop }) => {
  await damage(shop, 'double_shipments');
  await shop.open();
  await shop.stop();
  await expect(lab.at('system-status')).toHaveText('Stopped');
  lab.watch.allow(/status of 404/);
  await lab.at('damage-duplicates').getByRole('button').click();
  await expect(lab.at('why-rows')).toHaveText("This shop is not running. A shop's rows are deleted when it stops.");
});
