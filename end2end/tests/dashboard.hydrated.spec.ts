// The live dashboard: break the shop, read why, switch the fix on, and try again.
import type { BrowserContext, Locator, Page, WebSocketRoute } from '@playwright/test';
import type { Status } from '../../examples/playwright/shop.js';
import { expect } from './lab.js';
import { Server } from './server.js';
import { isLive, open, settled, stopShop, systemPath, test, violations } from './shop.js';

type Journey = { trigger: string; key: string; off: string; anomaly: keyof Status['anomalies']; counter: string; sql: RegExp; lesson: string };

const JOURNEYS: Journey[] = [
  { trigger: 'burst', key: 'stock', off: 'none', anomaly: 'lost_updates', counter: 'conflicts', sql: /update stock/i, lesson: 'lost-update' },
  { trigger: 'reorder', key: 'ordering', off: 'last-write-wins', anomaly: 'stale_views', counter: 'stale_events_ignored', sql: /order_view/, lesson: 'out-of-order' },
  { trigger: 'duplicate', key: 'dedup', off: 'none', anomaly: 'double_shipments', counter: 'duplicates_dropped', sql: /insert into shipments/i, lesson: 'once-more' },
];

async function numberIn(element: Locator): Promise<number> {
  return Number((await element.innerText()).replaceAll(',', ''));
}

test.afterEach(({ page }) => stopShop(page));

test('one click from home gives a running shop that fits the window and survives a reload', async ({ lab }) => {
  await lab.open('/');
  await lab.at('to-dashboard').click();
  await isLive(lab.page);
  await expect.poll(() => numberIn(lab.at('tile-orders-value'))).toBeGreaterThan(0);
  expect(await lab.page.evaluate(() => document.documentElement.scrollWidth)).toBe(1440);
  await expect(lab.at('stage')).toBeInViewport({ ratio: 1 });
  await expect(lab.at('stage-chip').first()).toBeAttached();
  await expect(lab.page.getByText('needs JavaScript')).toBeHidden();
  const path = await systemPath(lab.page);
  await expect(lab.at('curl')).toContainText(`${path}/orders`);

  await lab.at('table-orders').click();
  await expect(lab.at('rows-dialog').getByRole('columnheader', { name: 'request_key' })).toBeVisible();
  await lab.page.keyboard.press('Escape');
  await lab.at('protection-dedup').click();
  await expect(lab.page).toHaveURL(/\/dashboard\?dedup=none$/);
  await lab.page.reload();
  await isLive(lab.page);
  expect(await systemPath(lab.page)).toBe(path);
  await expect(lab.at('protection-dedup')).not.toBeChecked();
});

for (const { trigger, key, off, anomaly, counter, sql, lesson } of JOURNEYS) {
  test(`${trigger} breaks the data, Why? explains it, and the fix holds`, async ({ lab, shop }) => {
    await shop.protect({ [key]: off });
    await shop.open();
    await lab.at(`trigger-${trigger}`).click();
    await expect(lab.at('why').first()).toBeVisible();
    const broken = await shop.idle();
    expect(broken.anomalies[anomaly]).toBeGreaterThan(0);
    await expect(lab.at(`anomalies-${anomaly}`)).toHaveAttribute('data-count', String(broken.anomalies[anomaly]));

    await lab.at('problems').locator(`[data-name="${anomaly}"]`).first().getByTestId('why').click();
    const why = lab.at('why-dialog');
    await expect(why.getByTestId('timeline-anomaly')).toBeVisible();
    await expect(why.getByTestId('timeline-details').filter({ visible: true })).toContainText(sql);
    await expect(why.locator(`a[href="/lessons/${lesson}"]`)).toBeVisible();
    await lab.at(`why-fix-${key}`).click();
    await expect(why).toBeHidden();

    await lab.at(`trigger-${trigger}`).click();
    await expect(lab.at('activity').locator(`[data-kind="prevented"][data-name="${counter}"]`).first()).toBeAttached();
    expect((await shop.idle()).anomalies).toEqual(broken.anomalies);
    await expect(lab.page).not.toHaveURL(new RegExp(`${key}=`));
  });
}

test('the outbox fills during a broker outage and drains after it', async ({ lab }) => {
  await open(lab, 'orders_per_s=20');
  const depth = (): Promise<number> => numberIn(lab.at('tile-outbox-value'));
  await lab.at('trigger-cut-broker').click();
  await expect(lab.at('node-broker')).toHaveAttribute('data-state', 'down');
  await expect.poll(depth).toBeGreaterThan(100);
  await lab.at('trigger-restore-broker').click();
  await expect.poll(depth).toBeLessThan(30);
  await lab.at('traffic').fill('0');
  expect(new Set(Object.values((await settled(lab.page)).anomalies))).toEqual(new Set([0]));
  await expect(lab.at('tile-outbox-value')).toHaveText('0');
});

test('a page that has fallen behind draws its backlog at once', async ({ lab }) => {
  await open(lab, 'orders_per_s=5');
  const line = lab.at('curve-outbox').locator('path.is-first');
  await expect(line).toHaveAttribute('d', /([ML][\d,]+){2}/);
  await line.evaluate((path) => {
    const countPoints = (): number => path.getAttribute('d')!.split('L').length;
    let points = countPoints();
    new MutationObserver(() => {
      if (countPoints() - points >= 3) path.setAttribute('data-has-jumped', 'true');
      points = countPoints();
    }).observe(path, { attributeFilter: ['d'] });
    // The page is busy, and the feed's samples pile up.
    for (const end = Date.now() + 5_000; Date.now() < end; );
  });
  await expect(line).toHaveAttribute('data-has-jumped', 'true');
});

test('a dropped feed comes back without a hole, and a gone shop is replaced with the same settings', async ({ lab }) => {
  lab.watch.allow(/status of 404/);
  let socket: WebSocketRoute | undefined;
  let isCut = false;
  await lab.page.routeWebSocket(/\/feed\?/, (route: WebSocketRoute) => {
    if (isCut) return route.close();
    socket = route;
    route.connectToServer();
  });
  await open(lab, 'orders_per_s=5&dedup=none');
  const path = await systemPath(lab.page);
  isCut = true;
  await socket?.close();
  await expect(lab.at('dashboard')).toHaveAttribute('data-phase', 'reconnecting');
  await lab.page.request.post(`${path}/actions`, { data: { kind: 'duplicate' } });
  await lab.page.waitForTimeout(3_000);
  isCut = false;
  await isLive(lab.page);
  await expect(lab.at('why')).toHaveCount(1);
  // The plot is 10,000 units for a minute, so the three seconds would be a step of 500.
  const line = lab.at('curve-outbox').locator('path.is-first');
  await expect(line).toHaveAttribute('d', /([ML][\d,]+){6}/);
  const xs: number[] = [...(await line.getAttribute('d'))!.matchAll(/[ML](\d+),/g)].map((match) => Number(match[1]));
  expect(Math.max(...xs.slice(1).map((x, place) => x - xs[place]!))).toBeLessThan(400);

  await lab.page.request.delete(path);
  await expect(lab.at('system-gone')).toBeVisible();
  await lab.at('system-start').click();
  await isLive(lab.page);
  expect(await systemPath(lab.page)).not.toBe(path);
  await expect(lab.at('protection-dedup')).not.toBeChecked();
  await expect(lab.at('why')).toHaveCount(0);
});

test('a follower sees the same shop, sentence and pause, also after a change of engine', async ({ lab, browser, server }) => {
  await open(lab, 'orders_per_s=0&stock=hope');
  await expect(lab.at('system-problem')).toContainText('stock=hope');
  const context = await browser.newContext({ baseURL: server.url });
  try {
    const follower = await context.newPage();
    await lab.at('dashboard-settings').click();
    await lab.at('engine-store').selectOption('postgres');
    await expect(lab.page).toHaveURL(/store=postgres/);
    await lab.page.keyboard.press('Escape');
    await follower.goto('/follow');
    await expect(follower.getByTestId('dashboard')).toContainText(/PostgreSQL \d/);
    await isLive(follower);
    expect(await systemPath(follower)).toBe(await systemPath(lab.page));
    await expect(follower.getByTestId('trigger-burst')).toBeDisabled();
    await lab.at('trigger-duplicate').click();
    await expect(follower.getByTestId('stage-verdict')).toContainText('shipped once');
    await lab.at('stage-sentences').getByRole('button').first().click();
    await expect(follower.getByTestId('stage-sentences').getByRole('button').first()).toHaveAttribute('aria-current', 'step');
    await lab.at('dashboard-pause').click();
    await expect(follower.getByTestId('system-status')).toContainText('Frozen');
  } finally {
    await context.close();
  }
});

test('five guests oversell a flash sale, and do not with optimistic locking', async ({ browser }) => {
  const server = await Server.start(['--share']);
  const contexts: BrowserContext[] = [];
  const newPage = async (width: number): Promise<Page> => {
    const context = await browser.newContext({ baseURL: server.url, viewport: { width, height: 900 }, reducedMotion: 'reduce' });
    contexts.push(context);
    return context.newPage();
  };
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    const teacher = await newPage(1440);
    await teacher.goto(/\/teach\/\S+/.exec(server.printed)![0]);
    const code = await teacher.locator('.code').innerText();
    await teacher.goto('/dashboard?sale=1&stock=none&orders_per_s=0');
    await isLive(teacher);

    const join = async (nickname: string): Promise<Page> => {
      const phone = await newPage(390);
      await phone.goto(`/join?code=${code}&to=${encodeURIComponent('/dashboard?buy')}`);
      await phone.getByRole('button', { name: 'Join' }).click();
      await isLive(phone);
      await phone.getByTestId('nickname').fill(nickname);
      return phone;
    };
    const phones = await Promise.all(['<b>one</b>', 'two', 'three', 'four', 'five'].map(join));
    const sell = async (button: string): Promise<void> => {
      await teacher.getByTestId(button).click();
      await expect(teacher.getByTestId('sale-headline')).toContainText('Buy now');
      await Promise.all(phones.map((phone) => expect(phone.getByTestId('buy')).toHaveText('Buy')));
      // A pointer's press waits for animation frames, which would spread the five over more than the payment check.
      await Promise.all(phones.map((phone) => phone.getByTestId('buy').dispatchEvent('click')));
      await Promise.all(phones.map((phone) => expect(phone.getByTestId('receipt')).not.toBeEmpty()));
    };
    await expect(teacher.getByTestId('sale-qr').getByRole('img')).not.toHaveJSProperty('naturalWidth', 0);
    await expect(teacher.getByTestId('sale-tickets'), 'fewer tickets than guests').toHaveValue('2');
    await sell('sale-start');
    // On a busy machine the last presses come after the first payments, and find no ticket.
    await expect(teacher.getByTestId('sale-headline')).toHaveText(/^[3-5] people hold 2 tickets$/);
    await expect(teacher.getByTestId('sale-holders')).toContainText('<b>one</b>');
    await expect(teacher.getByTestId('sale-stock')).toContainText('lost');
    await sell('sale-protect');
    await expect(teacher.getByTestId('sale-headline')).toHaveText('Sold out: 2 people hold 2 tickets');

    const guest = phones[0]!;
    await guest.goto('/dashboard');
    await isLive(guest);
    expect(await systemPath(guest)).toBe(await systemPath(teacher));
    await expect(guest.getByTestId('trigger-burst')).toBeDisabled();
    await guest.getByTestId('system-start').click();
    await expect(guest.getByTestId('trigger-burst')).toBeEnabled();
    expect(await systemPath(guest)).not.toBe(await systemPath(teacher));
    expect(server.panics).toEqual([]);
  } finally {
    await Promise.all(contexts.map((context) => context.close()));
    await server.stop();
  }
});

test('axe finds nothing during an outage, in Why? and on a phone in the dark', async ({ lab, shop }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  await shop.protect({ dedup: 'none' });
  await shop.open();
  await shop.trigger({ kind: 'duplicate' });
  await lab.at('why').click();
  await expect(lab.at('why-fix-dedup')).toBeVisible();
  expect.soft(await violations(lab.page), 'Why?').toEqual([]);
  await lab.page.keyboard.press('Escape');
  await lab.at('trigger-cut-broker').click();
  await expect(lab.at('node-broker')).toHaveAttribute('data-state', 'down');
  expect.soft(await violations(lab.page), 'wide and light').toEqual([]);
  await lab.page.emulateMedia({ colorScheme: 'dark' });
  await lab.page.setViewportSize({ width: 360, height: 740 });
  expect.soft(await violations(lab.page), 'narrow and dark').toEqual([]);
  expect(await lab.page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
});

test('a shop whose status names a full disk says so in place of Live', async ({ lab, page, shop }) => {
  const sentence = "The disk that holds the shop's database is full.";
  let isFull = false;
  await page.routeWebSocket(/\/feed/, (socket) => {
    socket.connectToServer().onMessage((frame) => {
      socket.send(isFull ? String(frame).replace('"unreachable":{}', `"unreachable":{"disk":"${sentence}"}`) : frame);
    });
  });
  await shop.open();
  isFull = true;
  await expect(lab.at('system-status')).toHaveText('Disk full');
  await expect(page.getByText(sentence, { exact: true })).toBeVisible();
  isFull = false;
  await expect(lab.at('system-status')).toContainText('Live');
});
