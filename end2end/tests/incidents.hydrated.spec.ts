// From a reader's words or an error message to a run, a recipe or an example, and back.
import type { Locator } from '@playwright/test';
import { AxeBuilder } from '@axe-core/playwright';

import { expect, test } from './lab.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

test('a pasted error leads to its symptom, and on to the SQL', async ({ lab, page }) => {
  const q = 'ERROR: duplicate key value violates unique constraint "tags_name_key"';
  await lab.open(`/search?${new URLSearchParams({ q })}`);
  await lab.at('search-result').first().click();
  await page.locator(':target').getByTestId('symptom-example').first().click();
  await expect(page).toHaveURL(/example=get-or-create-unique-index/);
  await expect(page.locator('textarea')).toHaveValue(/unique/i);
});

test('an example among the results links to its symptom and its recipe', async ({ lab, page }) => {
  await lab.open('/search?q=transfer+dedlock');
  const result = page.getByRole('listitem').filter({ has: page.locator('[href="/sql?example=transfer-deadlock"]') });
  const links = result.getByTestId('search-related');
  await expect(links.nth(0)).toHaveAttribute('href', '/symptoms#deadlock-detected');
  await expect(links.nth(1)).toHaveAttribute('href', '/recipes/row-locks');
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('a run links back to its symptom, also after the fix and a reload', async ({ lab, page }) => {
  await lab.open('/symptoms');
  await lab.another(() => page.locator('#oversold').getByTestId('symptom-run').click());
  await lab.another(() => lab.at('try-next').click());
  await page.reload();
  await expect(lab.at('origin-recipe')).toHaveAttribute('href', '/recipes/optimistic-locking');
  await lab.at('origin-symptom').click();
  await expect(page.locator(':target')).toHaveId('oversold');
});

test('the tabs of a recipe show one language, by pointer, keys and address', async ({ lab, page }) => {
  const code = (name: string): Locator => page.locator(`[data-path="outbox/${name}"] pre`);
  await lab.open('/recipes/outbox');
  await expect(code('schema.sql')).toBeVisible();
  await expect(code('handler.ts')).toBeHidden();
  await page.getByRole('tab', { name: 'TypeScript' }).click();
  await expect(code('handler.ts')).toBeInViewport();
  await expect(code('schema.sql')).toBeHidden();
  await page.keyboard.press('ArrowRight');
  await expect(page.getByRole('tab', { selected: true })).toBeFocused();
  await page.reload();
  await expect(page.getByRole('tabpanel')).toHaveAccessibleName(/Python/);
  await expect(code('handler.py')).toBeVisible();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

for (const name of ['concurrency', 'messages', 'duplicates', 'outbox', 'whole']) {
  test(`the address of the lab ${name} offers Break it, and shows whole statements`, async ({ lab, page }) => {
    await lab.open(`/labs/${name}`);
    await expect(lab.at('classic-picture').getByTestId('timeline-anomaly').first()).toBeInViewport();
    await expect(lab.at('break-it')).toBeInViewport();
    await lab.at('break-it').click();
    await expect(async () => {
      if (await lab.at('pace-instant').isVisible()) await lab.at('pace-instant').click({ timeout: 1000 });
      await expect(page.locator('#outcome')).toHaveAttribute('data-ruling', 'broken', { timeout: 1000 });
    }).toPass();
    await expect(lab.at('headline')).not.toBeEmpty();
    await expect(lab.at('break-it')).toHaveCount(0);
    const statements = await lab.at('key-sql').locator('code').allTextContents();
    expect(statements).not.toEqual([]);
    for (const statement of statements) expect(statement).toMatch(/^(select|insert|update|delete|begin|commit)\b[^…]*$/);
  });
}

test('the fix of End to end names all three protections', async ({ lab }) => {
  await lab.open('/labs/whole');
  const classic = await lab.at('break-it').getAttribute('href');
  await lab.open(`${classic!.replace('&start=1', '')}&pace=instant`);
  await lab.run();
  await lab.another(() => lab.at('try-next').click());
  for (const words of [/outbox.*service-1 crashed/, /idempotency key/, /inbox/]) await expect(lab.at('headline')).toContainText(words);
});
