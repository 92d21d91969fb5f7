// From a symptom to its run, its fix and its recipe, as a reader with an incident goes.
import { readFileSync } from 'node:fs';
import { AxeBuilder } from '@axe-core/playwright';
import type { Page } from '@playwright/test';

import { expect, test } from './lab.js';

const source = (path: string | null): string => readFileSync(new URL(`../../app/recipes/${path}`, import.meta.url), 'utf8');

async function isAccessible(page: Page): Promise<void> {
  for (const [width, colorScheme] of [[1440, 'light'], [360, 'dark']] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
  }
}

// Colours must not be judged while they fade between themes.
test.use({ contextOptions: { reducedMotion: 'reduce' } });

test('one click on a symptom shows its failure, and another its fix', async ({ lab, page }) => {
  await lab.open('/symptoms');
  const symptom = page.locator('#charged-twice');
  await lab.another(() => symptom.getByTestId('symptom-run').click());
  await lab.rules('no-double-charge', 'broken');
  await lab.open('/symptoms');
  await lab.another(() => symptom.getByTestId('symptom-fix').click());
  await lab.rules('no-double-charge', 'holds');
  await lab.at('section-strategy').click();
  await lab.at('strategy-recipe').click();
  await expect(page).toHaveURL('/recipes/idempotency-keys');
});

test('search finds a symptom, which leads to its recipe', async ({ lab, page }) => {
  await lab.open('/search?q=stock+went+negative');
  await lab.at('search-result').first().click();
  await expect(page.locator(':target')).toBeInViewport();
  await isAccessible(page);
  await page.locator(':target').getByTestId('symptom-recipe').click();
  await expect(page).toHaveURL('/recipes/row-locks');
});

test('the keyboard copies each file of a recipe as it is in the repository', async ({ lab, page, context }) => {
  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await lab.open('/lessons/two-systems');
  await lab.at('lesson-recipe').click();
  await expect(lab.at('recipe-file')).toHaveCount(9);
  await lab.isAwake();
  for (const file of await lab.at('recipe-file').all()) {
    await file.getByRole('button').press('Enter');
    await expect(file.getByRole('status')).toHaveText('Copied');
    expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(source(await file.getAttribute('data-path')));
  }
  await isAccessible(page);
});

test('Your code leads to the recipes, which open in the language last chosen', async ({ lab, page }) => {
  const panel = page.getByRole('tabpanel');
  await lab.open('/services');
  await page.getByRole('navigation', { name: 'Your code' }).getByRole('link', { name: 'Recipes' }).click();
  await page.getByRole('link', { name: 'Early events' }).click();
  await expect(panel).toHaveAccessibleName(/SQL/);
  await expect(lab.at('recipe-spring')).toBeHidden();
  await lab.at('recipe-tab-java').click();
  await page.goto('/recipes/inbox#go');
  await expect(panel).toHaveAccessibleName(/Go/);
  await page.goto('/recipes/cache-invalidation');
  await expect(panel).toHaveAccessibleName(/Java/);
  await expect(lab.at('recipe-spring')).toBeVisible();
});

test('the tabs work with an unknown stored language, and without storage', async ({ lab, page }) => {
  const panel = page.getByRole('tabpanel');
  await page.goto('/recipes');
  await page.evaluate(() => localStorage.setItem('recipe-language', '"]'));
  await page.goto('/recipes/saga');
  await expect(panel).toHaveAccessibleName(/SQL/);
  await page.addInitScript(() => Object.defineProperty(window, 'localStorage', { value: null }));
  await page.goto('/recipes/inbox');
  await lab.at('recipe-tab-java').click();
  await expect(panel).toHaveAccessibleName(/Java/);
  await isAccessible(page);
});

test('without a clipboard, Copy selects the file', async ({ lab, page }) => {
  await page.addInitScript(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }));
  await lab.open('/recipes/inbox');
  const file = lab.at('recipe-file').first();
  await file.getByRole('button').click();
  await expect(file.getByRole('status')).toContainText('Selected');
  expect(await page.evaluate(() => String(getSelection()).trim())).toBe(source('inbox/schema.sql').trim());
});

test('the statements for production can be reached and copied from any tab', async ({ lab, page }) => {
  await page.addInitScript(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }));
  await lab.open('/recipes/outbox#python');
  await page.getByRole('link', { name: 'Run it in production' }).click();
  const file = lab.at('recipe-operations');
  await expect(file.locator('pre')).toBeInViewport();
  await file.getByRole('button').click();
  await expect(file.getByRole('status')).toContainText('Selected');
  await expect(page.getByRole('tabpanel')).toHaveAccessibleName(/Python/);
});

test('the navigation leads to a recipe, and on to its example in the playground', async ({ lab, page }) => {
  await lab.open('/glossary');
  await lab.at('to-recipes').click();
  await expect(lab.at('recipe-link')).toHaveCount(10);
  await isAccessible(page);
  await page.getByRole('link', { name: 'Fenced lease' }).click();
  await lab.at('recipe-example').click();
  await expect(page.locator('textarea')).toHaveValue(/Raise the fence before reading/);
});
