// A run as files to take along.
import { readFile } from 'node:fs/promises';
import { expect, test } from './lab.js';
import { WORDING } from './wording.js';

test('a run is saved as one file that shows verdict, picture and SQL without a server', async ({ lab, context }) => {
  await lab.breaks();
  await lab.open(`/runs/${lab.runId()}`);
  const waiting = lab.page.waitForEvent('download');
  await lab.at('export').click();
  const download = await waiting;
  expect(download.suggestedFilename()).toMatch(/^interleave-.*\.html$/);
  const html = await readFile(await download.path(), 'utf8');
  const page = await context.newPage();
  await context.setOffline(true);
  await page.setContent(html);
  await expect(page.getByRole('heading', { name: WORDING.verdictBroken })).toBeVisible();
  await expect(page.getByRole('img')).toBeVisible();
  await expect(page.locator('.legend')).toContainText(WORDING.blindWriteLegend);
  await expect(page.locator('pre').filter({ hasText: 'update stock set quantity' }).first()).toBeVisible();
  await page.locator('.judgements a').first().click();
  await expect(page.locator('li:target')).toHaveCount(1);
});

test('a run is saved as steps for the shells of its own database', async ({ lab }) => {
  await lab.breaks();
  await lab.open(`/runs/${lab.runId()}`);
  const waiting = lab.page.waitForEvent('download');
  await expect(lab.at('export-steps')).toHaveText(WORDING.sqliteSteps);
  await lab.at('export-steps').click();
  const steps = await readFile(await (await waiting).path(), 'utf8');
  expect(steps).toMatch(/-- Step 3 in buyer-1: buyer-1 reads/);
});

test('the picture of a dark page is light on paper, and dark again afterwards', async ({ lab }) => {
  await lab.page.emulateMedia({ colorScheme: 'dark' });
  await lab.breaks();
  await lab.at('section-steps').click();
  const canvas = lab.page.locator('.diagram-panel canvas');
  /** How bright its pixels are on average, from 0 to 255, as soon as the event has been answered. */
  const after = (event: string) =>
    canvas.evaluate(async (element: HTMLCanvasElement, event) => {
      window.dispatchEvent(new Event(event));
      await new Promise((go) => setTimeout(go));
      const { data } = element.getContext('2d')!.getImageData(0, 0, element.width, element.height);
      const green = data.filter((_, at) => at % 4 === 1 && data[at + 2] === 255);
      return green.reduce((sum, value) => sum + value, 0) / green.length;
    }, event);
  lab.watch.allow(/willReadFrequently/);
  await expect.poll(() => after('themechange')).toBeLessThan(128);
  expect(await after('beforeprint')).toBeGreaterThan(128);
  await expect.poll(() => after('afterprint')).toBeLessThan(128);
});

test('whoever asks for steps that nobody can type reads why, and is led back', async ({ lab }) => {
  lab.watch.allow(/409/);
  await lab.breaks();
  const id = lab.runId();
  await lab.page.goto(new URL(`/api/v1/runs/${id}/export?as=psql`, lab.page.url()).href);
  await expect(lab.page.getByRole('heading', { name: WORDING.noSteps })).toBeVisible();
  await expect(lab.page.getByRole('link', { name: WORDING.backToRun })).toHaveAttribute('href', `/runs/${id}`);
});

test('paper says what was run, and has the answers of a lesson to choose from', async ({ lab }) => {
  await lab.breaks();
  await expect(lab.page.locator('.on-paper')).toBeHidden();
  await lab.page.emulateMedia({ media: 'print' });
  await expect(lab.page.locator('.on-paper')).toContainText('Seed: ');
  await expect(lab.page.locator('.on-paper')).toBeVisible();
  await lab.open('/lessons/lost-update');
  await expect(lab.page.locator('.answers .button').first()).toBeVisible();
});
