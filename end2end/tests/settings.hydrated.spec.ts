// The cards' settings: what a slider changes, what the page says about it, and the damage that a setting can do.
import type { Traffic } from '../../examples/playwright/shop.js';
import { expect } from './lab.js';
import { isLive, open, status, stopShop, test } from './shop.js';

/** By test id, a position of each control, and the setting that it stands for. Most sliders count their stops. */
const CONTROLS: Record<string, [string, Traffic]> = {
  'setting-hot_share': ['50', { hot_share: 50 }],
  'payment-check': ['5', { payment_check_ms: 80 }],
  'setting-attempts': ['2', { attempts: 3 }],
  'setting-backoff': ['fixed', { backoff: 'fixed' }],
  'setting-backoff_ms': ['5', { backoff_ms: 50 }],
  replicas: ['2', { replicas: 2 }],
  'setting-relay_poll_ms': ['4', { relay_poll_ms: 200 }],
  'setting-relay_batch': ['3', { relay_batch: 5 }],
  'relay-limit': ['5', { relay_limit_per_s: 0 }],
  'setting-consumers': ['2', { consumers: 2 }],
  'setting-handler_ms': ['3', { handler_ms: 50 }],
  'setting-handler_attempts': ['10', { handler_attempts: 10 }],
  'setting-handler_retry_ms': ['3', { handler_retry_ms: 500 }],
  'setting-inbox_keeps_s': ['6', { inbox_keeps_s: 30 }],
  'setting-duplicate_delay_s': ['3', { duplicate_delay_s: 3 }],
  'setting-client_timeout_ms': ['3', { client_timeout_ms: 500 }],
};
const CONTROLS_MAX = 82;

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test.afterEach(({ page }) => stopShop(page));

test('a slider changes the shop and the address, and marks its curve below the pinned stage', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0');
  const controls = page.locator('main').locator('a[href], button, input, select, textarea, summary');
  expect(await controls.filter({ visible: true }).count()).toBeLessThanOrEqual(CONTROLS_MAX);

  const slider = lab.at('setting-relay_poll_ms');
  await slider.fill('4');
  await expect(page).toHaveURL(/relay_poll_ms=200/);
  expect((await status(page)).traffic.relay_poll_ms).toBe(200);
  await expect(lab.at('setting-relay_poll_ms-value')).toHaveText('200 ms');
  await expect(lab.at('cost-outbox').locator('.dash-marker')).toHaveText(['Poll 200 ms']);
  await expect(lab.at('card-writes').locator('.dash-marker')).toHaveCount(0);
  await slider.evaluate((element) => element.scrollIntoView({ block: 'end' }));
  for (const id of ['stage', 'cost-curve-outbox']) await expect(lab.at(id)).toBeInViewport({ ratio: 0.99 });
});

test('every setting survives a reload, and Default settings takes back all but the traffic and the switches', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  const [address, defaults] = [page.url(), (await status(page)).traffic];
  await expect(lab.at('settings-default')).toBeDisabled();
  for (const [id, [position, setting]] of Object.entries(CONTROLS)) {
    await (/^(setting-backoff|replicas)$/.test(id) ? lab.at(id).selectOption(position) : lab.at(id).fill(position));
    await expect(page).toHaveURL(new RegExp(`[?&]${Object.entries(setting)[0]!.join('=')}(&|$)`));
    expect((await status(page)).traffic).toMatchObject(setting);
  }
  await page.reload();
  await isLive(page);
  for (const [id, [position]] of Object.entries(CONTROLS)) await expect(lab.at(id)).toHaveValue(position);
  const changed = page.locator('.console-setting.is-changed');
  await expect(changed).toHaveCount(Object.keys(CONTROLS).length);
  await expect(lab.at('answered-in-time')).toBeVisible();

  await lab.at('settings-default').click();
  await expect(changed).toHaveCount(0);
  expect(await status(page)).toMatchObject({ traffic: defaults, protections: { dedup: 'none' } });
  expect([...new URL(page.url()).searchParams].sort()).toEqual([...new URL(address).searchParams].sort());
  await expect(lab.at('answered-in-time')).toHaveCount(0);
});

test('a value out of range in the address is refused with its range', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&consumers=9');
  await expect(lab.at('system-problem')).toContainText(/consumers=9.*1 to 6/);
  expect((await status(page)).traffic.consumers).toBe(4);
});

test('a fifth and a sixth consumer are drawn as idle, and the card says why', async ({ lab }) => {
  await open(lab, 'orders_per_s=0');
  const idle = lab.at('consumer').and(lab.page.locator('[data-idle="true"]'));
  await lab.at('setting-consumers').fill('6');
  await expect(lab.at('consumer')).toHaveCount(6);
  await expect(idle).toHaveCount(2);
  await expect(lab.at('hint-consumers')).toContainText('4 partitions');
  await lab.at('setting-consumers').fill('2');
  await expect(lab.at('consumer')).toHaveCount(2);
  await expect(idle).toHaveCount(0);
});

test('an inbox that forgets too early ships twice, and Why? names the setting', async ({ lab, shop }) => {
  await shop.traffic({ inbox_keeps_s: 1, duplicate_delay_s: 5 });
  await shop.open();
  await expect(lab.at('card-duplicates')).toContainText('up to 1 s late');
  await lab.at('trigger-duplicate').click();
  await lab.at('damage-duplicates').getByRole('button').click();
  await expect(lab.at('why-rows').locator('tr[data-wrong="double_shipments"]')).toHaveCount(2);
  await expect(lab.at('why-setting')).toContainText('The inbox was on');
  await expect(lab.at('why-fix-dedup')).toHaveCount(0);
  await lab.at('why-fix-inbox_keeps_s').click();
  await expect.poll(async () => (await shop.status()).traffic).toMatchObject({ inbox_keeps_s: null, duplicate_delay_s: 5 });
});
