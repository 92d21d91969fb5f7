// A delivery by hand in a scene: each verdict is compared with the rows of the shop's tables.
import type { Page } from '@playwright/test';
import { expect } from './lab.js';
import { Server } from './server.js';
import { open, rows, stopShop, systemPath, test, violations } from './shop.js';

const LAPTOP = { width: 1366, height: 650 };
const STATUSES: string[] = ['placed', 'paid', 'shipped'];
const SEQUENCES: number[][] = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];

async function deliver(page: Page, ...versions: number[]): Promise<void> {
  for (const version of versions) await page.getByTestId(`deliver-${version}`).click();
}

/** Waits for the verdict after `steps` deliveries, and recounts the tables. */
async function expectRows(page: Page, steps: number, version: number, shipments: number): Promise<void> {
  await expect(page.getByTestId('deliver')).toHaveAttribute('data-steps', String(steps));
  await expect(page.getByTestId('deliver-verdict')).toHaveAttribute('data-broken', String(version !== 3 || shipments !== 1));
  const status = STATUSES[version - 1]!;
  expect(await rows(page, 'orders')).toMatchObject([{ status: 'shipped' }]);
  expect(await rows(page, 'order_view')).toMatchObject([{ version, status }]);
  expect(await rows(page, 'shipments')).toHaveLength(shipments);
  expect(await rows(page, 'buffer')).toEqual([]);
  await expect(page.getByRole('group', { name: 'order_view' }).getByTestId('timeline-value').last()).toContainText(status);
  await expect(page.getByRole('group', { name: 'shipments' }).getByTestId('timeline-value').last()).toHaveText(String(shipments));
}

async function held(page: Page, system: string): Promise<unknown[]> {
  const answer: { events: unknown[] } = await (await page.request.get(`${system}/held`)).json();
  return answer.events;
}

test.use({ viewport: LAPTOP, contextOptions: { reducedMotion: 'reduce' } });
// A request can be on its way while its shop is reset.
test.beforeEach(({ lab }) => lab.watch.allow(/status of 404.*\/traces\//));
test.afterEach(({ page }) => stopShop(page));

test('a duplicate ships twice, and one button repeats it with the inbox', async ({ lab, page }) => {
  await open(lab, 'scene=second-delivery');
  await lab.at('deliver-start').click();
  await deliver(page, 1, 2, 3);
  await expectRows(page, 3, 3, 1);
  await deliver(page, 3);
  await expectRows(page, 4, 3, 2);
  await lab.at('deliver-next').click();
  await expectRows(page, 4, 3, 1);
  await expect(lab.at('deliver').locator('mark')).toContainText('on conflict');
  await expect(page).toHaveURL(/side=1&deliver=1/);
});

/** Each consumer, with the versions that it writes into the view for a sequence. */
const CONSUMERS: [string, (sequence: number[]) => number[]][] = [
  ['scene=late-event', (sequence): number[] => sequence],
  ['scene=late-event&side=1', (sequence): number[] => sequence.filter((version, index) => version > Math.max(...sequence.slice(0, index)))],
  ['scene=gap&side=1', (): number[] => [1, 2, 3]],
];
for (const [query, written] of CONSUMERS) {
  test(`all six orders of three events end as the tables say: ${query}`, async ({ lab, page }) => {
    test.slow();
    await open(lab, `${query}&deliver=1`);
    for (const sequence of SEQUENCES) {
      await deliver(page, ...sequence);
      await expectRows(page, 3, written(sequence).at(-1)!, 1);
      const values = page.getByRole('group', { name: 'order_view' }).getByTestId('timeline-value');
      await expect(values).toHaveText([/./, ...written(sequence).map((version) => new RegExp(`v${version}`))]);
      await lab.at('deliver-again').click();
      await expect(lab.at('deliver-1')).toBeEnabled();
    }
  });
}

test('leaving a delivery, its scene or its page leaves no event held', async ({ lab, page }) => {
  await open(lab, 'scene=late-event');
  const system = await systemPath(page);
  const exits: (() => Promise<unknown>)[] = [
    (): Promise<void> => lab.at('deliver-leave').click(),
    (): Promise<void> => lab.at('scene-list').locator('a[href*="scene=gap"]').click(),
    (): Promise<unknown> => page.goto('/glossary'),
  ];
  for (const leave of exits) {
    await lab.at('deliver-start').click();
    await deliver(page, 3);
    await expect(lab.at('deliver')).toHaveAttribute('data-steps', '1');
    expect(await held(page, system)).toHaveLength(3);
    await leave();
    await expect.poll(() => held(page, system)).toEqual([]);
    await expect(lab.at('deliver')).toHaveCount(0);
  }
  await page.request.delete(system);
});

test('fast presses, a reload, another engine and a release from outside leave no wrong verdict', async ({ lab, page }) => {
  test.slow();
  await open(lab, 'scene=late-event&deliver=1');
  lab.watch.allow(/status of 503.*\/actions/);
  await expect(lab.at('deliver-1')).toBeEnabled();
  await page.keyboard.type('132222222222');
  await expectRows(page, 8, 2, 1);
  await expect(lab.at('deliver-1')).toBeDisabled();
  expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBe(LAPTOP.height);
  expect(await violations(page)).toEqual([]);
  for (const button of ['scene-switch-1', 'scene-switch-0', 'deliver-again']) await lab.at(button).dispatchEvent('click');
  await deliver(page, 3, 2, 1);
  await expectRows(page, 3, 1, 1);
  await page.reload();
  await deliver(page, 1);
  await expect(lab.at('deliver')).toHaveAttribute('data-steps', '1');
  await lab.at('scene-postgres').click();
  await expect(lab.at('deliver')).toHaveAttribute('data-steps', '0');
  await deliver(page, 1, 3, 2);
  await expectRows(page, 3, 2, 1);
  await page.request.post(`${await systemPath(page)}/actions`, { data: { kind: 'release' } });
  await expect(lab.at('deliver-1')).toBeDisabled();
  await expect(lab.at('deliver-verdict')).toHaveCount(0);

  await open(lab, 'scene=lost-update&deliver=1');
  await expect(lab.at('scene-trigger')).toBeVisible();
});

test('a clicker leads through a delivery, which a watcher sees and cannot change', async ({ browser }) => {
  const server = await Server.start(['--share']);
  const [teacher, watcher] = [await browser.newPage({ baseURL: server.url }), await browser.newPage({ baseURL: server.url })];
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    await teacher.goto(/\/teach\/\S+/.exec(server.printed)![0]);
    const code = await teacher.locator('.code').innerText();
    await teacher.goto('/dashboard?scene=second-delivery&deliver=1&present=1');
    await deliver(teacher, 1);
    await watcher.goto(`/join?code=${code}&to=%2Fdashboard`);
    await watcher.getByRole('button', { name: 'Join' }).click();
    for (const steps of ['2', '3', '4']) {
      await teacher.keyboard.press('PageDown');
      await expect(watcher.getByTestId('deliver')).toHaveAttribute('data-steps', steps);
    }
    for (const page of [teacher, watcher]) await expect(page.getByTestId('deliver-verdict')).toHaveAttribute('data-broken', 'true');
    await expect(watcher.getByTestId('deliver-1')).toBeDisabled();
    await teacher.keyboard.press('PageDown');
    await expect(watcher.getByTestId('deliver-verdict')).toHaveAttribute('data-broken', 'false');
    await expect(watcher.getByTestId('deliver')).toHaveAttribute('data-steps', '4');
  } finally {
    await Promise.all([teacher.close(), watcher.close()]);
    await server.stop();
  }
});

test('a sequence that another protection stopped is not called harmless', async ({ lab, page }) => {
  for (const [scene, protection] of Object.entries({ 'late-event': 'has an inbox', 'second-delivery': 'checks versions' })) {
    await open(lab, `scene=${scene}&deliver=1`);
    await deliver(page, 1, 2, 3);
    await expect(lab.at('deliver-caption')).toContainText('does no harm');
    await deliver(page, 2);
    await expectRows(page, 4, 3, 1);
    await expect(lab.at('deliver-caption')).toContainText(protection);
  }
});
