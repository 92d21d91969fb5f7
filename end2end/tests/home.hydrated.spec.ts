// The home page's live shop, and the recording that takes its place.
import type { Page } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { Server } from './server.js';
import { isLive, setHidden, stopShop, systemPath } from './shop.js';
import { SERVER_GONE } from './watch.js';

const PREVIEW = /\/api\/v1\/systems\?preview=1$/;

function hasPhase(page: Page, phase: string): Promise<void> {
  return expect(page.getByTestId('home-shop')).toHaveAttribute('data-phase', phase);
}

/** Does what starts the page's shop, and returns its path in the API. */
async function started(page: Page, start: () => Promise<void>): Promise<string> {
  const [response] = await Promise.all([page.waitForResponse(PREVIEW), start()]);
  await hasPhase(page, 'live');
  return `/api/v1/systems/${(await response.json()).id}`;
}

async function showsRecording(lab: Lab): Promise<void> {
  await lab.open('/');
  await expect(lab.at('home-animation').getByRole('img')).toBeInViewport();
  await expect(lab.at('home-shop')).toBeHidden();
  await lab.at('open-dashboard').click();
  await expect(lab.page).toHaveURL(/\/dashboard\?random_faults=1$/);
  await expect(lab.at('dashboard')).toHaveAttribute('data-system', /./);
}

test.afterEach(({ page }) => stopShop(page));

test('without the inbox orders ship twice, and the button opens that same shop', async ({ lab, page }) => {
  const shop = await started(page, () => lab.open('/'));
  await expect(lab.at('home-animation')).toBeHidden();
  await expect(lab.at('damage-duplicates')).toHaveText('0 orders shipped twice');
  await lab.at('protection-dedup').click();
  await expect(lab.at('damage-duplicates')).toHaveText(/^[1-9]\d* orders? shipped twice/);
  await lab.at('open-dashboard').click();
  await isLive(page);
  expect(await systemPath(page)).toBe(shop);
  await expect(lab.at('protection-dedup')).not.toBeChecked();
  await expect(lab.at('damage-duplicates')).toHaveAttribute('data-count', /^[1-9]/);
});

test('a hidden or paused page leaves its shop, and then starts another', async ({ lab, page, request }) => {
  const shop = await started(page, () => lab.open('/'));
  await setHidden(page, true);
  await hasPhase(page, 'waiting');
  // A request keeps the shop for another 5 s.
  await expect.poll(async () => (await request.get(shop)).status(), { intervals: [8_000] }).toBe(404);
  await started(page, () => setHidden(page, false));
  await lab.at('home-pause').click();
  await hasPhase(page, 'waiting');
  await started(page, () => lab.at('home-pause').click());
});

test("after Pause the button opens a new shop, and leaves the tab's older one as it is", async ({ lab, page, request }) => {
  await lab.open('/dashboard?orders_per_s=0');
  await isLive(page);
  const older = await systemPath(page);
  await started(page, () => lab.open('/'));
  await lab.at('home-pause').click();
  await expect(lab.at('open-dashboard')).toHaveText('Open a new shop');
  await lab.at('open-dashboard').click();
  await isLive(page);
  expect(await systemPath(page)).not.toBe(older);
  expect((await (await request.get(older)).json()).traffic).toMatchObject({ orders_per_s: 0, random_faults: false });
  await request.delete(older);
});

test('without websockets the recording shows, and the button works', async ({ lab, page }) => {
  await page.routeWebSocket(/feed/, (socket) => socket.close());
  await showsRecording(lab);
});

test('without a free place the recording shows, and the button works', async ({ lab, page }) => {
  lab.watch.allow(/status of 429/);
  await page.route(PREVIEW, (route) => route.fulfill({ status: 429, json: { detail: 'No place is free.' } }));
  await showsRecording(lab);
});

test('the shop comes back with its switch after a restart of the server', async ({ lab, page }) => {
  let server = await Server.plain(['--no-temporary-postgres']);
  lab.watch.allow(SERVER_GONE);
  lab.watch.allow(new RegExp(`foreign request: \\w+://${server.host}`));
  try {
    await started(page, () => lab.open(server.url));
    await lab.at('protection-dedup').click();
    await expect(lab.at('protection-dedup')).not.toBeChecked();
    await server.halt();
    await expect(lab.at('home-sentence')).toContainText('does not answer');
    server = await server.restart();
    await expect(lab.at('home-sentence')).toContainText('ships its order again');
  } finally {
    await page.goto('about:blank');
    await server.stop();
  }
});
