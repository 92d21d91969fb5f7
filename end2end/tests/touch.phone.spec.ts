// A phone of 360 by 740: everything fits, is in reach, and is large enough for a thumb.
import { CLASSIC_ADDRESS, expect, test } from './lab.js';
import { PAGES } from './pages.js';
import { begins, cards, goesBack, TRAY_ADDRESS } from './tray.js';
import { WORDING } from './wording.js';

/** The smallest side of what a thumb can hit, in CSS pixels. */
const TOUCH_PX_MIN = 44;
/** The same for a number in the middle of a sentence (WCAG 2.2, 2.5.8), whose area reaches beyond what is seen of it. */
const TOUCH_IN_TEXT_PX_MIN = 24;
/** The smallest letters of a listing. */
const CODE_PX_MIN = 12;

// A page that still glides to its stage would move away from under the finger.
test.use({ contextOptions: { reducedMotion: 'reduce' } });

for (const { name, go } of PAGES) {
  test(`${name} needs no sideways scrolling`, async ({ lab }) => {
    await go(lab);
    const { width } = lab.page.viewportSize()!;
    const wide = await lab.page.evaluate((width) => {
      const isCut = (element: Element): boolean => {
        const parent = element.parentElement;
        if (!parent) return false;
        return getComputedStyle(parent).overflowX !== 'visible' || isCut(parent);
      };
      const out = [...document.body.querySelectorAll('*')].filter(
        (element) => element.getBoundingClientRect().right > width + 0.5 && !isCut(element),
      );
      return out.map((element) => `${element.tagName.toLowerCase()}.${element.getAttribute('class') ?? ''}`);
    }, width);
    expect.soft(wide, 'nothing reaches beyond the right edge').toEqual([]);
    expect(await lab.page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
  });

  test(`${name} has buttons and fields for thumbs`, async ({ lab }) => {
    await go(lab);
    const targets = 'button, a.button, summary, select, textarea, input[type="number"]';
    const small = await lab.page.evaluate(
      ([targets, min, minInText]) => {
        const found = [...document.querySelectorAll<HTMLElement>(targets)].filter((target) => target.checkVisibility());
        const sizes = found.map((target) => ({ target, box: target.getBoundingClientRect() }));
        const needs = (target: HTMLElement): number => (target.matches('.cite') ? minInText : min);
        const small = sizes.filter(({ target, box }) => Math.min(box.width, box.height) < needs(target) - 0.5);
        return small.map(({ target, box }) => {
          const words = target.dataset.testid ?? target.textContent?.trim().slice(0, 30) ?? '';
          return `${target.tagName.toLowerCase()} "${words}": ${Math.round(box.width)} x ${Math.round(box.height)}`;
        });
      },
      [targets, TOUCH_PX_MIN, TOUCH_IN_TEXT_PX_MIN] as const,
    );
    expect(small, `every target is at least ${TOUCH_PX_MIN} px, or ${TOUCH_IN_TEXT_PX_MIN} px in a text`).toEqual([]);
  });
}

test('the run button is in reach without scrolling, and a tap runs', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await expect(lab.at('run')).toBeInViewport({ ratio: 1 });
  await lab.another(() => lab.at('run').tap());
  await lab.rules('no-lost-update', 'broken');
});

test('after a tap on run the stage comes into view, and a tap on the proof picks its entry', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').tap());
  await expect(lab.at('run-timeline')).toBeInViewport();
  await lab.at('section-checks').tap();
  const proof = lab.judgement('no-oversell').getByTestId('evidence').getByRole('button').first();
  const seq = await proof.locator('.seq').textContent();
  await proof.tap();
  await expect(lab.at('inspector')).toContainText(`Entry ${seq}`);
});

test('what is tapped stays under the finger, though its SQL comes to stand at the picture above', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').tap());
  await lab.at('section-checks').tap();
  // A moment after a tab opens, the page scrolls the tabs to the top.
  await expect.poll(async () => (await lab.at('section-checks').boundingBox())!.y).toBeLessThan(100);
  const proof = lab.judgement('no-oversell').getByTestId('evidence').getByRole('button').first();
  await proof.tap({ trial: true });
  await proof.evaluate((element) => element.scrollIntoView({ block: 'center' }));
  const before = (await proof.boundingBox())!.y;
  await proof.tap();
  await expect(lab.at('stage-sql')).not.toBeEmpty();
  await expect.poll(async () => Math.abs((await proof.boundingBox())!.y - before)).toBeLessThan(2);
});

test('the words of the proof and what steps through it are on one screen', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').tap());
  await lab.at('show-first').tap();
  const caption = lab.at('current-step');
  await expect(caption).toHaveText(WORDING.proofOnPhone);
  await lab.at('proof-back').tap();
  const before = await caption.textContent();
  await lab.at('proof-on').tap();
  await expect(caption).not.toHaveText(before!);
  for (const part of [caption, lab.at('proof-play'), lab.chips.and(lab.page.locator('[data-highlighted]')).last()]) await expect(part).toBeInViewport({ ratio: 1 });
});

test('the first scene of the essentials plays on the screen, and its SQL can be read', async ({ lab }) => {
  await lab.open('/dashboard?scene=lost-update&path=essentials');
  await lab.at('scene-predict-0').tap();
  for (const part of [lab.page.locator('.scene-picture'), lab.at('stage-caption')]) await expect(part).toBeInViewport({ ratio: 0.99 });
  await lab.at('stage-caption').tap({ trial: true });
  const firstLine = lab.page.locator('.scene-lines code').first();
  expect(await firstLine.evaluate((line) => Number.parseFloat(getComputedStyle(line).fontSize))).toBeGreaterThanOrEqual(CODE_PX_MIN);
});

test('two taps from home break a real row', async ({ lab }) => {
  await lab.open('/');
  await lab.at('open-labs').tap();
  await lab.breakLink('concurrency').tap();
  await lab.page.waitForURL(/run=/);
  await lab.isAwake();
  await lab.ends();
  await lab.rules('no-oversell', 'broken');
});

test('after a failure its sentence, its picture and the cure are on one screen, and after the cure what breaks that', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').tap());
  await expect(lab.at('run-timeline')).toBeInViewport();
  await expect(lab.at('show-first')).toBeInViewport({ ratio: 1 });
  await lab.another(() => lab.at('next-in-reach').tap());
  await lab.rules('no-oversell', 'holds');
  await expect(lab.at('next-in-reach')).toContainText('Next: ');
});

test('a run is moved by hand with a thumb', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS.replace('schedule=recorded', 'schedule=by-hand').replace(/&choices=[^&]*/, ''));
  await lab.at('run').tap();
  await expect(lab.at('choose-buyer-1')).toBeInViewport();
  await expect(lab.at('hand-resume')).toBeInViewport({ ratio: 1 });
  for (const actor of ['buyer-1', 'buyer-2', 'buyer-1']) {
    const offer = await lab.at('hand').getAttribute('data-offer');
    await lab.at(`choose-${actor}`).tap();
    await expect(lab.at('hand')).not.toHaveAttribute('data-offer', offer!);
  }
  await lab.at('choose-buyer-2').tap();
  await lab.ends();
  await lab.rules('no-lost-update', 'broken');
});

test('two messages are swapped with a finger', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await begins(lab, TRAY_ADDRESS);
  const grip = (place: number) => lab.at('tray-card').nth(place).locator('.grip');
  const finger = await lab.page.context().newCDPSession(lab.page);
  // The page brings its panel into view by itself, and may take the cards from under the finger: then it tries once more.
  await expect(async () => {
    // Clear of the bar at the bottom, and at rest.
    await grip(1).evaluate((element) => element.scrollIntoView({ block: 'center' }));
    await grip(1).tap({ trial: true });
    const [from, to] = [await grip(1).boundingBox(), await grip(0).boundingBox()];
    const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', y?: number) =>
      finger.send('Input.dispatchTouchEvent', { type, touchPoints: y === undefined ? [] : [{ x: from!.x + 20, y }] });
    await touch('touchStart', from!.y + 20);
    await touch('touchMove', (from!.y + to!.y) / 2 + 20);
    await touch('touchMove', to!.y + 20);
    await touch('touchEnd');
    await expect.poll(() => cards(lab), { timeout: 5_000 }).toEqual(['order-1.paid', 'order-1.placed']);
  }).toPass({ timeout: 60_000 });
  await goesBack(lab);
});

test('on a low phone no bar covers the proof of the classic failure', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 390, height: 680 });
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.at('run').tap());
  await expect(lab.at('headline')).not.toBeEmpty();
  await lab.at('show-first').tap();
  await expect(lab.at('proof-on')).toBeInViewport();
  const latest = lab.chips.and(lab.page.locator('[data-highlighted]')).last();
  const isFree = (): Promise<boolean> =>
    latest.evaluate((chip) => {
      const { x, y, width, height } = chip.getBoundingClientRect();
      return chip.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
  await expect.poll(isFree).toBe(true);
});

test('the latest step of a live run stays in view while the run grows', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=50&schedule=live&pace=brisk');
  await lab.at('run').tap();
  await expect.poll(() => lab.chips.count()).toBeGreaterThan(8);
  await lab.at('play-pause').tap();
  await expect(lab.at('connection')).toContainText('Paused');
  for (const part of [lab.at('play-pause'), lab.chips.last()]) await expect(part).toBeInViewport({ ratio: 0.9 });
  await lab.at('stop').tap();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});
