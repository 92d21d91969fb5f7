// Which shop a tab has after the browser has ended, duplicated or cached its page.
import type { Page } from '@playwright/test';
import { expect, test } from './lab.js';
import { isLive, open, setHidden, stopShop, systemPath } from './shop.js';

/** Opens the page with a copy of its tab's storage. The first page gets no `pagehide`. */
async function openCopy(page: Page): Promise<Page> {
  const [copy] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => void window.open(location.href))]);
  await isLive(copy);
  return copy;
}

test.afterEach(({ context }) => Promise.all(context.pages().map(stopShop)));

test('a page that is ended while it is hidden keeps its shop, and a duplicate of a visible one gets its own', async ({ lab, page }) => {
  await open(lab, 'scene=lost-update');
  const shop = await systemPath(page);
  await setHidden(page, true);
  expect(await systemPath(await openCopy(page))).toBe(shop);
  await setHidden(page, false);
  expect(await systemPath(await openCopy(page))).not.toBe(shop);
});

test('a dashboard that returns from the cache keeps the shop that a scene has stored meanwhile', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0');
  const dashboards = await systemPath(page);
  await setHidden(page, true);
  const { id } = await (await page.request.post('/api/v1/systems', { data: { traffic: { orders_per_s: 0 } } })).json();
  await page.evaluate((shop) => sessionStorage.setItem('tab-scene-system', shop), id);
  await setHidden(page, false);
  await open(lab, 'scene=lost-update');
  await expect(lab.at('dashboard')).toHaveAttribute('data-system', id);
  await page.request.delete(dashboards);
});
