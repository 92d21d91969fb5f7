// Search, the glossary and the navigation, as a reader who brings the field's words uses them.
import { AxeBuilder } from '@axe-core/playwright';

import { expect, test } from './lab.js';

test('the slash key leads to search, and a synonym finds the term and its lesson', async ({ page, lab }) => {
  await lab.open('/lessons');
  await page.keyboard.press('/');
  await page.keyboard.type('DLQ');
  await page.keyboard.press('Enter');
  const results = page.getByTestId('search-result');
  await expect(results.nth(0)).toHaveAttribute('href', '/glossary#dead-letter-queue');
  await expect(results.nth(1)).toHaveAttribute('href', '/lessons/dead-letters');
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
  await results.first().click();
  await expect(page.locator(':target')).toBeInViewport();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('results appear while a query is typed', async ({ page, lab }) => {
  await lab.open('/glossary');
  await lab.at('search-field').fill('cron on both pods');
  await expect(lab.at('search-suggestion').first()).toHaveAttribute('href', '/symptoms#two-lock-holders');
  await page.keyboard.press('ArrowDown');
  await expect(lab.at('search-suggestion').first()).toBeFocused();
  await page.keyboard.press('Escape');
  await expect(lab.at('search-suggestion')).toHaveCount(0);

  await lab.open('/search');
  await page.locator('main').getByRole('searchbox').fill('DLQ');
  await expect(lab.at('search-result').first()).toHaveAttribute('href', '/glossary#dead-letter-queue');
  await expect(page).toHaveURL(/q=DLQ$/);
});

test('search and the tabs of Your code lead to testing a service', async ({ page, lab }) => {
  await page.goto('/search?q=test+my+service');
  await expect(page.getByTestId('search-result').first()).toHaveAttribute('href', '/services');
  await lab.at('to-sql').click();
  await page.getByRole('navigation', { name: 'Your code' }).getByRole('link', { name: 'Your own service' }).click();
  await expect(lab.at('service-commands').locator('pre')).toHaveText([/--init/, /postgres=temporary/, /--ui/]);
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('search finds challenges and exercises', async ({ page }) => {
  await page.goto('/search?q=write+skew');
  for (const path of ['/challenges/each-within-the-limit', '/exercises/write-skew']) {
    await expect(page.getByTestId('search-result').and(page.locator(`[href="${path}"]`))).toBeVisible();
  }
});

test('a term in a lesson links to the glossary', async ({ page, lab }) => {
  await lab.open('/lessons/wait-your-turn');
  await page.locator('main a[href^="/glossary#"]').first().click();
  await expect(page.locator(':target')).toHaveAttribute('data-testid', 'glossary-term');
});

test('the navigation leads to the failure of every lab', async ({ page }) => {
  await page.goto('/glossary');
  await page.getByTestId('to-labs').click();
  await expect(page.getByTestId('lab-scenario')).toHaveCount(8);
  await page.getByTestId('lab-scenario').first().getByRole('link').first().click();
  await expect(page.getByTestId('headline')).toContainText(/lost/i);
});
