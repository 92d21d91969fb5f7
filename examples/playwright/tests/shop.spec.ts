// Five things that happen to an event-driven shop, each checked in its tables and on its dashboard.
import { expect, test } from '../fixtures.js';

test.beforeEach(({ shop }) => shop.open());

test('optimistic locking turns a race into a conflict, and loses no update', async ({ shop, page }) => {
  await shop.protect({ stock: 'optimistic' });
  const [first, second] = await shop.holdWrites();
  // Both read 10, and the first writes 9.
  for (const buyer of [first, second, first]) await shop.step(buyer);
  // The second write changes no row, so that buyer has to read again.
  expect(await shop.step(second)).toMatchObject([{ state: 'done' }, { state: 'ready', next: 'read' }]);
  await shop.step(second);
  await shop.step(second);

  expect(await shop.rows('stock', { order_id: first.order_id })).toMatchObject([{ supplied: 10, amount: 8 }]);
  await expect(page.getByTestId('activity').locator('[data-name="conflicts"]').first()).toBeAttached();
  await expect(page.getByTestId('anomalies-lost_updates')).toHaveAttribute('data-count', '0');
});

test('with last-write-wins, a late event overwrites a newer status', async ({ shop, page }) => {
  await shop.protect({ ordering: 'last-write-wins' });
  const { placed, paid, shipped } = await shop.hold();
  for (const event of [placed, shipped, paid]) await shop.deliver(event);

  expect(await shop.rows('orders')).toMatchObject([{ status: 'shipped' }]);
  expect(await shop.rows('order_view')).toMatchObject([{ status: 'paid' }]);
  await expect(page.getByTestId('anomalies-stale_views')).toHaveAttribute('data-count', '1');
});

test('a duplicate ships an order twice, unless an inbox drops it', async ({ shop, page }) => {
  await shop.protect({ dedup: 'none' });
  const broken = await shop.trigger({ kind: 'duplicate' });
  expect(await shop.rows('shipments', { order_id: broken.orders[0] })).toHaveLength(2);
  await expect(page.getByTestId('anomalies-double_shipments')).toHaveAttribute('data-count', '1');

  await shop.protect({ dedup: 'inbox' });
  const fixed = await shop.trigger({ kind: 'duplicate' });
  expect(await shop.rows('shipments', { order_id: fixed.orders[0] })).toHaveLength(1);
  await expect(page.getByTestId('activity').locator('[data-name="duplicates_dropped"]')).toBeAttached();
});

test('the outbox keeps events during a broker outage, and drains after it', async ({ shop, page }) => {
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await expect(page.getByTestId('tile-outbox-value')).toHaveText('3');
  expect(await shop.rows('outbox')).toHaveLength(3);
  expect(await shop.rows('shipments')).toHaveLength(0);

  await shop.trigger({ kind: 'restore', target: 'broker' });
  expect(await shop.rows('shipments')).toHaveLength(1);
  await expect(page.getByTestId('tile-outbox-value')).toHaveText('0');
});

test('an inbox that forgets too early lets a late copy through', async ({ shop, page }) => {
  await shop.traffic({ inbox_keeps_s: 1, duplicate_delay_s: 3 });
  const broken = await shop.trigger({ kind: 'duplicate' });
  expect(await shop.rows('shipments', { order_id: broken.orders[0] })).toHaveLength(2);
  await expect(page.getByTestId('anomalies-double_shipments')).toHaveAttribute('data-count', '1');

  await shop.traffic({ inbox_keeps_s: 60 });
  const fixed = await shop.trigger({ kind: 'duplicate' });
  expect(await shop.rows('shipments', { order_id: fixed.orders[0] })).toHaveLength(1);
  expect((await shop.idle()).counters.duplicates_dropped).toBe(1);
});
