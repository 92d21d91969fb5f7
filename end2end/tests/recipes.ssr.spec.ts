// The recipes and the symptoms without scripts.
import { existsSync, readFileSync } from 'node:fs';

import { expect, test } from './lab.js';

test('every recipe shows its files as they are in the repository', async ({ lab, page }) => {
  await page.goto('/recipes');
  const links = await lab.at('recipe-link').all();
  expect(links).toHaveLength(10);
  for (const address of await Promise.all(links.map((link) => link.getAttribute('href')))) {
    await page.goto(address!);
    const files = await lab.at('recipe-file').all();
    expect(files.length).toBeGreaterThanOrEqual(8);
    const operations = await lab.at('recipe-operations').all();
    expect(operations).toHaveLength(Number(existsSync(new URL(`../../app${address}/operations.sql`, import.meta.url))));
    await expect(lab.at('recipe-levels').getByRole('term')).toHaveCount(3);
    for (const file of [...files, ...operations]) {
      const path = new URL(`../../app/recipes/${await file.getAttribute('data-path')}`, import.meta.url);
      expect(await file.locator('pre').textContent()).toBe(readFileSync(path, 'utf8'));
    }
    const java = readFileSync(new URL(`../../app${address}/Handler.java`, import.meta.url), 'utf8');
    const libraries = [...java.matchAll(/^import (?!static java\.|javax?\.|recipes\.)(.+);$/gm)].map((found) => found[1]);
    const hasGson = ['idempotency-keys', 'inbox', 'outbox'].some((name) => address!.endsWith(`/${name}`));
    expect(libraries).toEqual(hasGson ? ['com.google.gson.Gson'] : []);
    await expect(lab.at('recipe-dependencies')).toHaveText([/pg/, /psycopg/, hasGson ? /:postgresql and .*:gson\.$/ : /:postgresql\.$/, /pgx/]);
    await expect(page.locator('[data-copy]:visible')).toHaveCount(0);
  }
});

test('an unknown recipe is not found', async ({ lab, page }) => {
  lab.watch.allow(/status of 404/);
  expect((await page.goto('/recipes/nothing'))?.status()).toBe(404);
});

test('a symptom opens the lab with its settings', async ({ lab, page }) => {
  await lab.page.goto('/symptoms');
  await page.locator('#negative-stock').getByTestId('symptom-run').click();
  await expect(page.locator('select[name="strategy"]')).toHaveValue('relative-update');
});
