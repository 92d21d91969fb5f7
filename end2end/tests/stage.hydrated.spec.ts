// The stage: its chips against the tables, delivery by hand, and the tour.
import type { Locator, Page } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { isLive, open, rows, settled, status, stopShop, systemPath, violations } from './shop.js';

/** A trigger, the switches that leave it unprotected, and where its last chip ends with and without them. */
type Scene = { trigger: string; off: string; protectedEnd: string; openEnd: string; isInMenu?: boolean };

const SCENES: Scene[] = [
  { trigger: 'burst', off: 'stock=none', protectedEnd: 'service', openEnd: 'service' },
  { trigger: 'duplicate', off: 'dedup=none', protectedEnd: 'dropped', openEnd: 'applied' },
  { trigger: 'reorder', off: 'ordering=last-write-wins', protectedEnd: 'ignored', openEnd: 'applied' },
  { trigger: 'lose-response', off: 'requests=none', protectedEnd: 'service', openEnd: 'service' },
  { trigger: 'crash-service', off: 'publishing=after-commit', protectedEnd: 'applied', openEnd: 'lost' },
  { trigger: 'slow-consumer', off: 'routing=shared-queue&ordering=last-write-wins', protectedEnd: 'applied', openEnd: 'applied' },
  { trigger: 'crash-relay', off: 'dedup=none', protectedEnd: 'dropped', openEnd: 'applied' },
  { trigger: 'crash-consumer', off: 'dedup=none', protectedEnd: 'dropped', openEnd: 'applied', isInMenu: true },
  { trigger: 'rebalance', off: 'dedup=none', protectedEnd: 'dropped', openEnd: 'applied', isInMenu: true },
];
const TOUR_MS_MAX = 150_000;

function chips(page: Page, selector: string): Locator {
  return page.locator(`[data-testid="stage-chip"]${selector}`);
}

function held(page: Page, version: number): Locator {
  return chips(page, `[data-place="held"][data-version="${version}"]`);
}

async function hasTone(lab: Lab, tone: string): Promise<void> {
  await expect(lab.at('stage').locator('[data-tone]')).toHaveAttribute('data-tone', tone);
}

/** The card is settled only when the scene has been played. */
async function played(lab: Lab): Promise<void> {
  await expect(lab.at('result')).toHaveAttribute('data-settled', 'true');
  await expect(lab.at('stage')).toHaveAttribute('data-playing', 'false');
}

async function ordersOf(elements: Locator): Promise<number[]> {
  return elements.evaluateAll((all: HTMLElement[]) => all.map((element) => Number(element.dataset.order)));
}

/** Compares the stage's rows, and the chips that arrived, with the tables. */
async function matchesTables(lab: Lab): Promise<void> {
  const { page } = lab;
  await settled(page);
  const [views, shipments] = [await rows(page, 'order_view'), await rows(page, 'shipments')];
  const shownViews = lab.at('stage').locator('[data-key^="view-"]');
  const statusOf = (order: number): RegExp => new RegExp(`^#${order} ${views.find((row) => row.order_id === order)?.status}`);
  await expect(shownViews).toHaveText((await ordersOf(shownViews)).map(statusOf));
  // A close-up shows only the tables that its scene is about.
  const placed = await ordersOf(lab.at('stage').locator('.shop-row'));
  expect((await rows(page, 'orders')).map((row) => row.id)).toEqual(expect.arrayContaining(placed));
  const amounts = await lab.at('stage').locator('.shop-amount').allTextContents();
  expect((await rows(page, 'stock')).map((row) => `${row.amount} left`)).toEqual(expect.arrayContaining(amounts));
  expect(placed.length + amounts.length).toBeGreaterThan(0);
  const shipped = await ordersOf(chips(page, '[data-version="3"][data-place="applied"]'));
  for (const order of new Set(await ordersOf(chips(page, '[data-version]')))) {
    expect(shipped.filter((it) => it === order).length, `shipments of ${order}`).toBe(shipments.filter((row) => row.order_id === order).length);
  }
}

async function hold(lab: Lab): Promise<void> {
  await lab.at('hold').click();
  await expect(chips(lab.page, '[data-place="held"]')).toHaveCount(3);
}

test.afterEach(({ page }) => stopShop(page));

test.describe('with chips that jump', () => {
  test.use({ contextOptions: { reducedMotion: 'reduce' } });

  for (const { trigger, off, protectedEnd, openEnd, isInMenu } of SCENES) {
    test(`the chips of ${trigger} agree with the tables, unprotected and protected`, async ({ lab, page }) => {
      await open(lab, `orders_per_s=0&${off}`);
      if (isInMenu) await lab.at('more-triggers').click();
      await lab.at(`trigger-${trigger}`).click();
      await played(lab);
      await hasTone(lab, 'bad');
      await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'broken');
      await expect(lab.at('stage').locator('.is-wrong, .is-bad').first()).toBeVisible();
      await expect(chips(page, `[data-place="${openEnd}"]`).first()).toBeAttached();
      await matchesTables(lab);

      await lab.at('result-next').click();
      await expect(lab.at('result-on')).toHaveAttribute('data-outcome', 'intact');
      await played(lab);
      await hasTone(lab, 'good');
      await expect(lab.at('stage').locator('.is-wrong:not(.is-earlier)')).toHaveCount(0);
      await expect(chips(page, `[data-place="${protectedEnd}"]`).first()).toBeAttached();
      await matchesTables(lab);
    });
  }

  test('the outbox has a chip for each unsent row, and drains', async ({ lab, page }) => {
    await open(lab, 'orders_per_s=0');
    await lab.at('trigger-cut-broker').click();
    await expect(chips(page, '[data-place="outbox"]')).toHaveCount(3);
    const ids = await chips(page, '[data-place="outbox"]').evaluateAll((all: HTMLElement[]) =>
      all.map(({ dataset }) => `order-${dataset.order}.${dataset.version}`),
    );
    expect(new Set(ids)).toEqual(new Set((await rows(page, 'outbox')).map((row) => row.id)));
    expect.soft(await violations(page), 'in an outage').toEqual([]);
    await lab.at('trigger-cut-broker').click();
    await expect(chips(page, '[data-place="applied"]')).toHaveCount(3);
    await expect(lab.at('live-flow').locator('[data-table]')).toContainText(['#1: shipped', '#1: 1 parcel']);
    await expect(lab.at('stage-verdict')).toContainText('shipped once');
  });

  test('a dead letter leaves the partition, and a redrive brings it back', async ({ lab, page }) => {
    await open(lab, 'orders_per_s=0');
    await lab.at('more-triggers').click();
    await lab.at('trigger-poison').click();
    await expect(chips(page, '[data-place="dead-letter"]')).toHaveAttribute('data-version', '3');
    await lab.at('result-next').click();
    await expect(chips(page, '[data-place="applied"][data-version="3"]')).toHaveCount(1);
    await matchesTables(lab);
  });

  test('a scene can be paused and replayed, and a chip shows its SQL', async ({ lab, page }) => {
    await open(lab, 'orders_per_s=0');
    await lab.at('trigger-duplicate').click();
    await played(lab);
    await chips(page, '[data-place="dropped"]').click();
    await expect(lab.at('steps-dialog')).toContainText('insert into shipments');
    await expect(lab.at('steps-dialog').getByRole('group', { name: 'shipments' }).locator('tbody tr')).toHaveCount(1);
    await page.keyboard.press('Escape');
    await page.evaluate(() => ['stage-replay', 'stage-pause'].forEach((id) => document.querySelector<HTMLElement>(`[data-testid="${id}"]`)!.click()));
    await expect(lab.at('stage-pause')).toHaveText('Play');
    await expect(chips(page, '[data-place="dropped"]')).toHaveCount(0);
    await lab.at('stage-pause').click();
    await expect(chips(page, '[data-place="dropped"]')).toHaveCount(1);
    expect(await rows(page, 'orders')).toHaveLength(1);

    await page.reload();
    await isLive(page);
    await expect(lab.at('result')).toHaveAttribute('data-settled', 'true');
    await expect(chips(page, '')).toHaveCount(0);
  });

  test('the keyboard delivers an event twice, also after a reload, and axe finds nothing', async ({ lab, page }) => {
    await open(lab, 'orders_per_s=0&dedup=none');
    await hold(lab);
    await page.reload();
    await isLive(page);
    await lab.at('hold-keep').check();
    await held(page, 3).press('Enter');
    await expect(chips(page, '[data-place="applied"]')).toHaveCount(1);
    await lab.at('hold-keep').uncheck();
    await held(page, 3).press('Space');
    await expect(held(page, 1)).toBeFocused();
    await hasTone(lab, 'bad');
    expect.soft(await violations(page), 'light').toEqual([]);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.setViewportSize({ width: 390, height: 844 });
    expect.soft(await violations(page), 'dark and narrow').toEqual([]);
    await lab.at('hold-release').click();
    await played(lab);
    await matchesTables(lab);
    expect(await rows(page, 'shipments')).toHaveLength(2);
    expect((await (await page.request.get(`${await systemPath(page)}/held`)).json()).events).toEqual([]);
  });
});

test('shipped is dragged before paid, with the version check off and on', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&ordering=last-write-wins');
  for (const [side, shown] of [['off', 'paid'], ['on', 'shipped']]) {
    if (side === 'on') await lab.at('protection-ordering').click();
    await hold(lab);
    // A chip that is dropped anywhere else stays held.
    await held(page, 2).dragTo(lab.at('node-service'));
    for (const version of [1, 3, 2]) {
      await held(page, version).dragTo(lab.at('node-consumers'));
      await expect(held(page, version)).toHaveCount(0);
    }
    await played(lab);
    await expect(lab.at(`result-${side}`)).toHaveAttribute('data-outcome', side === 'on' ? 'intact' : 'broken');
    expect((await rows(page, 'order_view'))[0]!.status).toBe(shown);
    await expect(lab.at('stage-verdict')).toContainText(`says ${shown}`);
    await matchesTables(lab);
  }
});

test.describe('on a phone', () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  test('the first screen has the whole stage, and a finger delivers', async ({ lab, page }) => {
    await open(lab, 'orders_per_s=0');
    await expect(lab.at('stage')).toBeInViewport({ ratio: 1 });
    await hold(lab);
    await held(page, 3).tap();
    await expect(chips(page, '[data-place="applied"]')).toHaveCount(1);
    expect(await rows(page, 'shipments')).toHaveLength(1);
  });
});

test('the tour breaks and protects each stage, and puts the switches back', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&stock=row-lock&tour=1');
  await expect(lab.at('tour')).toHaveText('End tour');
  await expect(lab.at('tour')).toHaveText('Tour', { timeout: TOUR_MS_MAX });
  await expect(lab.at('protection-stock')).toHaveValue('row-lock');
  const { anomalies, counters, down } = await settled(page);
  expect(anomalies).toMatchObject({ lost_updates: 1, double_shipments: 1, stale_views: 1, lost_events: 6 });
  expect(counters).toMatchObject({ retries: 1, duplicates_dropped: 1, stale_events_ignored: 1 });
  expect(down.cut).toEqual([]);
  await expect(page).toHaveURL(/\/dashboard\?stock=row-lock&orders_per_s=0$/);
});

test('any press ends the tour', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  const before = (await status(page)).protections;
  await lab.at('tour').click();
  await expect(lab.at('protection-stock')).toHaveValue('none');
  await page.getByRole('heading', { level: 1 }).click();
  await expect(lab.at('tour')).toHaveText('Tour');
  await expect.poll(async () => (await status(page)).protections).toEqual(before);
});
