// Every sentence of a scene against the chips below it, on a real shop with background traffic.
import { expect, type Lab, test } from './lab.js';
import { open, stopShop, systemPath } from './shop.js';
import { isTrue, Picture } from './stage-claims.js';

/** A trigger as `kind` or `kind target`, and the sentence with which its scene must end. */
type Press = [string, RegExp];

/** The step by which a test moves the page's clock. */
const LOOK_MS = 500;

/** By title, the settings of a shop and the triggers that are pressed in it. */
const SHOPS: Record<string, [string, ...Press[]]> = {
  'protected requests': ['', ['burst', /No buyer overwrote/], ['lose-response', /key matches/], ['decline-payment', /second transaction/], ['restock', /added/]],
  'unprotected requests': ['stock=none&requests=none&compensation=none', ['burst', /Lost update/], ['lose-response', /although/], ['decline-payment', /Nothing returns/]],
  'a row lock': ['stock=row-lock', ['burst', /No buyer overwrote/]],
  'an atomic update': ['stock=atomic-update', ['burst', /No buyer overwrote/]],
  'a mutex on one replica': ['stock=mutex', ['burst', /share the mutex/]],
  'a mutex on two replicas': ['stock=mutex&replicas=2', ['burst', /only its own server/]],
  'a fenced lock': ['stock=distributed-lock', ['pause-holder', /2 sold, and the stock fell by 2/]],
  'an unfenced lock': ['stock=unfenced-lock', ['pause-holder', /2 sold, but the stock fell by 1/]],
  'single writers': ['stock=single-writer', ['burst', /needs no lock/], ['hot-key', /waited behind/]],
  'an inbox': ['', ['duplicate', /drops/], ['crash relay', /drops/], ['crash consumer', /drops/], ['rebalance', /drops/]],
  'no inbox': ['dedup=none', ['duplicate', /ships twice/], ['crash relay', /ships twice/], ['crash consumer', /ships twice/], ['rebalance', /ships twice/]],
  'a version check': ['', ['reorder', /keeps it out/], ['slow-consumer', /kept their order/], ['add-partition', /keeps it out/], ['poison', /dead letter/], ['redrive', /read now/]],
  'no version check': ['ordering=last-write-wins', ['reorder', /overwrites/], ['add-partition', /overwrites/], ['add-partition', /overwrites/]],
  'a shared queue': ['ordering=last-write-wins&routing=shared-queue', ['slow-consumer', /overwrites/]],
  'a buffer': ['ordering=buffer', ['reorder', /leaves the buffer/], ['add-partition', /leaves the buffer/], ['poison', /stuck/], ['redrive', /leaves the buffer/]],
  'held events': ['', ['hold', /You are the network/], ['release', /view says shipped/]],
  'an outbox': ['', ['crash service', /from the outbox/], ['cut broker', /wait in the outbox/], ['duplicate', /until you restore/], ['restore broker', /drains|^$/]],
  'no outbox': ['publishing=after-commit', ['crash service', /no parcel/], ['cut broker', /are lost/]],
  'no database': ['store=postgres', ['cut database', /orders fail/], ['restore database', /is back|drops/]],
};

/** Sends a trigger, and steps to the end of its scene. */
async function play(lab: Lab, [trigger, ending]: Press): Promise<void> {
  const [kind, target] = trigger.split(' ');
  const actions = `${await systemPath(lab.page)}/actions`;
  const { action } = await (await lab.page.request.post(actions, { data: { kind, target } })).json();
  // A release goes on in the scene of its hold.
  if (kind !== 'release') await expect(lab.at('stage')).toHaveAttribute('data-action', String(action));
  await expect.poll(async () => {
    const { settled, ongoing } = await (await lab.page.request.get(`${actions}/${action}`)).json();
    return settled || ongoing || (await Picture.of(lab.page)).isCut;
  }).toBe(true);
  await expect(async () => {
    // An outage plays in the flow, which has no such button.
    await lab.at('stage-next').evaluateAll((buttons: HTMLElement[]) => buttons[0]?.click());
    expect(await lab.at('stage-caption').textContent(), trigger).toMatch(ending);
    expect(await lab.at('stage').getAttribute('data-playing')).toBe('false');
  }).toPass({ intervals: [50], timeout: 30_000 });
}

async function check(lab: Lab): Promise<void> {
  const picture = await Picture.of(lab.page);
  const drawn = picture.sprites.map(({ text, place }) => (place ? `${text} (${place})` : text)).filter(Boolean);
  expect.soft(isTrue(picture), `${picture.sentence}\n${drawn.join(' | ')}`).toBe(true);
}

test.afterEach(({ page }) => stopShop(page));

for (const [title, [settings, ...presses]] of Object.entries(SHOPS)) {
  test(`each sentence is true of its picture with ${title}`, async ({ lab }) => {
    await lab.page.emulateMedia({ reducedMotion: 'reduce' });
    await open(lab, `orders_per_s=5&${settings}`);
    for (const press of presses) {
      await play(lab, press);
      // The opening announces the trigger. The last sentence must also hold for the last picture.
      const told = (await lab.at('stage-sentences').getByRole('button').all()).slice(1);
      if (told.length > 0) await check(lab);
      for (const sentence of told) {
        await sentence.dispatchEvent('click');
        await expect(sentence).toHaveAttribute('aria-current', 'step');
        await check(lab);
      }
    }
  });
}

test('each sentence of a replay stays for two seconds, and Back keeps the list', async ({ lab, page }) => {
  await page.clock.install();
  await open(lab, 'orders_per_s=0&ordering=last-write-wins');
  await play(lab, ['reorder', /overwrites/]);
  await page.clock.pauseAt((await page.evaluate(() => Date.now())) + 5_000);
  await lab.at('stage-replay').dispatchEvent('click');
  const shownMs = new Map<string | null, number>();
  while ((await lab.at('stage').getAttribute('data-playing')) === 'true') {
    const sentence = await lab.at('stage-caption').textContent();
    shownMs.set(sentence, (shownMs.get(sentence) ?? 0) + LOOK_MS);
    await page.clock.runFor(LOOK_MS);
  }
  expect(shownMs.size).toBe(4);
  expect(Math.min(...shownMs.values())).toBeGreaterThanOrEqual(2_000);
  await lab.at('stage-back').dispatchEvent('click');
  await expect(lab.at('stage-caption')).toContainText('overtakes');
  await expect(lab.at('stage-sentences').getByRole('button')).toHaveCount(4);
});
