// The steps that each kind of page offers to a clicker, forwards and back, and a guest's retried order.
import { type Page, expect } from '@playwright/test';
import { SLOW, expectNext, expectStop, offered, step, talkOf, test } from './projector.js';

const SALE = '/dashboard?stock=none&orders_per_s=0&sale=1&present=1';
const RACE = '/dashboard?scene=lost-update&race=1&present=1';
const DELIVERY = '/dashboard?scene=late-event&deliver=1&present=1';
const SCENE = '/dashboard?scene=dual-write&present=1';
/** No stop has this many steps. */
const STEPS_MAX = 40;

const flagsOf = (...links: string[]): string[] => {
  const stops = links.map((link) => ({ title: 'A stop', link, ask: link.includes('part=') }));
  return ['--no-temporary-postgres', '--playlist', talkOf(...stops, { title: 'End', link: '/room/break' })];
};

/** Waits until the page can take a step, and returns its label with the sentence. */
async function position(projector: Page): Promise<string> {
  let found = '';
  const read = async (): Promise<void> => {
    await expect(projector.locator('[data-play=playing]')).toHaveCount(0);
    const { next, sentence } = await offered(projector);
    expect(next).not.toBeNull();
    found = `${next}: ${sentence}`;
  };
  await expect(read).toPass(SLOW);
  return found;
}

/** Presses PageDown up to the stop's last step, and returns each position on the way. */
async function stepThrough(projector: Page): Promise<string[]> {
  const positions = [await position(projector)];
  while (!positions.at(-1)!.startsWith('Next stop')) {
    expect(positions.length).toBeLessThan(STEPS_MAX);
    await projector.keyboard.press('PageDown');
    await expect.poll(() => position(projector), SLOW).not.toBe(positions.at(-1));
    positions.push(await position(projector));
  }
  return positions;
}

test('a talk needs no class and no test id of its pages', async ({ openClass }) => {
  test.setTimeout(300_000);
  const labels: Record<string, string[]> = {
    '/lessons/lost-update?part=1': ['Close the vote, and run it', 'Show who was right'],
    [SALE]: ['Start countdown', 'Add 8 simulated buyers'],
    '/dashboard?dedup=none&orders_per_s=0&present=1': ['Switch on Inbox'],
    '/dashboard?compare=polling&values=10,50&orders_per_s=0&present=1': ['Measure'],
    '/lessons/lost-update?present=1': ['Two customers buy', 'Optimistic locking'],
    '/labs/concurrency?strategy=unprotected&present=1': ['Run'],
  };
  const scenes = { [RACE]: 'No update was lost', [DELIVERY]: 'The view says shipped', [SCENE]: 'The crash lost nothing' };
  const { projector, phone } = await openClass(flagsOf(...Object.keys(labels), ...Object.keys(scenes)));
  await projector.addInitScript(() => {
    const strip = (): void => {
      for (const name of ['class', 'data-testid']) for (const element of document.querySelectorAll(`[${name}]`)) element.removeAttribute(name);
    };
    new MutationObserver(strip).observe(document, { subtree: true, childList: true, attributeFilter: ['class', 'data-testid'] });
  });
  let stop = 0;
  for (const [link, steps] of Object.entries(labels)) {
    await step(projector, 'Next stop');
    await expectStop(projector, ++stop);
    if (link.includes('part=')) {
      await phone.locator('.ballot button').first().click();
      await expect(projector.getByText('1 vote')).toBeVisible();
    }
    for (const label of steps) await step(projector, label);
  }
  for (const verdict of Object.values(scenes)) {
    await step(projector, 'Next stop');
    await expectStop(projector, ++stop);
    expect((await stepThrough(projector)).at(-1)).toContain(verdict);
  }
  await expect(projector.locator('[class], [data-testid]')).toHaveCount(0);
});

for (const [name, link] of Object.entries({ 'a race': RACE, 'a delivery': DELIVERY, 'a scene': SCENE })) {
  test(`PageUp undoes each step of ${name}, and then leaves its stop`, async ({ openClass }) => {
    test.slow();
    const { projector, server } = await openClass(flagsOf('/room/syntax', link));
    await projector.goto(`${server.url}/talk/2`);
    const positions = await stepThrough(projector);
    expect(positions.length).toBeGreaterThan(4);
    for (const earlier of positions.slice(0, -1).toReversed()) {
      await projector.keyboard.press('PageUp');
      await expect.poll(() => position(projector), SLOW).toBe(earlier);
    }
    await projector.keyboard.press('PageUp');
    await expectStop(projector, 1);
  });
}

test("PageUp returns to the earlier side of a lesson's scene", async ({ openClass }) => {
  const { projector } = await openClass(flagsOf('/lessons/lost-update?present=1'));
  for (const label of ['Next stop', 'Two customers buy', 'Optimistic locking']) await step(projector, label);
  await expectNext(projector, 'Next stop');
  await projector.keyboard.press('PageUp');
  await expect(projector.getByTestId('scene-switch-0')).toHaveAttribute('aria-pressed', 'true');
  await expectNext(projector, 'Optimistic locking');
});

test('a guest who reloads while paying, and buys again, gets the first ticket', async ({ openClass }) => {
  const { projector, phone } = await openClass(flagsOf(SALE));
  for (const label of ['Next stop', 'Start countdown']) await step(projector, label);
  const holders = projector.getByTestId('sale-holders').locator('[data-state=held]');
  // The shop gets the order, but its response never reaches the page.
  const order = Promise.withResolvers<{ id: number }>();
  await phone.route(/\/orders$/, async (route) => order.resolve(await (await route.fetch()).json()), { times: 1 });
  await phone.getByTestId('nickname').fill('first');
  await expect(phone.getByTestId('buy')).toHaveText('Buy', SLOW);
  await phone.getByTestId('buy').click();
  await expect(phone.getByTestId('buy')).toHaveText('Paying…');
  const { id } = await order.promise;
  await phone.reload();
  await expect(phone.getByTestId('receipt')).toContainText('may have been placed');
  await phone.getByTestId('nickname').fill('second');
  await phone.getByTestId('buy').click();
  await expect(phone.getByTestId('receipt')).toHaveText(`You got a ticket: order ${id}.`);
  await expect(holders).toHaveText(['first']);
});
