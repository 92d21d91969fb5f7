// The home page, and the report that it shares with /services, without scripts.
import { readFileSync } from 'node:fs';
import { CLASSIC } from './api.js';
import { expect, test } from './lab.js';
import { WORDING } from './wording.js';

const SAVED_REPORT = new URL('../../app/src/reference/services/double-charge.json', import.meta.url);
type SavedReport = { summary: { headline: string; lanes: string[]; lines: { text: string; is_marked: boolean }[] } };

test.describe('home', () => {
  test('says what it is and lists every lab of the catalog', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.page).toHaveTitle(/Interleave/);
    await expect(lab.page.getByRole('heading', { level: 1 })).toContainText(WORDING.homeHeading);
    const { labs } = await lab.api.catalog();
    expect(labs.length).toBeGreaterThan(0);
    for (const { name, title } of labs) {
      await expect(lab.at(`lab-${name}`)).toContainText(title);
      await expect(lab.at(`lab-${name}`).locator('.lab-about p')).toHaveText(/^[^.]+\.$/);
    }
  });

  test('presents the dashboard, the workshop and your own code', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.at('open-random-faults')).toBeInViewport({ ratio: 1 });
    await expect(lab.at('open-random-faults')).toHaveAttribute('href', '/dashboard?random_faults=1');
    await expect(lab.at('home-dashboard').getByRole('link')).toHaveAttribute('href', '/dashboard?random_faults=1');
    await expect(lab.at('home-workshop')).toContainText('--playlist workshop');
    await expect(lab.at('home-workshop').getByRole('link')).toHaveAttribute('href', '/exercises');
    await lab.at('home-own-code').getByTestId('open-services').click();
    await expect(lab.at('services')).toContainText('--ui');
  });

  test('has the stage as a still picture of a conflict and its retry', async ({ lab }) => {
    await lab.page.goto('/');
    await expect(lab.at('stage')).toBeInViewport({ ratio: 1 });
    await expect(lab.at('stage').locator('.shop-mark')).toHaveText([/wrote 9/, 'conflict', 'retry', /wrote 8/]);
    await expect(lab.at('stage-caption')).toContainText('retries');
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

  test('has one button that plays the classic failure, and two ways on', async ({ lab }) => {
    await lab.page.goto('/');
    const card = lab.at('lab-concurrency');
    await expect(card.getByTestId('play-classic')).toHaveText('Break it');
    for (const way of [/step manually/i, /open the lab/i]) {
      await expect(card.getByRole('link', { name: way })).toHaveAttribute('href', /^\/labs\/concurrency/);
    }
  });

  test('leads to the workbench with the classic filled in', async ({ lab }) => {
    await lab.page.goto('/');
    await lab.at('lab-concurrency').getByTestId('play-classic').click();
    await expect(lab.page).toHaveURL(/\/labs\/concurrency\?/);
    await expect(lab.at('strategy')).toHaveValue('unprotected');
    await expect(lab.at('schedule')).toHaveValue('recorded');
    await expect(lab.at('choices')).toHaveValue(/buyer-1\/read#1/);
  });

  for (const address of ['/', '/labs']) {
    test(`${address} gives each lab one button and a broken run, before anybody has pressed a button`, async ({ lab }) => {
      const cards = (await lab.api.catalog()).labs.map(({ name }) => lab.at(`lab-${name}`));
      // The server plays the runs one after the other, right after its start.
      await expect(async () => {
        await lab.page.goto(address);
        await expect(lab.at('run-timeline')).toHaveCount(cards.length, { timeout: 500 });
      }).toPass();
      for (const card of cards) {
        await expect(card.locator('[data-wrong]').first()).toBeVisible();
        await expect(card.locator('.button')).toHaveText(['Break it']);
      }
    });
  }

  test('shows a picture of a real run once there was one', async ({ lab }) => {
    const run = await lab.api.finished(CLASSIC);
    await lab.page.goto('/');
    const card = lab.at('lab-concurrency');
    await expect(card.getByTestId('run-timeline')).toContainText(/reads 1.*reads 1.*writes 0.*writes 0.*lost update/s);
    await card.getByRole('link', { name: WORDING.latestRun }).click();
    await expect(lab.page).toHaveURL(new RegExp(`/runs/${run.id}$`));
  });
});
