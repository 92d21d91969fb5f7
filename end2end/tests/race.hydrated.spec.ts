// A race by hand, in a scene and on the full dashboard, and the fixture's methods around it.
import type { Page } from '@playwright/test';
import { expect } from './lab.js';
import { Server } from './server.js';
import { isLive, open, rows, stopShop, systemPath, test, violations } from './shop.js';

const LAPTOP = { width: 1366, height: 650 };

async function step(page: Page, ...buyers: number[]): Promise<void> {
  for (const buyer of buyers) {
    await expect(page.getByTestId(`race-buyer-${buyer}`)).toHaveAttribute('data-state', 'ready');
    const taken = Number(await page.getByTestId('race').getAttribute('data-steps'));
    await page.getByTestId(`race-step-${buyer}`).click();
    await expect(page.getByTestId('race')).toHaveAttribute('data-steps', String(taken + 1));
  }
}

test.use({ viewport: LAPTOP, contextOptions: { reducedMotion: 'reduce' } });

test('a lucky order, a broken one, and the same with the fix', async ({ lab, page }) => {
  await open(lab, 'scene=row-lock');
  await lab.at('hold-writes').click();
  await step(page, 1, 1, 2, 2);
  await expect(lab.at('race-verdict')).toContainText('luck');
  await lab.at('race-next').click();
  await step(page, 1, 2, 2, 1);
  await expect(lab.at('race-verdict')).toContainText('An update was lost');
  expect((await rows(page, 'stock'))[0]).toMatchObject({ amount: 9 });

  await lab.at('race-next').click();
  await expect(lab.at('race')).toContainText('Buyer 2 waits');
  await expect(lab.at('race-verdict')).toContainText('No update was lost');
  await expect(lab.at('scene-code').locator('.is-added').first()).toContainText('begin immediate');
  expect((await rows(page, 'stock'))[0]).toMatchObject({ amount: 8 });
  await lab.at('race-leave').click();
  await expect(lab.at('scene-trigger')).toBeVisible();
  await stopShop(page);
});

test('a race survives a reload, fits each screen, and leads from the unfenced lock to its scene', async ({ lab, page }) => {
  await open(lab, 'scene=lost-update&side=1&race=1');
  await step(page, 1, 2, 1, 2);
  await page.reload();
  await expect(lab.at('race-step-2')).toHaveText('Read again');
  expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBe(LAPTOP.height);
  expect(await violations(page)).toEqual([]);
  await page.setViewportSize({ width: 390, height: 844 });
  await page.emulateMedia({ colorScheme: 'dark' });
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  expect(await violations(page)).toEqual([]);

  await lab.at('protection-stock').selectOption('unfenced-lock');
  await expect(lab.at('race')).toHaveAttribute('data-steps', '0');
  await step(page, 2, 1);
  await expect(lab.at('race-step-1')).toHaveText('Waits for buyer 2');
  await lab.at('race-finish').click();
  await lab.at('race-next').click();
  await expect(page).toHaveURL(/scene=fencing/);
  await isLive(page);
  await stopShop(page);
});

test('on the full dashboard a switch ends the race, and a trigger brings the stage back', async ({ lab, page, shop }) => {
  await shop.open();
  await lab.at('hold-writes').click();
  await step(page, 1);
  await lab.at('protection-dedup').click();
  await expect(lab.at('race-verdict')).toContainText('A switch ended the race');
  await lab.at('trigger-duplicate').click();
  await expect(lab.at('stage-verdict')).toContainText('shipped twice');
  await expect(lab.at('race')).toHaveCount(0);
});

test('a watcher sees each step, and cannot take one', async ({ browser }) => {
  const server = await Server.start(['--share']);
  const [teacher, watcher] = [await browser.newPage({ baseURL: server.url }), await browser.newPage({ baseURL: server.url })];
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    await teacher.goto(/\/teach\/\S+/.exec(server.printed)![0]);
    const code = await teacher.locator('.code').innerText();
    await teacher.goto('/dashboard?scene=mutex&race=1');
    await step(teacher, 1);
    await watcher.goto(`/join?code=${code}&to=%2Fdashboard`);
    await watcher.getByRole('button', { name: 'Join' }).click();
    await step(teacher, 2);
    await expect(watcher).toHaveURL(/scene=mutex/);
    await expect(watcher.getByTestId('race-caption')).toContainText('a mutex of its own');
    await expect(watcher.getByTestId('race-step-1')).toBeDisabled();
    const response = await watcher.request.post(`${await systemPath(teacher)}/actions`, { data: { kind: 'step', buyer: 1 } });
    expect(response.status()).toBe(403);
  } finally {
    await Promise.all([teacher.close(), watcher.close()]);
    await server.stop();
  }
});

test('the fixture orders, holds a declined order, reads leases and opens a scene', async ({ lab, shop }) => {
  await shop.protect({ stock: 'distributed-lock', dedup: 'none' });
  await shop.traffic({ replicas: 2 });
  expect((await shop.status()).traffic.replicas).toBe(2);
  const { id } = await shop.order({ product: 'mug', key: 'one' });
  expect(await shop.order({ product: 'mug', key: 'one' })).toEqual({ id, product: 'mug', replayed: true });
  expect(await shop.rows('leases', { order_id: id })).toMatchObject([{ token: 1, until_us: 0 }]);

  const { placed, cancelled } = await shop.hold({ declined: true });
  await shop.deliver(placed);
  await shop.deliver(cancelled, { keep: true });
  await shop.deliver(cancelled);
  expect((await shop.idle()).anomalies.double_compensations).toBe(1);

  const { results } = await shop.openScene('lost-update', { play: true });
  expect(results[0]?.anomalies.lost_updates).toBe(1);
  await expect(lab.at('stage-verdict')).toContainText('1 lost update');
});
