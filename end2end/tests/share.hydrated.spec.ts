// Share: the image, the SVG and the Markdown of Why? and of every scene, also with hostile text and without a clipboard.
import type { Locator, Page } from '@playwright/test';
import MarkdownIt from 'markdown-it';
import mermaid from 'mermaid';
import type { Shop } from '../../examples/playwright/shop.js';
import { SCENES } from './inventory.js';
import { expect, type Lab } from './lab.js';
import { diagramsOf, parseDiagrams } from './mermaid.js';
import { pressShare, readSvg, sharedFile, sharedMarkdown, sharedSvg } from './share.js';
import { open, stopShop, test, violations } from './shop.js';

const PNG_SIGNATURE = '89504e47';
/** Each is short enough for a chip. */
const HOSTILE = ['end', 'a;b #1 #35;', '"q" \'r\' `s', '<b>x</b> &amp;', 'a|b *c* $$d$$', '%%{init: {}}%%', 'wrap: a->>b', 'style:#f;', '``` @{x}'];
const IDEA = 'scene=lost-update&tab=what-if';

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });
test.afterEach(({ page }) => stopShop(page));

async function whyOfDoubleShipment(lab: Lab, shop: Shop): Promise<Locator> {
  await shop.protect({ dedup: 'none' });
  await shop.trigger({ kind: 'crash', target: 'consumer' });
  await shop.open();
  await lab.at('problems').locator('[data-name="double_shipments"]').first().getByTestId('why').click();
  await expect(lab.at('why-rows').locator('tr[data-wrong]')).toHaveCount(2);
  return lab.at('why-dialog');
}

/** Opens the first idea of a scene, whose recording `edit` has changed. */
async function openIdea(lab: Lab, edit: (run: IdeaRun) => void): Promise<void> {
  await lab.page.route('**/idea-runs/**', async (route) => {
    const run: IdeaRun = await (await route.fetch()).json();
    edit(run);
    await route.fulfill({ json: run });
  });
  await open(lab, IDEA);
  await lab.page.locator('button[id^="idea-"]').first().click();
  await expect(lab.at('what-if-verdict')).toBeVisible();
}

type IdeaRun = {
  idea: { verdict: string; reason: string };
  picture: { lanes: string[]; steps: { action: unknown }[]; levels: { name: string; column: string; anomaly: string | null }[] };
};

/** The text that a browser shows for some markup. */
function shownText(page: Page, markup: string): Promise<string> {
  return page.evaluate((html) => {
    const { body } = new DOMParser().parseFromString(html, 'text/html');
    return body.textContent;
  }, markup);
}

test('Why? is shared as an image, an SVG and Markdown', async ({ lab, page, shop }, info) => {
  const why = await whyOfDoubleShipment(lab, shop);
  await expect(why.getByRole('heading', { level: 2 })).toHaveText('Broken: An order ships only once');
  await expect(lab.at('why-values')).toHaveText('Order 1 shipped twice.');

  const markdown = await sharedMarkdown(why);
  await parseDiagrams(markdown);
  expect(markdown).toMatch(/^## Broken: An order ships only once\n\nOrder 1 shipped twice\.\n/);
  expect(markdown).toMatch(/\*\*Cause:\*\* The same event[^]*\*\*Fix:\*\* Use an inbox[^]*\*\*Rows:\*\* shipments[^]* on SQLite/);
  expect(markdown.match(/^\| \d/gm)).toHaveLength(2);

  const { name, content } = await sharedFile(why, 'svg');
  expect(name).toBe('broken-an-order-ships-only-once.svg');
  const svg = await readSvg(page, content.toString(), info.outputPath('why.png'));
  expect(svg.flaws).toEqual([]);
  expect(svg.fonts).toEqual(['Atkinson Hyperlegible Next', 'JetBrains Mono']);
  expect(svg.texts).toEqual(expect.arrayContaining(['Broken: An order ships only once', 'shipped twice', 'Cause', 'Fix']));

  await expect(await pressShare(why, 'image')).toHaveText('Image copied.');
  const size = await page.evaluate(async () => {
    const [item] = await navigator.clipboard.read();
    const { width, height } = await createImageBitmap(await item!.getType('image/png'));
    return { width, height };
  });
  expect(size).toEqual({ width: 2 * svg.width, height: 2 * svg.height });

  await lab.at('why-replay').click();
  await expect(lab.at('why-replayed').getByTestId('run-timeline')).toBeVisible();
  const fixed = await sharedMarkdown(lab.at('why-replayed'));
  await parseDiagrams(fixed);
  expect(fixed).toMatch(/^## Holds: An order ships only once\n/);
});

test('Copy image ends with a copied image, and prints its time', { tag: '@alone' }, async ({ lab, page, shop }) => {
  await page.context().grantPermissions(['clipboard-write']);
  const why = await whyOfDoubleShipment(lab, shop);
  await why.getByTestId('share').click();
  const ms = await why.getByTestId('share-status').evaluate((status) => {
    const start = performance.now();
    const said = new Promise<number>((resolve) => new MutationObserver(() => resolve(performance.now() - start)).observe(status, { childList: true }));
    status.parentElement!.querySelector<HTMLElement>('[data-testid="share-image"]')!.click();
    return said;
  });
  await expect(why.getByTestId('share-status')).toHaveText('Image copied.');
  console.log(`Copy image: ${Math.round(ms)} ms`);
});

test('the menu works by keyboard, and Escape leaves the dialog open', async ({ lab, page, shop }) => {
  await page.context().grantPermissions(['clipboard-write']);
  const why = await whyOfDoubleShipment(lab, shop);
  const share = why.getByRole('button', { name: 'Share' });
  await share.press('Enter');
  await expect(share).toHaveAttribute('aria-expanded', 'true');
  await expect(why.getByRole('menuitem')).toHaveText(['Copy image', 'Download SVG', 'Copy as Markdown']);
  await expect(lab.at('share-image')).toBeFocused();
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await expect(share).toBeFocused();
  await expect(share).toHaveAttribute('aria-expanded', 'false');
  await expect(why).toBeVisible();

  for (const key of ['Space', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
  await expect(why.getByRole('status').filter({ hasText: 'Markdown copied.' })).toBeInViewport({ ratio: 1 });
  await expect(share).toBeFocused();

  await share.click();
  await share.click();
  await expect(lab.at('share-image')).toBeHidden();
});

const NO_CLIPBOARD = {
  'has no clipboard': () => Reflect.deleteProperty(Navigator.prototype, 'clipboard'),
  refuses: () => Object.assign(Clipboard.prototype, { write: () => Promise.reject(new Error('denied')), writeText: () => Promise.reject(new Error('denied')) }),
};

for (const [how, prepare] of Object.entries(NO_CLIPBOARD)) {
  test(`a browser that ${how} downloads the file`, async ({ lab, page, shop }) => {
    await shop.openScene('lost-update', { play: true });
    await page.evaluate(`void (${prepare.toString()})()`);
    await expect(lab.at('stage-verdict')).not.toBeEmpty();
    const image = await sharedFile(page, 'image');
    expect(image.content.toString('hex', 0, 4)).toBe(PNG_SIGNATURE);
    await expect(lab.at('share-status')).toContainText('Downloaded broken-every-sale-lowers-the-stock.png');
    await parseDiagrams((await sharedFile(page, 'markdown')).content.toString());
    expect((await sharedFile(page, 'link')).content.toString()).toMatch(/^http:.*\/dashboard\?scene=lost-update\n$/);
  });
}

for (const name of SCENES) {
  test(`each side of ${name} is shared with its cause, and with a fix if it is broken`, async ({ lab, page }, info) => {
    await open(lab, `scene=${name}`);
    const sides = lab.at('scene-switch').getByRole('button');
    for (let side = 0; side < (await sides.count()); side += 1) {
      await sides.nth(side).click();
      await page.getByRole('button', { name: 'Skip to the result' }).click();
      await expect(lab.at('dashboard')).toHaveAttribute('data-play', 'ended');
      const markdown = await sharedMarkdown(page);
      await parseDiagrams(markdown);
      await info.attach(`${name}-${side}.md`, { body: markdown });
      const svg = await readSvg(page, await sharedSvg(page), info.outputPath(`${name}-${side}.png`));
      expect.soft(svg.flaws, `side ${side}`).toEqual([]);
      await expect(lab.at('stage')).toHaveAttribute('data-playing', 'false');
      const isBroken = (await page.locator('.shop-head').getAttribute('data-tone')) === 'bad';
      const parts = [markdown.includes('**Cause:**'), markdown.includes('**Fix:**'), markdown.includes('    rect ')];
      expect.soft(parts, `side ${side}`).toEqual([isBroken, isBroken, isBroken]);
    }
  });
}

test('a race and a delivery by hand are shared as the user has stepped them', async ({ lab, page }, info) => {
  await open(lab, 'scene=lost-update&race=1');
  for (const [step, buyer] of [2, 1, 2, 1].entries()) {
    await expect(lab.at(`race-step-${buyer}`)).toBeEnabled();
    await lab.at(`race-step-${buyer}`).click();
    await expect(lab.at('race')).toHaveAttribute('data-steps', String(step + 1));
  }
  await expect(lab.at('race-verdict')).toContainText('An update was lost');
  const race = await sharedMarkdown(page);
  await parseDiagrams(race);
  expect(race).toMatch(/^## Broken: Every sale[^]*A1 as buyer 2[^]*rect .*\n *Note over A2: \[4\] writes 9/);
  expect((await readSvg(page, await sharedSvg(page), info.outputPath('race.png'))).flaws).toEqual([]);

  await open(lab, 'scene=late-event&deliver=1');
  for (const [step, version] of [1, 3, 2].entries()) {
    await expect(lab.at(`deliver-${version}`)).toBeEnabled();
    await lab.at(`deliver-${version}`).click();
    await expect(lab.at('deliver')).toHaveAttribute('data-steps', String(step + 1));
  }
  await expect(lab.at('deliver-verdict')).toHaveAttribute('data-broken', 'true');
  const delivery = await sharedMarkdown(page);
  await parseDiagrams(delivery);
  expect(delivery).toMatch(/^## Broken: The view shows[^]*\*\*Fix:\*\* Version check\./);
  expect((await readSvg(page, await sharedSvg(page), info.outputPath('delivery.png'))).flaws).toEqual([]);
});

test('hostile text stays text in the SVG, the Markdown and the Mermaid', async ({ lab, page }, info) => {
  const sentence = `${HOSTILE.join(' ')} <script>alert(1)</script> [a](b) ![c](d) \\`;
  for (const start of [0, 3, 6]) {
    const [first, second, third] = HOSTILE.slice(start, start + 3) as [string, string, string];
    await openIdea(lab, ({ idea, picture }) => {
      idea.verdict = `1. ${sentence}\n\n# \u{7}`;
      picture.lanes[0] = first;
      picture.lanes[1] = `${second}\r\n${third}`;
      for (const [index, text] of [first, second, third].entries()) picture.steps[index]!.action = { Other: text };
      Object.assign(picture.levels[0]!, { name: second, column: third, anomaly: first });
    });
    const markdown = await sharedMarkdown(page);
    await parseDiagrams(markdown);
    const html = new MarkdownIt({ html: true }).render(markdown);
    expect(await shownText(page, html)).toContain(`1. ${sentence} # \u{fffd}`);
    const diagram = await shownText(page, (await mermaid.render('hostile', diagramsOf(markdown)[0]!)).svg);
    for (const text of [`${second} ${third}`, `[1] ${first}`, `[2] ${second}`, `[3] ${third}`]) expect(diagram).toContain(text);
    const svg = await readSvg(page, await sharedSvg(page), info.outputPath(`hostile-${start}.png`));
    expect(svg.flaws).toEqual([]);
    expect(svg.texts.join(' ')).toContain(`1. ${sentence} # \u{fffd}`);
    expect(svg.texts).toContain(first);
  }
});

test('long names and sentences neither overlap nor leave the image', async ({ lab, page }, info) => {
  await openIdea(lab, ({ idea, picture }) => {
    idea.verdict = 'Every customer who has paid gets exactly one receipt, '.repeat(5);
    idea.reason = `${'W'.repeat(150)} \`${'select_from_'.repeat(20)}\` ${'Überweisung ошибка '.repeat(20)}`;
    picture.lanes = picture.lanes.map((lane) => `payment-reconciliation-worker-of-the-european-region-${lane}`);
    picture.steps[0]!.action = { Other: 'W'.repeat(26) };
    for (const level of picture.levels) Object.assign(level, { name: 'customer_notification_outbox_entries', anomaly: 'a very long name of an anomaly' });
  });
  expect((await readSvg(page, await sharedSvg(page), info.outputPath('long.png'))).flaws).toEqual([]);
});
