// The strip that joins a subject's scene, lesson, exercise, recipe and lab.
import type { Page } from '@playwright/test';
import { expect, test } from './lab.js';
import { isLive, open, stopShop } from './shop.js';

type Strip = { subject: string; present: string; links: Record<string, string> };

/** Reads a page as the server renders it. Setting up a lab must not give an error. */
async function stripOf(page: Page, address: string): Promise<Strip> {
  const response = await page.request.get(address);
  await expect(response).toBeOK();
  const html = await response.text();
  expect(html.match(/data-testid="subject-links"/g), address).toHaveLength(1);
  return page.evaluate((text) => {
    const parsed = new DOMParser().parseFromString(text, 'text/html');
    const fault = parsed.querySelector('.controls .fault')?.textContent;
    if (fault) throw new Error(fault);
    const strip = parsed.querySelector<HTMLElement>('[data-testid=subject-links]')!;
    const links = [...strip.querySelectorAll('a')].map((link) => [link.textContent, link.getAttribute('href')]);
    return { subject: strip.dataset.subject!, present: strip.querySelector('[aria-current]')!.textContent, links: Object.fromEntries(links) };
  }, html);
}

async function follow(page: Page, name: string): Promise<void> {
  const strip = page.getByTestId('subject-links');
  await expect(strip).toBeInViewport({ ratio: 1 });
  await strip.getByRole('link', { name }).click();
  await expect(strip.locator('[aria-current]')).toHaveText(name);
  await page.locator('body[data-hydrated]').waitFor();
  if (name === 'Scene') await isLive(page);
}

test.use({ viewport: { width: 1366, height: 650 } });
test.afterEach(({ page }) => stopShop(page));

const PATHS: Record<string, (address: string) => string> = {
  'the full path': (address) => address,
  'the essentials': (address) => `${address}${address.includes('?') ? '&' : '?'}path=essentials`,
};

for (const [path, onPath] of Object.entries(PATHS)) {
  test(`every listed page has a strip, and every link of every strip has its way back on ${path}`, async ({ lab, page }) => {
    const addresses = new Set<string>();
    const lists = [['/lessons', '[data-testid=scene-list] a'], ['/lessons', 'h3 a[href^="/lessons/"]'], ['/exercises', 'h2 a'], ['/recipes', 'h2 a']] as const;
    for (const [list, selector] of lists) {
      await lab.open(list);
      await expect(page.locator(selector).first()).toBeVisible();
      for (const link of await page.locator(selector).all()) addresses.add(onPath((await link.getAttribute('href'))!));
    }
    const strips = new Map<string, Strip>();
    for (const address of addresses) {
      const strip = await stripOf(page, address);
      strips.set(address, strip);
      for (const target of Object.values(strip.links)) addresses.add(target);
    }
    for (const [address, { subject, present, links }] of strips) {
      expect(links, address).not.toEqual({});
      expect(address.includes('path=essentials'), address).toBe(path === 'the essentials');
      for (const [kind, target] of Object.entries(links)) {
        expect(strips.get(target), `${address} to ${target}`).toMatchObject({ subject, present: kind, links: { [present]: address } });
      }
    }
  });
}

test('one press leads from a scene to its exercise or its recipe, and one leads back', async ({ lab, page }) => {
  for (const scene of ['lost-update', 'late-event', 'retried-request', 'dual-write', 'relay-crash']) {
    await open(lab, `scene=${scene}`);
    for (const kind of ['Exercise', 'Recipe']) {
      await follow(page, kind);
      await follow(page, 'Scene');
      await expect(lab.at('dashboard')).toHaveAttribute('data-scene', scene);
    }
  }
});

test('a lab and a shared scene keep their subject through a reload', async ({ lab, page }) => {
  await lab.open('/lessons/versions');
  await follow(page, 'Lab');
  await lab.run();
  await page.reload();
  await lab.isAwake();
  await lab.at('subject-links').scrollIntoViewIfNeeded();
  await follow(page, 'Scene');
  await page.reload();
  await isLive(page);
  await expect(lab.at('subject-links')).toHaveAttribute('data-subject', 'optimistic-locking');
  await lab.at('scene-list').getByRole('link', { name: 'A dead letter' }).click();
  await expect(lab.at('subject-links')).toHaveAttribute('data-subject', 'dead-letters');
  await expect(page).toHaveURL(/scene=dead-letter$/);
  await page.keyboard.press('p');
  await expect(lab.at('subject-links')).toBeHidden();
});

test("a scene's script opens on its transaction, names what it counts, and leads back", async ({ lab, page }) => {
  await open(lab, 'scene=lost-update');
  await lab.at('scene-edit').click();
  await expect(lab.at('sql-verdict')).toContainText('units_left + units_sold is 2');
  await expect(page.locator('.sql-line', { hasText: 'commit;' })).toBeInViewport();
  await expect(page.locator('.sql-line', { hasText: '@setup' })).not.toBeInViewport();
  await expect(lab.at('sql-lanes').locator('th')).toHaveText(['Step', 'buyer-1', 'buyer-2']);
  await follow(page, 'Scene');
  await expect(page).toHaveURL(/scene=lost-update$/);
});

test('a subject that is unknown, or not of this page, is ignored', async ({ lab, page }) => {
  for (const subject of ['<b>nothing', 'fencing', '']) {
    expect((await stripOf(page, `/recipes/inbox?subject=${subject}`)).subject).toBe('second-delivery');
  }
  await lab.open('/labs/outbox?subject=nothing');
  await expect(lab.at('break-it')).toBeVisible();
  await expect(lab.at('subject-links')).toHaveCount(0);
});

test('Edit and run and a lesson keep the essentials through a reload, and lead back to them', async ({ lab, page }) => {
  await open(lab, 'scene=lost-update&path=essentials');
  await lab.at('scene-edit').click();
  await expect(lab.at('sql-verdict')).toContainText('units_left + units_sold is 2');
  await page.reload();
  await lab.isAwake();
  await follow(page, 'Lesson');
  await expect(lab.at('path-back')).toHaveAttribute('href', '/lessons?path=essentials');
  await follow(page, 'Scene');
  await expect(page).toHaveURL(/scene=lost-update&path=essentials$/);
});

test('a scene keeps its database, its side and its edited script for a return through the strip', async ({ lab, page }) => {
  const script = lab.at('sql-script');
  await open(lab, 'scene=lost-update&side=1&store=postgres');
  await lab.at('scene-edit').click();
  await expect(script).toHaveValue(/@session/);
  const original = await script.inputValue();
  await script.fill(`${original}-- first`);
  await expect(page).toHaveURL(/#script=/);
  await page.reload();
  await expect(script).toHaveValue(`${original}-- first`);
  await script.fill(`${original}-- second`);
  await lab.at('subject-links').scrollIntoViewIfNeeded();
  for (const kind of ['Recipe', 'Scene']) await follow(page, kind);
  await expect(page).toHaveURL(/scene=lost-update&side=1&store=postgres$/);
  await lab.at('scene-edit').click();
  await expect(script).toHaveValue(`${original}-- second`);
  await expect(lab.at('sql-notice')).toContainText('edited');

  await lab.open('/');
  await lab.at('home-scene-lost-update').click();
  await isLive(page);
  await expect(page, 'any other link opens the bug').toHaveURL(/scene=lost-update$/);
});
