// More steps than can be drawn one by one: they are counted in columns, and a press leads to single ones.
import { expect, test, workbench } from './lab.js';
import { WORDING } from './wording.js';

const CROWD = { strategy: 'atomic-update', buyers: 2, purchases: 250, quantity: 1_000, think_ms: 0, schedule: 'seeded' };

test('a press on a column shows single steps, also after the whole run was fitted in again', async ({ lab }) => {
  await lab.open(workbench(CROWD));
  await lab.run();
  const panel = lab.page.locator('#stage');
  await expect(panel).toContainText(WORDING.pressAColumn);
  for (const x of [300, 500]) {
    // The middle of the first lane, below one line of the key.
    await lab.at('stage').click({ position: { x, y: 70 } });
    await expect(panel.locator('.diagram-caption')).toContainText('buyer-1');
    await expect(panel).toContainText(WORDING.inViewFew);
    await panel.getByRole('button', { name: 'Fit' }).click();
    await expect(panel).not.toContainText(WORDING.inView);
  }
});
