// What the tables hold at the moment that is looked at.
import { expect, test } from './lab.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

test('the tables of any moment can be opened, and go along with the scrubber', async ({ lab }) => {
  await lab.open('/labs/duplicates?strategy=inbox&schedule=seeded&pace=instant');
  await expect(lab.at('tables')).toHaveCount(0);
  await lab.at('run').click();
  await lab.ends();
  const tables = lab.at('tables');
  await tables.locator('summary').click();
  await expect(tables.locator('pre')).toContainText('inbox: 1 row');
  await expect(tables.locator('pre')).toContainText(/partition +\| acknowledged up to \| next offset .*\n.*\n +partition 0 +\| 1 +\| 1 /);
  await lab.at('scrubber').fill('1');
  await expect(tables.locator('pre')).toHaveText(WORDING.noRows);
  await lab.at('scrubber').fill('4');
  await expect(tables.locator('pre')).toContainText(WORDING.partitionsTable);
  await expect(tables.locator('pre')).not.toContainText('inbox');
});

test('the tables go along with a proof', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  const { verdict } = await lab.breaks();
  const tables = lab.at('tables');
  await tables.locator('summary').click();
  await lab.at('show-first').click();
  await expect(tables).toContainText('sales: 2 rows');
  for (const { seq } of verdict!.judgements[0]!.evidence!.slice(0, -1).reverse()) {
    await lab.page.keyboard.press('ArrowLeft');
    await expect(tables).toContainText(`up to entry ${seq}.`);
  }
  await expect(tables).not.toContainText('sales');
});
