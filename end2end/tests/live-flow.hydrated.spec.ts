// The dashboard's flow: its marks and totals, what a press on it opens, and how it stops.
import type { Locator, WebSocketRoute } from '@playwright/test';
import { expect, type Lab } from './lab.js';
import { isLive, open, stopShop, test, violations } from './shop.js';

const CARDS = ['writes', 'outbox', 'ordering', 'duplicates'];

function canvas(lab: Lab): Locator {
  return lab.at('live-flow').locator('canvas');
}

/** The first painted pixel of the canvas, if there is one. */
function firstMark(lab: Lab): Promise<{ x: number; y: number } | undefined> {
  return canvas(lab).evaluate((element: HTMLCanvasElement) => {
    // Chromium warns if the page's own canvas is read twice.
    const copy = new OffscreenCanvas(element.width, element.height).getContext('2d')!;
    copy.drawImage(element, 0, 0);
    const pixels = new Uint32Array(copy.getImageData(0, 0, element.width, element.height).data.buffer);
    const index = pixels.findIndex((pixel) => pixel !== 0);
    return index < 0 ? undefined : { x: index % element.width, y: Math.floor(index / element.width) };
  });
}

function isMoving(lab: Lab): Promise<boolean> {
  return canvas(lab).evaluate(async (element: HTMLCanvasElement) => {
    const before = element.toDataURL();
    for (let frame = 0; frame < 10; frame++) await new Promise(requestAnimationFrame);
    return element.toDataURL() !== before;
  });
}

test.use({ viewport: { width: 1366, height: 650 } });

test.afterEach(({ page }) => stopShop(page));

test('a copy stops at the inbox or lands as a wrong row, and the totals agree with the counters', async ({ lab, page, shop }) => {
  const flow = lab.at('live-flow');
  await shop.open();
  await shop.traffic({ orders_per_s: 10, random_faults: true });
  await expect(flow.locator('.live-label', { hasText: 'dropped' })).toBeVisible();
  await expect(flow.locator('.is-wrong')).toHaveCount(0);
  await lab.at('flow-follow').press('Enter');
  await expect(lab.at('flow-back')).toBeFocused();
  await expect(flow).toBeHidden();
  await page.keyboard.press('Escape');
  await expect(lab.at('flow-follow')).toBeFocused();

  await flow.locator('[data-gate="dedup"] span').click();
  await expect(flow.locator('[data-gate="dedup"]')).toHaveAttribute('data-state', 'off');
  const wrong = flow.locator('[data-table="shipments"] .is-wrong').last();
  await expect(wrong).toContainText('2 parcels');
  await shop.traffic({ orders_per_s: 0 });
  const { counters } = await shop.idle();
  const shipped = (await shop.rows('shipments')).map((row) => row.order_id);
  const totals = { conflicts: counters.conflicts, duplicates: counters.duplicates_dropped, late: counters.stale_events_ignored, damage: shipped.length - new Set(shipped).size };
  for (const [name, total] of Object.entries(totals)) await expect(flow).toHaveAttribute(`data-${name}`, String(total));
  await expect.poll(() => firstMark(lab)).toBeUndefined();
  expect(await violations(page)).toEqual([]);
  await wrong.click();
  await expect(lab.at('why-fix-dedup')).toBeVisible();
  await page.keyboard.press('Escape');

  await lab.at('trigger-reset').click();
  await expect(flow).toHaveAttribute('data-duplicates', '0');
  await expect(flow.locator('[data-table="shipments"]')).toHaveText('shipments');
});

test('the header, the cards and the panel count the same anomalies after an outage', async ({ lab, shop }) => {
  await shop.protect({ publishing: 'after-commit', compensation: 'none' });
  await shop.trigger({ kind: 'decline-payment' });
  await shop.open();
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await shop.order();
  await expect(lab.at('stage-verdict')).toContainText('6 lost events in 2 orders');
  await expect(lab.at('live-flow').locator('[data-table="orders"] .is-wrong')).toHaveText([/#3:/, /#2:/]);
  await shop.trigger({ kind: 'restore', target: 'broker' });
  const counts = await Promise.all(CARDS.map((card) => lab.at(`damage-${card}`).getAttribute('data-count')));
  expect(counts).toEqual(['1', '2', '0', '0']);
  await expect(lab.at('audit-verdict')).toHaveText(/^3 /);
  await expect(lab.at('integrity').locator('.dash-status')).toHaveText(/^3 /);
  await shop.protect({ publishing: 'outbox' });
  await expect(lab.at('integrity').locator('.dash-status')).toHaveText(/^3 .*none new/);
});

test('an outage keeps its verdict while one of its orders is followed, and when the outbox is switched', async ({ lab, page, shop }) => {
  await shop.protect({ publishing: 'after-commit' });
  await shop.open();
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await lab.at('flow-follow').click();
  await expect(lab.at('stage').locator('.shop-picture.is-cut')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(lab.at('stage-verdict')).toContainText('3 lost events');
  await shop.protect({ publishing: 'outbox' });
  await shop.order();
  await shop.trigger({ kind: 'restore', target: 'broker' });
  await expect(lab.at('node-broker')).not.toHaveAttribute('data-state');
  await expect(lab.at('stage-verdict')).toContainText('1 of 2 orders');
  await expect(lab.at('damage-outbox')).toHaveAttribute('data-count', '1');
});

test('a lucky delivery by hand is not called safe', async ({ lab, shop }) => {
  await shop.protect({ ordering: 'last-write-wins' });
  await shop.open();
  const { placed, paid, shipped } = await shop.hold();
  for (const event of [paid, placed, shipped]) await shop.deliver(event);
  await expect(lab.at('stage-verdict')).toContainText('only because');
});

test('a trigger moves its card, and its verdict and button leave the stage with its scene', async ({ lab }) => {
  await open(lab, 'orders_per_s=0');
  await lab.at('trigger-lose-response').click();
  await expect(lab.at('card-duplicates').locator('.console-numbers b')).toHaveText(['0', '1']);
  await expect(lab.at('stage-verdict')).not.toBeEmpty();
  await lab.at('flow-back').click();
  await expect(lab.at('stage-verdict')).toBeEmpty();
  await expect(lab.at('stage').getByTestId('result-next')).toHaveCount(0);
  await lab.at('result').getByTestId('result-next').click();
  await expect(lab.at('live-flow')).toBeHidden();
  await lab.at('random-faults').click();
  await expect(lab.at('live-flow')).toBeVisible();
});

test('a press on a mark follows its order, and a lost connection stops the marks', async ({ lab, page }) => {
  let socket: WebSocketRoute | undefined;
  let isCut = false;
  await page.routeWebSocket(/\/feed\?/, (route: WebSocketRoute) => {
    if (isCut) return route.close();
    socket = route;
    route.connectToServer();
  });
  await open(lab, 'orders_per_s=10');
  await expect(lab.at('live-flow').locator('[data-table="shipments"]')).toContainText('parcel');
  // A name could cover the mark that is pressed.
  await page.locator('.live-tags').evaluate((names: HTMLElement) => (names.hidden = true));
  await page.keyboard.press('Space');
  await expect.poll(() => isMoving(lab)).toBe(false);
  await canvas(lab).click({ position: (await firstMark(lab))! });
  await expect(lab.at('stage-sentences').getByRole('button').first()).toHaveAttribute('title', /^Order \d+/);
  await lab.at('stage-steps').click();
  await expect(lab.at('steps-dialog')).toContainText('update stock');
  await page.keyboard.press('Escape');
  await lab.at('flow-back').click();
  await expect.poll(() => isMoving(lab)).toBe(true);

  isCut = true;
  await socket?.close();
  await expect(lab.at('stage-caption')).toContainText('connection is lost');
  await expect.poll(() => isMoving(lab)).toBe(false);
  isCut = false;
  await isLive(page);
  await expect.poll(() => isMoving(lab)).toBe(true);
});

test('with reduced motion nothing travels, and the outbox is filled to scale', async ({ lab, page, shop }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await shop.open();
  await shop.trigger({ kind: 'cut', target: 'broker' });
  for (let order = 1; order < 100; order++) await shop.order();
  const tank = lab.at('live-flow').locator('.live-tank');
  await expect(tank).toHaveAttribute('data-depth', '300');
  await expect(tank.locator('small')).toHaveText(['500', '250']);
  const [box, sheet, top] = [(await tank.boundingBox())!, (await canvas(lab).boundingBox())!, (await firstMark(lab))!];
  expect((box.y + box.height - sheet.y - top.y) / box.height).toBeCloseTo(300 / 500, 1);
});

test('heavy traffic is drawn in part, and the page still answers a press', async ({ lab }) => {
  await open(lab, 'orders_per_s=2000&random_faults=1');
  await expect(lab.at('stage')).toContainText(/1 in \d+ orders is drawn/);
  await lab.at('protection-dedup').click();
  await expect(lab.at('protection-dedup')).not.toBeChecked();
});

test('the flow takes half of a projector, above the switches', async ({ lab, page }) => {
  await page.setViewportSize({ width: 1920, height: 1080 });
  await open(lab, 'orders_per_s=0&present=1');
  expect((await lab.at('live-flow').boundingBox())!.height).toBeGreaterThanOrEqual(540);
  await expect(lab.at('protection-dedup')).toBeInViewport({ ratio: 1 });
  await expect(lab.at('trigger-duplicate')).not.toBeInViewport();
});
