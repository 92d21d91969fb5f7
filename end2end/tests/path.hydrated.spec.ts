// A lesson's opening scene, and the one path through lessons, challenges and exercises.
import { AxeBuilder } from '@axe-core/playwright';
import { expect, test, type Lab } from './lab.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/** A busy machine slows a recording or a measurement. */
const SLOW = { timeout: 100_000 };

/** Steps through the scene's sentences with the keyboard. */
async function stepToEnd(lab: Lab): Promise<void> {
  await expect(lab.at('stage')).toHaveAttribute('data-playing', 'true');
  while ((await lab.at('stage').getAttribute('data-playing')) === 'true') await lab.at('stage-next').press('Enter');
}

test('a mutex fails on two servers and holds on one, without a request', async ({ lab, page }) => {
  await lab.open('/lessons/lost-update');
  const head = lab.at('lesson-scene').locator('.shop-head');
  await expect(head).toHaveAttribute('data-tone', 'bad', SLOW);
  const calls: string[] = [];
  page.on('request', (request) => calls.push(request.url()));
  await lab.at('scene-switch-0').press('Enter');
  await stepToEnd(lab);
  await expect(head).toHaveAttribute('data-tone', 'good');
  await expect(lab.at('stage-verdict')).toContainText('4 sold');
  await lab.at('scene-trigger').click();
  await expect(lab.at('stage-verdict')).toBeEmpty();
  expect(calls.filter((url) => /systems|lesson-scenes/.test(url))).toEqual([]);
});

test('Next leads through lesson, challenge and exercise, and home resumes there', async ({ lab, page }) => {
  await lab.open('/');
  await expect(lab.at('path-next')).toHaveCount(0);
  await lab.open('/lessons/lost-update');
  await lab.at('path-next').click();
  for (const buyer of [1, 2, 1, 2]) {
    await expect(lab.at('game')).toHaveAttribute('data-phase', 'choose', SLOW);
    await lab.at(`step-buyer-${buyer}`).click();
  }
  await expect(lab.at('path-next')).toHaveAttribute('href', '/exercises/lost-update');
  await lab.open('/');
  await lab.at('path-next').click();
  await expect(page).toHaveURL(/exercises\/lost-update/);
  await expect(lab.at('exercise')).toHaveAttribute('data-phase', 'ready', SLOW);
  await lab.at('exercise-tab-fix').click();
  await lab.at('exercise-sql').fill('update account set balance = balance + :amount where id = :account;');
  await lab.at('exercise-check').click();
  await expect(lab.at('path-next')).toHaveAttribute('href', '/lessons/wait-your-turn', SLOW);
});

test('stored answers keep their questions, and the main ones finish a lesson', async ({ lab, page }) => {
  await lab.open('/lessons');
  await page.evaluate(() => localStorage.setItem('lessons', 'undo,once-more/1,once-more/3,once-more/5,kafka/1,kafka/4,kafka/5'));
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^2 of/);
  await expect(page.locator('article', { has: lab.at('lesson-once-more') }).locator('.challenge-mark')).toBeVisible();
});

test('a scene opens in the dashboard, whose result links back', async ({ lab, page }) => {
  await lab.open('/lessons/once-more');
  await lab.at('scene-switch-0').click();
  await lab.at('scene-dashboard').click();
  await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'broken', SLOW);
  await expect(page).not.toHaveURL(/trigger=/);
  await expect(lab.at('result-lesson')).toHaveAttribute('href', '/lessons/once-more');
});

test('a failed recording gives its reason and a retry', async ({ lab, page }) => {
  lab.watch.allow(/503/);
  await page.addInitScript(() => addEventListener('DOMContentLoaded', () => document.getElementById('lesson-recording')?.remove()));
  await page.route('**/lesson-scenes/*', (route) => route.fulfill({ status: 503, json: { detail: 'The disk is full.' } }), { times: 1 });
  await lab.open('/lessons/undo');
  await expect(lab.at('lesson-scene').getByRole('alert')).toContainText('The disk is full.');
  await lab.at('scene-retry').click();
  await expect(lab.at('stage-verdict')).toContainText('unit is back', SLOW);
});

test('the lesson on optimistic locking has a measured comparison', async ({ lab }) => {
  test.slow();
  await lab.open('/lessons/versions');
  await expect(lab.at('comparison')).toHaveAttribute('data-finished', 'true', SLOW);
  const { rows }: { rows: { stock: string; products: number; orders_per_s: number }[] } = await (await lab.page.request.get('/lesson-comparison')).json();
  expect(rows).toHaveLength(10);
  for (const row of rows) {
    await expect(lab.at('comparison').locator(`[data-stock=${row.stock}][data-products="${row.products}"] b`)).toHaveText(String(row.orders_per_s));
  }
});

test('every scene is on the first screen of a laptop and a phone, and passes axe', async ({ lab, page }) => {
  test.setTimeout(600_000);
  for (const { name } of (await lab.api.catalog()).lessons) {
    await lab.open(`/lessons/${name}`);
    for (const viewport of [{ width: 1366, height: 650 }, { width: 390, height: 844 }]) {
      await page.setViewportSize(viewport);
      await expect(lab.at('scene-trigger'), name).toBeInViewport({ ratio: 1, ...SLOW });
      await expect.soft(lab.at('lesson-scene'), name).toBeInViewport({ ratio: 0.75 });
    }
    expect.soft((await new AxeBuilder({ page }).include('.lesson-start').analyze()).violations, name).toEqual([]);
  }
});
