// A shared server behind a TLS proxy: our settings work, and the page says so when websockets do not.
import { expect, test as base, type Page } from '@playwright/test';
import { TlsProxy } from './proxy.js';
import { Server } from './server.js';
import { isLive, violations } from './shop.js';

const test = base.extend<{ tls: TlsProxy; shared: Server }>({
  ignoreHTTPSErrors: true,
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
  tls: async ({}, use) => {
    const proxy = await TlsProxy.onFreePort();
    await use(proxy);
    await proxy.stop();
  },
  shared: async ({ tls }, use) => {
    const server = await Server.plain(['--share', '--host', tls.origin]);
    await use(server);
    await server.stop();
  },
});

async function openDashboard(page: Page, server: Server, origin: string): Promise<void> {
  await expect(async () => expect(await page.request.get(`${origin}/readyz`)).toBeOK()).toPass();
  await page.request.get(origin + /\/teach\/\S+/.exec(server.printed)![0]);
  await page.goto(`${origin}/dashboard?orders_per_s=0&dedup=none`);
}

for (const name of ['caddy', 'nginx'] as const) {
  test(`the dashboard and the classroom are live behind ${name}`, async ({ page, tls, shared }) => {
    await tls[name](shared.host);
    await openDashboard(page, shared, tls.origin);
    await isLive(page);
    await page.getByTestId('trigger-duplicate').click();
    await expect(page.getByTestId('anomalies-double_shipments')).toHaveAttribute('data-count', '1');
    await expect(page.locator('html')).toHaveAttribute('data-join-address', new RegExp(new URL(tls.origin).host));
    expect(await page.context().cookies()).toContainEqual(expect.objectContaining({ name: 'interleave-teacher', secure: true }));
  });
}

test('pages name the cause behind an nginx that drops the upgrade', async ({ page, tls, shared }) => {
  await tls.nginx(shared.host, (site) => site.replace(/proxy_set_header (Upgrade|Connection) .*/g, ''));
  await openDashboard(page, shared, tls.origin);
  await expect(page.getByTestId('websockets-blocked')).toBeInViewport();
  await page.goto(`${tls.origin}/class`);
  await expect(page.getByTestId('websockets-blocked')).toBeInViewport();
  expect(await violations(page)).toEqual([]);
});

test('blocked websockets are named until one opens', async ({ page, shared }) => {
  let isBlocked = true;
  await page.routeWebSocket(/\/feed/, (route) => (isBlocked ? route.close() : route.connectToServer()));
  await openDashboard(page, shared, shared.url);
  await expect(page.getByTestId('websockets-blocked')).toContainText('proxy');
  isBlocked = false;
  await isLive(page);
  await expect(page.getByTestId('websockets-blocked')).toHaveCount(0);
});
