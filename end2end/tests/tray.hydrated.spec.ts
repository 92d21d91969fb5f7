// Messages on their way are cards, and the user puts them into an order.
import { expect, test } from './lab.js';
import { begins, cards, goesBack, swap, TRAY_ADDRESS } from './tray.js';
import { WORDING } from './wording.js';

test('two cards swapped with the keyboard turn the view back, and the link gives the same run', async ({ lab }) => {
  await begins(lab, TRAY_ADDRESS);
  await expect(lab.at('tray')).toContainText(WORDING.ownNetwork);
  const earlier = lab.at('tray-earlier-order-1.paid');
  await swap(lab, async () => {
    await earlier.focus();
    await lab.page.keyboard.press('Enter');
  });
  await expect(earlier, 'the keyboard stays on the card').toBeFocused();
  const run = await goesBack(lab);
  const journal = await lab.api.journal(run.id);
  expect(journal.filter(({ event }) => event.type === 'tray')).toHaveLength(1);
  await lab.at('section-strategy').click();
  await lab.at('other-strategy').selectOption('version-ignore-stale');
  await lab.another(() => lab.at('same-moves').click());
  await lab.rules('view-never-goes-back', 'holds');
});

test('two cards swapped with the pointer turn the view back', async ({ lab }) => {
  await begins(lab, TRAY_ADDRESS);
  const grip = (place: number) => lab.at('tray-card').nth(place).locator('.grip');
  await swap(lab, async () => {
    // The page scrolls to the cards, perhaps while one is dragged; to be hovered over, a grip must have come to rest.
    await grip(1).hover();
    await lab.page.mouse.down();
    await expect(lab.at('tray-card').nth(1)).toHaveClass(/is-dragged/);
    await grip(0).hover();
    // A hand goes too far.
    const first = (await lab.at('tray-card').first().boundingBox())!;
    await lab.page.mouse.move(first.x + 20, first.y - 10);
    await expect(lab.at('tray-card').first()).toHaveClass(/is-target/);
    await lab.page.mouse.up();
  });
  await goesBack(lab);
});

test('what may not overtake is refused with the reason, and what is held, doubled and dropped says so', async ({ lab }) => {
  // What is refused is an answer of 409, which the browser notes too.
  lab.watch.allow(/status of 409/);
  await begins(lab, TRAY_ADDRESS.replace('arrival-order', 'partitioned'));
  const refusal = lab.page.waitForResponse((answer) => answer.status() === 409);
  await lab.at('tray-earlier-order-1.paid').click();
  await expect(lab.at('hand-problem')).toContainText((await (await refusal).json()).detail);
  await expect.poll(() => cards(lab)).toEqual(['order-1.placed', 'order-1.paid']);
  await lab.at('tray-hold-order-1.placed').click();
  await expect(lab.at('tray-card').first()).toContainText('held');
  await lab.at('tray-release-order-1.placed').click();
  await expect(lab.at('tray-hold-order-1.placed')).toBeVisible();
  await lab.at('tray-double-order-1.placed').click();
  await expect(lab.at('tray-card')).toHaveCount(3);
  await lab.at('tray-drop-order-1.placed').click();
  await expect(lab.at('tray-card').first()).toContainText(WORDING.dueAt);
  await lab.at('hand-back').click();
  await expect(lab.at('tray-card').first()).toContainText(WORDING.deliverable);
});

test('a double click holds a message, and does not release it again', async ({ lab }) => {
  await begins(lab, TRAY_ADDRESS);
  await lab.at('tray-hold-order-1.placed').click();
  await lab.at('tray-release-order-1.placed').dispatchEvent('click', { detail: 2 });
  await lab.at('tray-double-order-1.paid').click();
  await expect(lab.at('tray-card')).toHaveCount(3);
  await expect(lab.at('tray-release-order-1.placed')).toBeVisible();
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('a crash is tried on the moves of the hand, and a move on the tray is no place for one', async ({ lab }) => {
  await begins(lab, TRAY_ADDRESS);
  await swap(lab, () => lab.at('tray-earlier-order-1.paid').click());
  await goesBack(lab);
  await lab.at('section-crash-points').click();
  await lab.at('crash-points').locator('summary').click();
  await expect(lab.at('crash-points')).not.toContainText('network/');
  await lab.another(() => lab.at('crash-points-consumer-1/ack#2').click());
  await lab.rules('view-never-goes-back', 'broken');
});
