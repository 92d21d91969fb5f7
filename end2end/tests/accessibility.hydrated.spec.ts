// WCAG 2.2 AA, as far as a program can tell: every kind of page, light and dark, wide and narrow.
import { AxeBuilder } from '@axe-core/playwright';
import { CLASSIC_ADDRESS, expect, test, type Lab } from './lab.js';
import { PAGES } from './pages.js';
import { WORDING } from './wording.js';

const TAGS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
const WIDTHS = [1440, 360];
const THEMES = ['light', 'dark'] as const;

// Colours that are still on their way from one theme to the other would be judged as they stand.
test.use({ contextOptions: { reducedMotion: 'reduce' } });

for (const { name, go } of PAGES) {
  test(`axe finds nothing and nothing is printed over on ${name}, light and dark, wide and narrow`, async ({ lab }) => {
    await go(lab);
    for (const width of WIDTHS) {
      await lab.page.setViewportSize({ width, height: 900 });
      expect.soft(await overprinted(lab), `${name}, ${width} px wide`).toEqual([]);
      for (const colorScheme of THEMES) {
        await lab.page.emulateMedia({ colorScheme });
        expect.soft(await violations(lab), `${name}, ${colorScheme}, ${width} px wide`).toEqual([]);
      }
    }
  });
}

test('axe finds nothing in the list of keys and in the presentation', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.another(() => lab.page.keyboard.press('r'));
  await lab.page.keyboard.press('?');
  await expect(lab.at('keys-dialog')).toBeVisible();
  expect.soft(await violations(lab), 'keys').toEqual([]);
  await lab.page.keyboard.press('Escape');
  // As long as the dialog is closing, keys are its own.
  await expect(lab.at('keys-dialog')).toBeHidden();
  await lab.page.keyboard.press('p');
  await expect(lab.at('run')).toBeHidden();
  expect.soft(await violations(lab), 'presentation').toEqual([]);
});

test('the chosen theme is kept from page to page', async ({ lab }) => {
  await lab.page.emulateMedia({ colorScheme: 'light' });
  await lab.open('/');
  const ink = () => lab.page.locator('body').evaluate((body) => getComputedStyle(body).color);
  const light = await ink();
  await lab.at('theme-toggle').click();
  await expect.poll(ink).not.toBe(light);
  const dark = await ink();
  await lab.open('/labs/concurrency');
  expect(await ink()).toBe(dark);
});

test('a finished run tells its verdict and its entries to those who cannot see it', async ({ lab }) => {
  await lab.breaks();
  await expect(lab.at('verdict')).toHaveAttribute('aria-live', 'polite');
  await lab.at('section-steps').click();
  await expect(lab.at('stage').getByRole('radio', { name: 'buyer-2: writes 0 (cause)' })).toHaveCount(1);
  await expect(lab.at('connection')).toHaveText(/^Broken: No lost update/);
  await expect(lab.at('stage-log')).toContainText(WORDING.notAllHold);
  await expect(lab.at('stage-log')).toHaveAttribute('role', 'log');
});

test('what is read out is the entry that is shown, backwards and in a proof, too', async ({ lab }) => {
  await lab.breaks();
  await lab.at('show-first').click();
  await expect(lab.at('spoken')).toContainText(WORDING.spokenProof);
  // Enter starts no run from here.
  await lab.page.keyboard.press('Enter');
  await lab.page.keyboard.press('Escape');
  await lab.page.keyboard.press('End');
  await lab.page.keyboard.press('ArrowLeft');
  await lab.page.keyboard.press('ArrowLeft');
  await expect(lab.at('spoken')).toContainText('Entry 12:');
});

async function violations(lab: Lab): Promise<string[]> {
  const { violations } = await new AxeBuilder({ page: lab.page }).withTags(TAGS).analyze();
  return violations.flatMap(({ id, help, nodes }) =>
    nodes.map((node) => `${id}: ${help}: ${node.target.join(' ')}: ${node.any[0]?.message ?? node.failureSummary}`),
  );
}

/** Texts of one grid that lie on each other, as they do where it has more of them than cells. */
function overprinted(lab: Lab): Promise<string[]> {
  return lab.page.evaluate(() => {
    const grids = [...document.body.querySelectorAll('*')].filter((element) => getComputedStyle(element).display === 'grid');
    const stands = (child: Element) =>
      child.checkVisibility({ visibilityProperty: true }) && !!child.textContent?.trim() && getComputedStyle(child).position === 'static';
    const meet = (one: DOMRect, other: DOMRect) =>
      Math.min(one.right, other.right) - Math.max(one.left, other.left) > 2 &&
      Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 2;
    return grids.flatMap((grid) => {
      const children = [...grid.children].filter(stands);
      const under = children.filter((one, place) =>
        children.slice(place + 1).some((other) => meet(one.getBoundingClientRect(), other.getBoundingClientRect())),
      );
      return under.map((child) => `${child.tagName.toLowerCase()}.${child.getAttribute('class') ?? ''}`);
    });
  });
}
