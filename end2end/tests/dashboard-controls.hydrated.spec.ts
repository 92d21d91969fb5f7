// The controls around the stage: triggers, offers and the verdict's button.
import type { Route } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { open, settled, status, stopShop } from './shop.js';

const PAUSE_MS_MAX = 40_000;
const TOUR_MS_MAX = 150_000;

/** Steps through the scene, without waiting for it to play, until one side of the card has its outcome. */
async function stepsTo(lab: Lab, side: 'off' | 'on', outcome: string): Promise<void> {
  const step = async (): Promise<number> => {
    await lab.at('stage-next').dispatchEvent('click');
    return lab.page.locator(`[data-settled="true"] .is-latest[data-testid="result-${side}"][data-outcome="${outcome}"]`).count();
  };
  await expect.poll(step, { intervals: [100] }).toBe(1);
}

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test.afterEach(({ page }) => stopShop(page));

test('the sentences of a trigger stay, and lead back to their pictures', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  for (const id of ['stage-pause', 'result']) await expect(lab.at(id)).toHaveCount(0);

  await lab.at('trigger-duplicate').click();
  await stepsTo(lab, 'off', 'broken');
  const sentences = lab.at('stage-sentences').getByRole('button');
  const count = await sentences.count();
  expect(count).toBeGreaterThan(2);
  await page.keyboard.press('ArrowLeft');
  await expect(sentences.nth(count - 2)).toHaveAttribute('aria-current', 'step');
  await sentences.first().click();
  await expect(lab.at('stage-caption')).toHaveText((await sentences.first().getAttribute('title'))!);
  await expect(lab.at('stage-verdict')).toBeEmpty();
  await expect(sentences).toHaveCount(count);
  expect(await page.evaluate(() => scrollY)).toBe(0);
});

test('a mutex holds on one replica, and loses updates on two', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&stock=mutex');
  await lab.at('trigger-burst').click();
  await stepsTo(lab, 'on', 'intact');
  await lab.at('result-next').click();
  await stepsTo(lab, 'off', 'broken');
  await expect(page).toHaveURL(/replicas=2/);
  await expect(lab.at('replicas')).toHaveValue('2');
  await lab.at('result-why').click();
  await lab.at('why-fix-stock').click();
  await expect(lab.at('protection-stock')).toHaveValue('optimistic');
});

test('Pause holder offers a lock, fencing fixes it, and All on keeps it', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&dedup=none');
  await lab.at('trigger-pause-holder').press('Enter');
  await expect(lab.at('offer-accept')).toBeFocused();
  await page.keyboard.press('Escape');
  await expect(lab.at('offer')).toHaveCount(0);
  await expect(lab.at('trigger-pause-holder')).toBeFocused();
  expect((await status(page)).protections.stock).toBe('optimistic');

  await lab.at('trigger-pause-holder').click();
  await lab.at('offer-accept').click();
  await stepsTo(lab, 'off', 'broken');
  await lab.at('result-next').click();
  await stepsTo(lab, 'on', 'intact');
  expect((await settled(page)).counters.writes_fenced).toBe(1);
  await lab.at('all-on').click();
  await expect(lab.at('protection-dedup')).toBeChecked();
  await expect(lab.at('protection-stock')).toHaveValue('distributed-lock');
});

test('a declined payment strands its unit, and a compensation returns it', async ({ lab }) => {
  await open(lab, 'orders_per_s=0');
  await lab.at('protection-compensation').click();
  await lab.at('trigger-decline-payment').click();
  await stepsTo(lab, 'off', 'broken');
  await lab.at('result-next').click();
  await stepsTo(lab, 'on', 'intact');
  await expect(lab.at('anomalies-stranded_units')).toHaveAttribute('data-count', '1');
  await lab.at('table-compensations').click();
  await expect(lab.at('rows-dialog').locator('tbody tr')).toHaveCount(1);
});

test('single writers take a burst without a conflict, and a hot key shows their cost', async ({ lab, page }) => {
  await open(lab, 'orders_per_s=0&stock=single-writer');
  await lab.at('trigger-burst').click();
  await stepsTo(lab, 'on', 'intact');
  await lab.at('result-next').click();
  await stepsTo(lab, 'off', 'intact');
  await expect(lab.at('result')).toContainText('Hot key');
  expect((await settled(page)).counters).toMatchObject({ conflicts: 0, retries: 0 });
});

test('an added partition reorders events, the buffer sorts them, and a seventh needs a reset', async ({ lab }) => {
  await open(lab, 'orders_per_s=0&ordering=last-write-wins');
  await lab.at('trigger-add-partition').click();
  await stepsTo(lab, 'off', 'broken');
  await lab.at('protection-buffer').click();
  await lab.at('trigger-add-partition').click();
  await stepsTo(lab, 'on', 'intact');
  await expect(lab.at('card-ordering').locator('.console-numbers')).toContainText('1 buffered');
  await lab.at('trigger-add-partition').click();
  await lab.at('offer-accept').click();
  await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'untried');
  await stepsTo(lab, 'on', 'intact');
});

test('the traffic of a hidden page pauses, and resumes when the page is shown', async ({ lab, page }) => {
  const setHidden = (value: boolean): Promise<void> =>
    page.evaluate((hidden) => void Object.defineProperty(document, 'hidden', { value: hidden, configurable: true }), value);
  await open(lab, 'orders_per_s=5');
  await setHidden(true);
  await expect(lab.at('traffic-rate')).toContainText('hidden', { timeout: PAUSE_MS_MAX });
  await setHidden(false);
  await expect(lab.at('traffic-rate')).toHaveText('5 orders/s');
});

test('a scene that cannot begin says that the server is busy', async ({ lab, page }) => {
  await open(lab, 'scene=lost-update');
  const request = new Promise<Route>((hold) => void page.route('**/scene', hold, { times: 1 }));
  await lab.at('scene-trigger').click();
  await expect(lab.at('scene-delay')).toBeVisible();
  await (await request).continue();
  await expect(lab.at('dashboard')).toHaveAttribute('data-play', 'ended');
  await expect(lab.at('scene-delay')).toBeHidden();
});

test('the tour harms no background order, mixes no settings, and puts the traffic back', async ({ lab, page }) => {
  await open(lab, 'tour=1');
  await expect(lab.at('tour')).toHaveText('End tour');
  const mixed: string[] = [];
  const label = async (): Promise<string> => {
    mixed.push(...(await page.getByText('was switched while').allInnerTexts()));
    return lab.at('tour').innerText();
  };
  await expect.poll(label, { timeout: TOUR_MS_MAX, intervals: [250] }).toBe('Tour');
  expect(mixed).toEqual([]);
  await expect.poll(async () => (await status(page)).traffic).toMatchObject({ orders_per_s: 20, automatic: true });
  // The outage loses the three events of each of its two orders.
  expect((await status(page)).anomalies).toMatchObject({ lost_updates: 1, double_shipments: 1, stale_views: 1, lost_events: 6 });
  await expect(lab.at('integrity').locator('.dash-integrity')).toHaveClass(/is-clean/);
  await expect(lab.at('curve-writes').locator('[data-kind="trigger"]')).toHaveText(['Tour']);
});
