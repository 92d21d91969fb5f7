// Takes what a Share menu offers, as a user does.
import { readFile } from 'node:fs/promises';
import { expect, type Locator, type Page } from '@playwright/test';

/** A page, or a part of one, that shows exactly one Share. */
type Scope = Page | Locator;

function button(scope: Scope): Locator {
  return scope.getByTestId('share').filter({ visible: true });
}

/** Presses an item, and returns the element that says what it has done. */
export async function pressShare(scope: Scope, item: 'image' | 'svg' | 'markdown' | 'link'): Promise<Locator> {
  const share = button(scope).locator('..');
  await button(scope).click();
  await share.getByTestId(`share-${item}`).click();
  return share.getByTestId('share-status');
}

/** The name and the content of the file that an item downloads. */
export async function sharedFile(scope: Scope, item: 'image' | 'svg' | 'markdown' | 'link'): Promise<{ name: string; content: Buffer }> {
  const [download] = await Promise.all([button(scope).page().waitForEvent('download'), pressShare(scope, item)]);
  return { name: download.suggestedFilename(), content: await readFile(await download.path()) };
}

export async function sharedSvg(scope: Scope): Promise<string> {
  return (await sharedFile(scope, 'svg')).content.toString();
}

/** What Copy as Markdown puts on the clipboard. */
export async function sharedMarkdown(scope: Scope): Promise<string> {
  const page = button(scope).page();
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await expect(await pressShare(scope, 'markdown')).toHaveText('Markdown copied.');
  return page.evaluate(() => navigator.clipboard.readText());
}

/** What a browser makes of an SVG. A flaw is a text that leaves the image, or that covers another. */
export type DrawnSvg = { width: number; height: number; texts: string[]; fonts: string[]; flaws: string[] };

/** Opens an SVG as a file of its own, in a new tab beside `page`, and saves a screenshot of it. */
export async function readSvg(page: Page, svg: string, screenshot: string): Promise<DrawnSvg> {
  const tab = await page.context().newPage();
  await tab.goto(`data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`);
  const drawn = await tab.evaluate(async () => {
    await document.fonts.ready;
    const { width, height } = document.documentElement.getBoundingClientRect();
    const texts = [...document.querySelectorAll('text')].map((element) => {
      const { left, right, top, bottom, height: lineHeight } = element.getBoundingClientRect();
      // A line's box is higher than its letters.
      return { text: element.textContent, left, right, top: top + 0.2 * lineHeight, bottom: bottom - 0.2 * lineHeight };
    });
    const flaws = [...document.querySelectorAll('parsererror, foreignObject, script')].map(({ outerHTML }) => outerHTML);
    for (const [index, one] of texts.entries()) {
      if (one.left < 0 || one.top < 0 || one.right > width || one.bottom > height) flaws.push(`${one.text} leaves the image`);
      const covered = texts.slice(0, index).filter((other) => one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom);
      flaws.push(...covered.map((other) => `${one.text} covers ${other.text}`));
    }
    const fonts = [...document.fonts].filter(({ status }) => status === 'loaded').map(({ family }) => family.replaceAll('"', ''));
    return { width, height, texts: texts.map(({ text }) => text), fonts, flaws };
  });
  await tab.setViewportSize({ width: drawn.width, height: drawn.height });
  await tab.screenshot({ path: screenshot });
  await tab.close();
  return drawn;
}
