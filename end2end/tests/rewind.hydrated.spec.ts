// Rewind: the flow shows a moment of the last minute, while the cards stay live.
import { expect } from './lab.js';
import { test, violations } from './shop.js';

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

test('the bar goes back to before a double shipment while the cards stay live, and a reset forgets the past', async ({ lab, page, shop }) => {
  await shop.protect({ dedup: 'none' });
  await shop.open();
  const shipments = lab.at('live-flow').locator('[data-table="shipments"]');
  // The past begins with the first rows that the page gets, so they must come before the fault.
  await shop.order();
  await expect(shipments).toContainText('1 parcel');
  // The bar moves in steps, so the single parcel must stay for several of them.
  await page.waitForTimeout(3000);
  await shop.trigger({ kind: 'duplicate' });
  await lab.at('flow-back').click();
  await expect(shipments).toContainText('2 parcels');
  const wrong = page.locator('.live-stretches [data-kind="wrong"]');
  await expect(wrong).toHaveCount(1);

  let seconds = 0;
  const goBackOneSecond = async (): Promise<string | null> => {
    await lab.at('rewind').fill(String(--seconds));
    return shipments.textContent();
  };
  await expect.poll(goBackOneSecond, { intervals: [100] }).toBe('shipments#1: 1 parcel');
  await expect(lab.at('stage-caption')).toContainText('The past');
  await expect(lab.at('damage-duplicates')).toHaveAttribute('data-count', '1');
  await lab.at('rewind-live').click();
  await expect(shipments).toContainText('2 parcels');
  await expect(lab.at('rewind')).toHaveValue('0');

  await lab.at('rewind').fill('-60');
  await expect(lab.at('rewind-live')).toBeVisible();
  await shop.trigger({ kind: 'reset' });
  await expect(lab.at('rewind-live')).toHaveCount(0);
  await expect(wrong).toHaveCount(0);
});

test('the bar stays under the pointer while it is dragged', async ({ lab, page, shop }) => {
  await shop.open();
  await lab.at('random-faults-start').click();
  await expect(lab.at('random-faults-start')).toHaveCount(0);
  const live = (await lab.at('rewind').boundingBox())!;
  await page.mouse.move(live.x + live.width - 3, live.y + live.height / 2);
  await page.mouse.down();
  await page.mouse.move(live.x + live.width - 30, live.y + live.height / 2, { steps: 3 });
  await expect(lab.at('rewind-live')).toBeVisible();
  const past = (await lab.at('rewind').boundingBox())!;
  expect(past.x + past.width).toBeCloseTo(live.x + live.width, 0);
});

test('a line of the activity and a curve lead to their moment, and a gate of the past cannot be switched', async ({ lab, page, shop }) => {
  await shop.open();
  await lab.at('protection-publishing').click();
  await expect(page.locator('.live-stretches [data-kind="switch"]')).toHaveCount(1);
  await lab.at('activity').locator('[data-kind="switch"]').click();
  await expect(lab.at('stage-caption')).toContainText('The past');
  await lab.at('rewind-live').click();
  await expect(lab.at('stage-caption')).not.toContainText('The past');

  await lab.at('curve-outbox').locator('.dash-plot').click();
  await expect(lab.at('stage-caption')).toContainText('The past');
  await lab.at('rewind').fill('-60');
  await lab.at('live-flow').locator('[data-gate="dedup"] span').click({ force: true });
  expect(await violations(page)).toEqual([]);
  // The page sends its commands in order, so the gate's would have arrived before this one.
  await lab.at('protection-publishing').click();
  await expect.poll(async () => (await shop.status()).protections).toMatchObject({ publishing: 'outbox', dedup: 'inbox' });
  await page.keyboard.press('Escape');
  await expect(lab.at('rewind-live')).toHaveCount(0);
});
