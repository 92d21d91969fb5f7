// A run's own page: the verdict, the timeline and Share on the first screen, and the rest in tabs.
import { CLASSIC, spec } from './api.js';
import { expect, test } from './lab.js';
import { pressShare } from './share.js';

/** A laptop's window, without the browser's own bars. */
const LAPTOP = { width: 1366, height: 650 };
/** The page with its first tab open. */
const PAGE_PX_MAX = 2_000;

test.use({ viewport: LAPTOP });

test('the first screen names the broken invariant, and Share pins the run', async ({ lab, page, context }) => {
  const run = await lab.api.finished(CLASSIC);
  await lab.open(`/runs/${run.id}`);
  await expect(lab.at('outcome-title')).toHaveText(/^Broken: No lost update/);
  await expect(lab.at('outcome-values')).toContainText(run.verdict!.judgements[0]!.found);
  for (const part of ['outcome-title', 'run-timeline', 'share']) await expect(lab.at(part), part).toBeInViewport({ ratio: 1 });

  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await expect(await pressShare(page, 'link')).toContainText('copied');
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(page.url());
  await expect(lab.at('pin')).toHaveAttribute('aria-pressed', 'true');
  expect(await lab.api.run(run.id)).toMatchObject({ pinned: true });
});

test("each scenario's example is drawn once, and fits the first screen", async ({ lab, page }) => {
  for (const { name, classic } of (await lab.api.catalog()).scenarios) {
    const run = await lab.api.finished({ ...classic, pace: 'instant' });
    await lab.open(`/runs/${run.id}`);
    for (const part of ['outcome-title', 'run-timeline', 'share']) {
      await expect(lab.at(part), `${name}: ${part}`).toBeInViewport({ ratio: 1 });
    }
    expect(await page.evaluate(() => document.documentElement.scrollHeight), name).toBeLessThan(PAGE_PX_MAX);
  }
});

test('Escape closes Share after a click, and a run without a broker has no note about consumers', async ({ lab, page }) => {
  const run = await lab.api.finished(CLASSIC);
  await lab.open(`/runs/${run.id}?section=steps`);
  await expect(page.locator('.run-notes')).toHaveText('Scheduled run: one actor runs at a time, and time is virtual.');
  await lab.at('share').click();
  await expect(lab.at('share-image')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(lab.at('share-image')).toBeHidden();
});

test('Break it ends on the verdict, also in a lab that opens on the table of isolation levels', async ({ lab, page }) => {
  await lab.open('/labs');
  await page.getByRole('link', { name: /Break it/ }).and(page.locator('[href*="scenario=anomalies"]')).click();
  await expect(lab.at('outcome-title')).toHaveText(/^Broken: /);
  for (const part of ['outcome-title', 'run-timeline', 'share']) await expect(lab.at(part), part).toBeInViewport({ ratio: 1 });
});

test('one tab is open at a time, and the address opens another or all', async ({ lab, page }) => {
  const run = await lab.api.finished(CLASSIC);
  const contents = {
    checks: 'verdict', metrics: 'price', steps: 'entries', tables: 'tables', strategy: 'promises',
    'crash-points': 'crash-points', save: 'export', explanation: 'story',
  };
  await lab.open(`/runs/${run.id}`);
  await expect(lab.at('story')).toBeVisible();
  for (const [section, content] of Object.entries(contents)) {
    await expect(lab.at(content), section).toBeHidden();
    await lab.at(`section-${section}`).click();
    await expect(lab.at(content), section).toBeVisible();
  }

  await lab.open(`/runs/${run.id}?section=settings`);
  await expect(page.getByRole('region', { name: 'Settings' })).toBeInViewport();
  await lab.open(`/runs/${run.id}?detail=all`);
  await lab.chips.first().click();
  await expect(page).toHaveURL(/picked=/);
  await page.reload();
  for (const content of Object.values(contents)) await expect(lab.at(content), content).toBeVisible();
});

test('a live run shows its verdict, its cause and its metrics', async ({ lab }) => {
  const workload = { buyers: 16, purchases: 20, quantity: 1_000, think_ms: 2 };
  const run = await lab.api.finished(spec('unprotected', { workload, schedule: { kind: 'live' } }));
  await lab.open(`/runs/${run.id}`);
  await expect(lab.at('outcome-title')).toHaveText(/^Broken: No lost update/);
  await expect(lab.at('headline')).toContainText('overwrote');
  await expect(lab.chips.and(lab.page.locator('[data-cause]'))).toBeInViewport();
  await expect(lab.at('price-operations')).toHaveText('320');
  await expect(lab.at('price-operations')).toBeVisible();
});
