// The home page, the list of labs, and the report that it shares with /services, without scripts.
import { readFileSync } from 'node:fs';
import { Api, CLASSIC } from './api.js';
import { expect, test } from './lab.js';
import { Server } from './server.js';
import { WORDING } from './wording.js';

const SAVED_REPORT = new URL('../../app/src/reference/services/double-charge.json', import.meta.url);
type SavedReport = { summary: { headline: string; lanes: string[]; lines: { text: string; is_marked: boolean }[] } };

test.describe('home', () => {
  test('says what it is, and leads to every lab of the catalog', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.page).toHaveTitle(/Interleave/);
    await expect(lab.page.getByRole('heading', { level: 1 })).toContainText(WORDING.homeHeading);
    await lab.at('open-labs').click();
    const { labs } = await lab.api.catalog();
    expect(labs.length).toBeGreaterThan(0);
    for (const { name, title } of labs) {
      await expect(lab.at(`lab-${name}`)).toContainText(title);
      await expect(lab.at(`lab-${name}`).locator('.lab-about p')).toHaveText(/^[^.]+\.$/);
    }
  });

  test('presents the dashboard, the workshop and your own code', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.at('open-dashboard')).toBeInViewport({ ratio: 1 });
    await expect(lab.at('open-dashboard')).toHaveAttribute('href', '/dashboard?random_faults=1');
    await expect(lab.page.getByTestId(/^home-scene-/)).toHaveCount(4);
    await expect(lab.at('home-workshop')).toContainText('--playlist workshop');
    await expect(lab.at('home-workshop').getByRole('link')).toHaveAttribute('href', '/exercises');
    await lab.at('home-own-code').getByTestId('open-services').click();
    await expect(lab.at('services')).toContainText('--ui');
  });

  test('has the recording in the place of the live shop', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.at('home-animation').getByRole('img')).toBeInViewport({ ratio: 1 });
    await expect(lab.at('home-shop')).toBeHidden();
  });

  test('has the verdict of the saved report, which /services draws whole', async ({ lab }) => {
    const { summary } = JSON.parse(readFileSync(SAVED_REPORT, 'utf8')) as SavedReport;
    for (const address of ['/', '/services']) {
      await lab.page.goto(address);
      await expect(lab.at('report-verdict')).toContainText(summary.headline.replaceAll('`', ''));
      await expect(lab.at('report-recipe')).toHaveAttribute('href', '/recipes/inbox');
    }
    const steps = lab.at('report-steps');
    await expect(steps.locator('th[data-lane]')).toHaveText(summary.lanes);
    await expect(steps.locator('tbody tr')).toContainText(summary.lines.map(({ text }) => text));
    await expect(steps.getByTestId('sql-mark')).toHaveCount(summary.lines.filter((line) => line.is_marked).length);
    await expect(lab.at('report-rows').locator('ins')).toHaveText('98');
  });
});

test.describe('the list of labs', () => {
  test('leads to the workbench with the classic filled in', async ({ lab }) => {
    await lab.page.goto('/labs');
    await lab.breakLink('concurrency').click();
    await expect(lab.page).toHaveURL(/\/labs\/concurrency\?/);
    await expect(lab.at('strategy')).toHaveValue('unprotected');
    await expect(lab.at('schedule')).toHaveValue('recorded');
    await expect(lab.at('choices')).toHaveValue(/buyer-1\/read#1/);
  });

  test('gives each lab one button and a broken run, before anybody has pressed a button', async ({ lab }) => {
    const cards = (await lab.api.catalog()).labs.map(({ name }) => lab.at(`lab-${name}`));
    // The server plays the runs one after the other, right after its start.
    await expect(async () => {
      await lab.page.goto('/labs');
      await expect(lab.at('run-timeline')).toHaveCount(cards.length, { timeout: 500 });
    }).toPass();
    for (const card of cards) {
      await expect(card.locator('[data-wrong]').first()).toBeVisible();
      await expect(card.locator('.button')).toHaveText(['Break it']);
    }
  });

  test('shows a picture of a real run once there was one', async ({ lab }) => {
    const run = await lab.api.finished(CLASSIC);
    await lab.page.goto('/labs');
    const card = lab.at('lab-concurrency');
    await expect(card.getByTestId('run-timeline')).toContainText(/reads 1.*reads 1.*writes 0.*writes 0.*lost update/s);
    await card.getByRole('link', { name: WORDING.latestRun }).click();
    await expect(lab.page).toHaveURL(new RegExp(`/runs/${run.id}$`));
  });
});

test('the labs lead to the stored runs, and Older runs to those beyond the first hundred', async ({ page, playwright }) => {
  const server = await Server.plain(['--no-temporary-postgres']);
  const request = await playwright.request.newContext({ baseURL: server.url });
  try {
    const api = new Api(request);
    const oldest = page.locator(`a[href="/runs/${(await api.finished(CLASSIC)).id}"]`);
    // The server refuses runs that come too fast, and takes them a moment later.
    for (let count = 0; count < 100; count++) await expect(() => api.finished(CLASSIC)).toPass();
    await page.goto(`${server.url}/labs`);
    await page.getByTestId('to-runs').click();
    await expect(page.getByTestId('runs').locator('> li')).toHaveCount(100);
    await expect(oldest).toHaveCount(0);
    await page.getByTestId('runs-older').click();
    await expect(oldest).toBeVisible();
    await expect(page.getByTestId('runs-older')).toHaveCount(0);
  } finally {
    await request.dispose();
    await server.stop();
  }
});
