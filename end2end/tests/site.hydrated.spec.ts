// The frame that all pages share, the home page's first screen, and the learning path.
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';
import { expect, test } from './lab.js';
import { Server } from './server.js';

const SCREENS = [
  { width: 1440, height: 900 },
  { width: 1366, height: 680 },
  { width: 390, height: 844 },
];
const SECTIONS = {
  Dashboard: ['/dashboard'],
  Learn: ['/lessons', '/lessons/versions', '/labs', '/labs/outbox', '/challenges', '/challenges/overtaken', '/exercises', '/compare', '/runs', '/glossary', '/recipes/inbox'],
  'Your code': ['/sql', '/services', '/recipes'],
};
/** The footer leads to these, so the header marks no section. */
const INCIDENTS = ['/symptoms'];
const ON_EVERY_PAGE = ['to-dashboard', 'lessons', 'to-sql', 'to-incidents', 'to-labs', 'challenges', 'to-recipes', 'search-field'];

const titleSize = (page: Page): Promise<string> => page.locator('h1').evaluate((title) => getComputedStyle(title).fontSize);

test.describe('without scripts', () => {
  test.use({ javaScriptEnabled: false });

  test('the header marks the section of each page, and titles have one size', async ({ page }) => {
    const sections = page.getByRole('navigation', { name: 'Main' });
    for (const [section, paths] of [...Object.entries(SECTIONS), [undefined, INCIDENTS] as const]) {
      for (const path of paths) {
        await page.goto(path);
        await expect(sections.getByRole('link'), path).toHaveText(Object.keys(SECTIONS));
        await expect(sections.locator('[aria-current]'), path).toHaveText(section ? [section] : []);
        await expect(page.locator('h1'), path).toHaveCSS('font-size', '24px');
        for (const id of ON_EVERY_PAGE) await expect(page.getByTestId(id), `${id} on ${path}`).toBeVisible();
      }
    }
  });
});

test('the first screen has the live shop and one button, and two screens have the whole page', async ({ lab, page }) => {
  await lab.open('/');
  for (const screen of SCREENS) {
    await page.setViewportSize(screen);
    for (const id of ['protection-dedup', 'live-flow', 'open-dashboard']) {
      await expect(lab.at(id), `${id} at ${screen.width} px`).toBeInViewport({ ratio: 0.99 });
    }
  }
  await page.setViewportSize({ width: 1366, height: 650 });
  expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBeLessThanOrEqual(2 * 650);
  await expect(page.locator('.home-door h2')).toHaveText(['Learn', 'Teach', 'Your code']);
  await expect(lab.at('open-sql')).toHaveAttribute('href', '/sql');
});

test('two presses of Tab reach the dashboard link from home', async ({ lab, page }) => {
  await lab.open('/');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await expect(lab.at('to-dashboard')).toBeFocused();
});

test('the path has every lesson and challenge once, and continues at the first open step', async ({ lab, page }) => {
  const { lessons, challenges } = await lab.api.catalog();
  await lab.open('/lessons');
  await expect(page.locator('article')).toHaveCount(lessons.length);
  await expect(page.getByRole('navigation', { name: 'Learn' })).toHaveCount(0);
  await expect(lab.at('path-lists').getByRole('link')).toHaveCount(5);
  for (const { name, title } of challenges) await expect(lab.at(`challenge-${name}`)).toHaveText(title);
  const sagas = page.locator('article', { has: lab.at('lesson-undo') });
  await expect(sagas.getByRole('listitem').getByRole('link')).toHaveText([/saga half done/, /Recover a saga/, /refund/]);

  await page.evaluate(() => {
    localStorage.setItem('lessons', 'lost-update');
    localStorage.setItem('solved', 'half-an-order,money-for-nothing');
  });
  await lab.open('/lessons');
  const exercises = await page.locator('[data-testid^="exercise-"]').count();
  expect(exercises).toBeGreaterThan(0);
  await expect(page.locator('#more-exercises'), 'every built-in exercise has a topic').toHaveCount(0);
  const incidents = await page.locator('[data-testid^="incident-"]').count();
  const [scenes, extras] = await Promise.all([page.locator('[data-testid^="scene-"]:not([data-testid="scene-list"])').count(), page.locator('.topic-extra a').count()]);
  await expect(lab.at('path-done')).toHaveText(`2 of ${lessons.length + challenges.length + exercises + scenes + incidents - extras} done`);
  await expect(lab.at('path-next')).toHaveAttribute('href', '/challenges/two-buyers');
  await expect(sagas).toContainText('Solved');
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByRole('button', { name: 'Reset my progress' }).click();
  await expect(sagas).not.toContainText('Solved');
  await expect(lab.at('path-next')).toHaveText('Start');
});

test('the class pages have the frame, the chosen theme and no axe findings', async ({ browser }) => {
  const server = await Server.start(['--share', '--playlist', 'sample']);
  const context = await browser.newContext({ baseURL: server.url, colorScheme: 'light' });
  try {
    const page = await context.newPage();
    await context.addInitScript(() => localStorage.setItem('theme', 'dark'));
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    const teachersLink = /\/teach\/\S+/.exec(server.printed)?.[0] ?? '';
    for (const path of ['/join', teachersLink, '/room/ask', '/room/buy', '/follow', '/talk/1', '/talk']) {
      await page.goto(path);
      // A slide has sizes of its own.
      if (path !== '/talk/1') expect(await titleSize(page), path).toBe('24px');
      await expect(page.locator('html'), path).toHaveCSS('color-scheme', 'dark');
      await expect(page.locator('header [aria-current]'), path).toHaveText(path === '/join' ? [] : ['Class']);
      expect.soft((await new AxeBuilder({ page }).analyze()).violations, path).toEqual([]);
    }
    // The talk's keys are letters, so they must not act in the search field.
    await page.getByTestId('search-field').pressSequentially('inbox');
    await page.keyboard.press('Enter');
    await expect(page).toHaveURL(/\/search\?q=inbox$/);
  } finally {
    await context.close();
    await server.stop();
  }
});
