// The stage gives its place back to the flow: after a race, a repair and a restart of the server.
import { expect } from './lab.js';
import { Server } from './server.js';
import { isLive, test } from './shop.js';
import { SERVER_GONE } from './watch.js';

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test('the digits step the buyers of a race, which then yields to random faults and stays away after a reload', async ({ lab, page, shop }) => {
  await shop.open();
  await lab.at('hold-writes').click();
  await expect(lab.at('race-step-1')).toBeEnabled();
  await page.keyboard.press('1');
  await expect(lab.at('race')).toHaveAttribute('data-steps', '1');
  await lab.at('race-finish').click();
  await expect(lab.at('race-verdict')).not.toBeEmpty();
  expect((await shop.idle()).counters.orders, 'no burst').toBe(2);

  await lab.at('random-faults').click();
  await expect(lab.at('live-flow')).toBeVisible();
  await page.reload();
  await isLive(page);
  await shop.order();
  await expect(lab.at('live-flow').locator('[data-table="shipments"]')).toContainText('#3');
  await expect(lab.at('live-flow')).toBeVisible();
  await expect(lab.at('race')).toHaveCount(0);
});

test('a repair shows its rows, and then the flow returns by itself', async ({ lab, page, shop }) => {
  await shop.protect({ publishing: 'after-commit' });
  await shop.open();
  await shop.trigger({ kind: 'cut', target: 'broker' });
  await expect(lab.at('stage-verdict')).toContainText('3 lost events');
  await lab.at('trigger-restore-broker').click();
  await shop.idle();
  await lab.at('why').first().click();
  await lab.at('repair-run').click();
  await expect(lab.at('repair-rows').getByRole('table', { name: 'after' })).toBeVisible();
  await expect(lab.at('why-rows')).toContainText('No row here has this anomaly now');
  await expect(lab.at('stage').getByTestId('result-next')).toHaveCount(0);
  await page.keyboard.press('Escape');
  await expect(lab.at('live-flow')).toBeVisible();
  await expect(lab.at('live-flow').locator('.is-wrong')).toHaveCount(0);
});

test('a restart of the server gets a plain sentence, which goes with the next shop', async ({ lab, page }) => {
  let own = await Server.start();
  for (const complaint of [new RegExp(`foreign request: (http|ws)://${own.host}`), SERVER_GONE, /status of 404/]) lab.watch.allow(complaint);
  try {
    await lab.open(`${own.url}/dashboard?orders_per_s=0`);
    await isLive(page);
    await own.signal('SIGKILL');
    await page.keyboard.press('3');
    own = await own.restart();
    await expect(lab.at('system-gone')).toBeVisible();
    await expect(lab.at('system-gone')).not.toContainText('/api/');
    await expect(lab.at('system-problem')).toHaveCount(0);
    await lab.at('system-start').click();
    await isLive(page);
    await expect(lab.at('dashboard').locator('.dash-banner').filter({ visible: true })).toHaveCount(0);
  } finally {
    await own.stop();
  }
});
