// The scenes: one idea at a time on a live shop, with its code, on a laptop, a phone and a projector.
import type { Page, WebSocketRoute } from '@playwright/test';
import { Shop } from '../../examples/playwright/shop.js';
import { SCENES } from './inventory.js';
import { expect, test } from './lab.js';
import { Server } from './server.js';
import { isLive, open, rows, status, stopShop, systemPath, violations } from './shop.js';

const LAPTOP = { width: 1366, height: 650 };
const PROJECTOR = { width: 1920, height: 1080 };
const PHONE = { width: 390, height: 844 };
const WITH_ANOMALY = [
  ['lost-update', 'row-lock', 'mutex', 'fencing', 'compensation', 'late-event', 'partitioning', 'new-partition'],
  ['retried-request', 'second-delivery', 'dual-write', 'broker-outage', 'relay-crash'],
].flat();
const WITH_COST_ONLY = ['hot-key', 'gap', 'dead-letter'];
/** For each scene, whether each side on its path damages the data. */
const DAMAGE: Record<string, boolean[]> = {
  ...Object.fromEntries(WITH_ANOMALY.map((name) => [name, [true, false]])),
  ...Object.fromEntries(WITH_COST_ONLY.map((name) => [name, [false, false]])),
  'read-your-write': [false, false, false],
  replay: [true, true, false],
};
/** No side has more sentences. */
const CLICKS_MAX = 12;

async function hasState(page: Page, state: string): Promise<void> {
  await expect(page.getByTestId('dashboard')).toHaveAttribute('data-play', state);
}

/** Presses the primary button to play a side, and again to skip its film. */
async function playToEnd(page: Page): Promise<void> {
  await page.getByTestId('result-next').click();
  await page.getByRole('button', { name: 'Skip to the result' }).click();
  await hasState(page, 'ended');
  await expect(page.getByTestId('stage-verdict')).not.toBeEmpty();
}

/** Opens the side's twin, awaits its verdict, and stops the shop that the page has left. */
async function editAndRun(page: Page, verdict: string): Promise<void> {
  const shop = await systemPath(page);
  await page.getByTestId('scene-edit').click();
  await expect(page.getByTestId('sql-verdict')).toHaveAttribute('data-verdict', verdict);
  await page.request.delete(shop);
}

async function anomalies(page: Page): Promise<number> {
  return Object.values((await status(page)).anomalies).reduce((sum, count) => sum + count, 0);
}

/** The pixels by which the page and the code can be scrolled. */
function overflow(page: Page): Promise<number[]> {
  return page.locator('html, .scene-code').evaluateAll((all) => all.flatMap((it) => [it.scrollWidth - it.clientWidth, it.scrollHeight - it.clientHeight]));
}

function textsBelow(page: Page, selector: string, pixels: number): Promise<string[]> {
  return page.locator(selector).evaluateAll((all, least) => {
    const withText = all.filter((it) => it.checkVisibility() && [...it.childNodes].some((node) => node instanceof Text && node.data.trim()));
    return withText.filter((it) => parseFloat(getComputedStyle(it).fontSize) < least).map((it) => it.textContent);
  }, pixels);
}

test.use({ viewport: LAPTOP, contextOptions: { reducedMotion: 'reduce' } });
test.afterEach(({ page }) => stopShop(page));

test('one button leads from the home page through a bug and its fix to the next scene', async ({ lab, page }) => {
  await lab.open('/');
  await lab.at('home-scene-lost-update').click();
  await isLive(page);
  const shop = await systemPath(page);
  await expect(lab.at('stage-verdict')).toBeEmpty();
  expect(await rows(page, 'orders')).toEqual([]);

  await lab.at('result-next').click();
  await expect(lab.at('stage-verdict')).toContainText('1 lost update');
  await expect(lab.at('scene-code').locator('.is-added')).toHaveCount(0);
  await playToEnd(page);
  expect(await anomalies(page)).toBe(0);
  const fix = lab.at('scene-code').locator('.is-added', { hasText: 'version + 1' }).first();
  await fix.getByRole('button').click();
  await expect(fix.locator('.scene-whole')).toBeVisible();
  await expect(lab.at('scene-code').locator('.is-branch.is-added code')).toHaveText(/^if 0 rows/);
  await expect(lab.at('scene-recipe')).toHaveAttribute('href', '/recipes/optimistic-locking');
  expect(await violations(page)).toEqual([]);

  await lab.at('result-next').click();
  await expect(page).toHaveURL(/scene=row-lock$/);
  await expect(lab.at('stage-verdict')).toBeEmpty();
  await open(lab, 'scene=gap');
  expect(await systemPath(page)).toBe(shop);
});

test('every scene has its answer', () => {
  expect(new Set(Object.keys(DAMAGE)), 'the scenes in DAMAGE').toEqual(new Set(SCENES));
});

for (const name of SCENES) {
  test(`all sides of ${name} end as the audit says, and fit each screen`, async ({ lab, page }, info) => {
    await open(lab, `scene=${name}`);
    for (const [side, isDamaged] of DAMAGE[name]!.entries()) {
      await page.emulateMedia({ colorScheme: 'light' });
      await page.setViewportSize(LAPTOP);
      await playToEnd(page);
      expect((await anomalies(page)) > 0).toBe(isDamaged);
      await expect(lab.at('scene-code').locator('.scene-reason')).toBeVisible();
      await page.screenshot({ path: info.outputPath(`laptop-${name}-${side}.png`) });
      expect.soft(await overflow(page), `laptop, ${side}`).toEqual([0, 0, 0, 0]);
      expect.soft(await violations(page), `laptop, ${side}`).toEqual([]);

      const lines = page.locator('.scene-lines li:visible, .scene-caveat:visible');
      const onLaptop = await lines.allTextContents();
      await page.setViewportSize(PROJECTOR);
      await page.keyboard.press('p');
      await expect(lines).toHaveText(onLaptop);
      await page.screenshot({ path: info.outputPath(`projector-${name}-${side}.png`) });
      expect.soft(await overflow(page), `projector, ${side}`).toEqual([0, 0, 0, 0]);
      expect.soft(await textsBelow(page, '.scene-page :not(.scene-lines *)', 24)).toEqual([]);
      expect.soft(await textsBelow(page, '.scene-lines *', 20)).toEqual([]);
      expect.soft((await page.locator('.scene-picture').boundingBox())!.height).toBeGreaterThan(PROJECTOR.height / 2);
      await page.keyboard.press('p');

      await page.emulateMedia({ colorScheme: 'dark' });
      await page.setViewportSize(PHONE);
      await page.screenshot({ path: info.outputPath(`phone-${name}-${side}.png`), fullPage: true });
      expect.soft((await overflow(page))[0], `phone, ${side}`).toBe(0);
      expect.soft(await violations(page), `phone, ${side}`).toEqual([]);
    }
    for (const link of await lab.at('scene-code').getByRole('link').all()) {
      await expect(await page.request.get((await link.getAttribute('href'))!)).toBeOK();
    }
  });
}

test('Edit and run checks the side that is shown', async ({ lab, page }) => {
  await open(lab, 'scene=retried-request');
  await editAndRun(page, 'broken');
});

test('a scene moves to PostgreSQL in one press, and warns of a transaction alone on both', async ({ lab, page }) => {
  const lock = page.locator('.scene-lines .is-added', { hasText: 'for update' });
  await open(lab, 'scene=row-lock&side=1');
  await playToEnd(page);
  await expect(lock).toContainText('PostgreSQL');
  await expect(lab.at('scene-caveat')).toContainText('READ COMMITTED');

  await lab.at('scene-postgres').click();
  await expect(page).toHaveURL(/scene=row-lock&side=1&store=postgres$/);
  await hasState(page, 'ready');
  await playToEnd(page);
  await expect(lock.locator('code')).toHaveText('for update');
  await expect(lab.at('scene-caveat')).toContainText('READ COMMITTED');
  await expect(lab.at('scene-postgres')).toHaveCount(0);
  await editAndRun(page, 'holds');
});

test('a query finds the lost update, and a repair removes it once', async ({ lab, page }) => {
  await open(lab, 'scene=lost-update&tab=find');
  await playToEnd(page);
  await lab.at('check-run').click();
  await expect(lab.at('check-rows').getByRole('cell')).toHaveText(['console', '9', '8']);
  await lab.at('scene-tab-2').click();
  await lab.at('repair-run').click();
  await expect(lab.at('repair-rows').getByRole('cell')).toHaveText(['console', '9', 'console', '8']);
  await expect(lab.at('repair-rows')).toContainText('will return');
  expect(await violations(page)).toEqual([]);

  const shop = await Shop.shownOn(page);
  expect((await shop.repair('lost_updates')).repair?.changed).toBe(0);
  expect((await shop.check('lost_updates')).rows).toEqual([]);
  expect((await shop.status()).repaired?.lost_updates).toBe(1);
});

test('Why? repairs a stale view, but not the parcel that a replay has sent', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none&ordering=last-write-wins');
  const shop = await Shop.shownOn(page);
  const { orders } = await shop.trigger({ kind: 'reorder' });
  await lab.at('why').click();
  await lab.at('repair-run').click();
  await expect(lab.at('repair-rows').getByRole('cell')).toHaveText(['1', 'paid', '1', 'shipped']);
  await page.keyboard.press('Escape');
  await page.mouse.move(0, 0);
  await expect(lab.at('why')).toHaveCount(0);

  await shop.replay('consumers', { order_id: orders[0] });
  await lab.at('why').click();
  await expect(lab.at('repair')).toContainText('parcel');
  await expect(lab.at('repair-run')).toHaveCount(0);
  await lab.at('check-run').click();
  await expect(lab.at('check-rows').getByRole('cell')).toHaveText(['1', '2']);
});

test('a clicker leads through steps, sides and scenes, and back', async ({ lab, page }) => {
  await open(lab, 'scene=second-delivery&present=1');
  for (const verdict of ['shipped twice', 'shipped once']) {
    await page.keyboard.press('PageDown');
    await hasState(page, 'ended');
    await expect(lab.at('stage-verdict')).toBeEmpty();
    for (let click = 0; click < CLICKS_MAX && !(await lab.at('stage-verdict').textContent()); click++) await page.keyboard.press('ArrowRight');
    await expect(lab.at('stage-verdict')).toContainText(verdict);
  }
  await page.keyboard.press('PageDown');
  await expect(page).toHaveURL(/scene=dual-write&present=1$/);
  await page.keyboard.press('PageUp');
  await expect(lab.at('stage-verdict')).toContainText('shipped once');
});

test('fast presses, a lost connection and a reload keep the latest scene', async ({ lab, page }) => {
  let socket: WebSocketRoute | undefined;
  let isCut = false;
  await page.routeWebSocket(/\/feed/, (route) => {
    if (isCut) return route.close();
    socket = route;
    route.connectToServer();
  });
  await open(lab, 'scene=lost-update');
  await playToEnd(page);
  isCut = true;
  await socket?.close();
  await lab.at('scene-list').getByRole('link', { name: 'A second delivery' }).click();
  for (const side of [0, 1, 0, 1]) await lab.at(`scene-switch-${side}`).dispatchEvent('click');
  await expect(lab.at('stage-verdict')).toBeEmpty();
  isCut = false;
  await hasState(page, 'ended');
  await page.reload();
  await expect(lab.at('stage-verdict')).toContainText('shipped once');
  expect(await rows(page, 'shipments')).toHaveLength(1);
});

test('an unknown scene gets the list and the nearest name', async ({ lab }) => {
  await lab.open('/dashboard?scene=<b>fenceing');
  await expect(lab.at('system-problem')).toContainText('<b>fenceing');
  await expect(lab.at('system-problem').getByRole('link')).toHaveAttribute('href', '/dashboard?scene=fencing');
  await expect(lab.at('scene-list').getByRole('link')).toHaveCount(SCENES.length);
});

test('a speaker prepares tabs, and a watcher follows the one that played last', async ({ browser }) => {
  const server = await Server.start(['--share']);
  const [speaker, room] = [await browser.newContext({ baseURL: server.url }), await browser.newContext({ baseURL: server.url })];
  const tab = async (query: string): Promise<Page> => {
    const page = await speaker.newPage();
    await page.goto(`/dashboard?${query}`);
    await isLive(page);
    return page;
  };
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    const desk = await speaker.newPage();
    await desk.goto(/\/teach\/\S+/.exec(server.printed)![0]);
    const [first, second, scene] = [await tab('orders_per_s=0&dedup=none'), await tab('orders_per_s=0&stock=none'), await tab('scene=late-event')];
    expect((await status(first)).protections).toMatchObject({ dedup: 'none', stock: 'optimistic' });

    const watcher = await room.newPage();
    await watcher.goto(`/join?code=${await desk.locator('.code').innerText()}&to=%2Fdashboard`);
    await watcher.getByRole('button', { name: 'Join' }).click();
    await isLive(watcher);
    expect(await systemPath(watcher)).toBe(await systemPath(first));
    await playToEnd(scene);
    await expect(watcher.getByTestId('stage-verdict')).toHaveText(await scene.getByTestId('stage-verdict').innerText());
    await expect(watcher.getByTestId('scene-switch-1')).toBeDisabled();
    await second.getByTestId('trigger-duplicate').click();
    await expect(watcher.getByTestId('protection-stock')).toHaveValue('none');
  } finally {
    await Promise.all([speaker.close(), room.close()]);
    await server.stop();
  }
});

test('the full dashboard keeps a scene over Space, a reload and a switch', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  await expect(page.getByRole('heading').getByRole('link', { name: 'Duplicates' })).toBeInViewport();
  await lab.at('trigger-duplicate').click();
  await expect(lab.at('stage-chip').first()).toBeAttached();
  await page.keyboard.press('Space');
  await expect(lab.at('system-status')).toContainText('Frozen');
  await page.reload();
  await expect(lab.at('stage-chip').first()).toBeAttached();
  await lab.at('protection-stock').selectOption('row-lock');
  await expect(lab.at('stage-verdict')).toContainText('Order 1 shipped twice');
  expect(await rows(page, 'orders')).toHaveLength(1);

  await lab.at('result-next').click();
  await expect(lab.at('stage-verdict')).toContainText('Order 2 shipped once');
  await lab.at('table-shipments').click();
  await lab.at('rows-order').fill('2');
  await lab.at('rows-dialog').getByTitle('All steps of order 2').click();
  await expect(lab.at('steps-dialog')).toContainText('insert into inbox');
});

test('a repeat that cannot run moves no switch', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&ordering=last-write-wins');
  await lab.at('trigger-add-partition').click();
  await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'broken');
  await lab.at('result-next').click();
  await expect(lab.at('result-on')).toHaveAttribute('data-outcome', 'intact');
  await lab.at('result-next').click();
  await expect(lab.at('offer')).toBeVisible();
  expect((await status(page)).protections.ordering).toBe('version-check');
  await lab.at('offer-accept').click();
  await expect(lab.at('protection-ordering')).not.toBeChecked();
});
