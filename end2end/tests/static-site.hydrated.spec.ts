// The exported site, from a plain file server under a sub-path, after Interleave has ended.
import { homedir, tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { AxeBuilder } from '@axe-core/playwright';
import { expect, test, type Locator, type Page } from '@playwright/test';

import { INCIDENTS } from './inventory.js';
import { BASE, StaticSite } from './static-site.js';
import { Watch } from './watch.js';

const TEST_MS_MAX = 900_000;
const SCENES_ON_PATH = 2;
const POSTGRES = process.env.INTERLEAVE_TEST_POSTGRES ?? '';
/** The origin in the pages' tags. Nothing is requested from it. */
const PUBLISHED = 'https://lab.example';

// One worker runs these tests, so that they share one export.
test.describe.configure({ mode: 'default', timeout: TEST_MS_MAX });

let site: StaticSite;
let watch: Watch;
let failed: string[];

test.beforeAll(async () => {
  test.setTimeout(TEST_MS_MAX);
  site = await StaticSite.export(['--engine', `postgres=${POSTGRES}`, '--origin', PUBLISHED]);
});

test.afterAll(() => site?.stop());

test.beforeEach(({ page }) => {
  watch = new Watch(page, new URL(site.origin).host);
  failed = [];
  page.on('requestfailed', (request) => {
    // A test may leave its page while a font or a picture is loading. A missing one gets a 404, which counts below.
    const isCancelled = ['font', 'image'].includes(request.resourceType()) && request.failure()?.errorText === 'net::ERR_ABORTED';
    if (!isCancelled) failed.push(`${request.url()}: ${request.failure()?.errorText}`);
  });
  page.on('response', (response) => response.ok() || failed.push(response.url()));
});

test.afterEach(() => {
  expect(failed).toEqual([]);
  watch.check();
});

async function arrives(page: Page, path: string): Promise<void> {
  await expect(page).toHaveURL(site.origin + path);
  await page.locator('body[data-hydrated]').waitFor();
}

async function open(page: Page, path: string): Promise<void> {
  await page.goto(site.origin + path);
  await arrives(page, path);
}

/** Returns the addresses in a page's HTML whose file or anchor the site lacks. */
function deadLinks(path: string, html: string): string[] {
  const addresses = [...html.matchAll(/<\w[^<>]*\s(?:href|src|action)="([^"]*)"/g)].map((match) => match[1]!);
  expect(addresses.length).toBeGreaterThan(0);
  return addresses.filter((address) => {
    const { origin, pathname, hash } = new URL(address, site.origin + path);
    const target = site.files.get(pathname);
    return origin !== site.origin || !target || (hash !== '' && !target.includes(`id="${hash.slice(1)}"`));
  });
}

test('a lesson plays, and progress stays in the browser', async ({ page }) => {
  await open(page, `${BASE}/`);
  await expect(page.getByTestId('static-notice')).toContainText(/SQLite.*PostgreSQL/);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.getByTestId('open-learn').click();
  await arrives(page, `${BASE}/lessons/`);
  await page.getByTestId('path-next').click();
  await arrives(page, `${BASE}/lessons/lost-update/`);

  const stage = page.getByTestId('stage');
  await page.getByTestId('scene-switch-1').click();
  await expect(stage).toHaveAttribute('data-playing', 'true');
  while ((await stage.getAttribute('data-playing')) === 'true') await page.getByTestId('stage-next').press('Enter');
  await expect(page.getByTestId('lesson-scene').locator('.shop-head')).toHaveAttribute('data-tone', 'good');
  for (const number of [1, 2, 3]) {
    const question = page.getByTestId(`scene-${number}`);
    await question.getByTestId('answer-1').click();
    await expect(question.locator('.answers [data-mark="right"]')).toBeVisible();
  }
  await page.getByTestId('path-next').click();
  await arrives(page, `${BASE}/lessons/wait-your-turn/`);
  await open(page, `${BASE}/lessons/`);
  await expect(page.getByTestId('path-done')).toHaveText(new RegExp(`^1 of ${site.lessons.length + SCENES_ON_PATH + INCIDENTS.length}`));
});

test('the home page shows the animation of the flow, or one frame with reduced motion', async ({ page }) => {
  await open(page, `${BASE}/`);
  const picture = page.getByTestId('home-animation').getByRole('img');
  const loaded = (): Promise<string> => picture.evaluate((image: HTMLImageElement) => (image.naturalWidth > 0 ? image.currentSrc : ''));
  await picture.scrollIntoViewIfNeeded();
  await expect.poll(loaded).toBe(`${site.origin}${BASE}/flow.gif`);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await expect.poll(loaded).toBe(`${site.origin}${BASE}/preview.png`);
  await page.getByTestId('home-animation').locator('summary').click();
  await expect(picture).toBeHidden();
});

test('the essentials lead through four scenes and the incidents', async ({ page }) => {
  await open(page, `${BASE}/lessons/`);
  await page.getByTestId('path-essentials').click();
  const steps = ['lost-update', 'late-event', 'second-delivery', 'dual-write', ...INCIDENTS.map(({ name }) => name)];
  await expect(page.getByTestId('path-done')).toHaveText(`0 of ${steps.length} done`);
  await page.getByTestId('path-next').click();
  for (const name of steps) {
    await expect(page).toHaveURL(new RegExp(`/${name}/.*path=essentials`));
    await page.locator('body[data-hydrated]').waitFor();
    await page.getByTestId('path-skip').click();
  }
  await arrives(page, `${BASE}/summary/?path=essentials`);
  await page.getByRole('link', { name: 'Your progress' }).click();
  await expect(page.getByTestId('path-done')).toHaveText(`0 of ${steps.length} done`);
});

/** Presses a button that plays a side, and skips the film. */
async function playToEnd(page: Page, button: Locator): Promise<void> {
  await button.click();
  await page.getByRole('button', { name: 'Skip to the result' }).click();
  await expect(page.getByTestId('stage-verdict')).not.toBeEmpty();
}

test('the Dashboard tab plays every side of every scene, with its code', async ({ page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await open(page, `${BASE}/glossary/`);
  await page.getByTestId('to-dashboard').click();
  await arrives(page, `${BASE}/dashboard/lost-update/`);
  await expect(page.locator('.scene-tools')).toContainText(/Recorded.*PostgreSQL/);
  const links = page.getByTestId('scene-list').getByRole('listitem').getByRole('link');
  await expect(links).toHaveCount(site.scenes.length);
  for (const link of await links.all()) {
    const path = (await link.getAttribute('href'))!;
    await link.click();
    await arrives(page, path);
    await expect(page.getByTestId('stage-verdict')).toBeEmpty();
    const verdicts = new Set<string>();
    for (const side of await page.getByTestId('scene-switch').getByRole('button').all()) {
      await playToEnd(page, side);
      await expect(page.locator('.scene-lines .decides').first()).toBeVisible();
      await expect(page.locator('.scene-reason')).toBeVisible();
      verdicts.add(await page.getByTestId('stage-verdict').innerText());
    }
    expect(verdicts.size, `the different verdicts of ${path}`).toBeGreaterThan(1);
    expect(deadLinks(path, await page.content()), path).toEqual([]);
  }
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
  await page.getByTestId('result-next').click();
  await arrives(page, `${BASE}/install/?/services`);
});

test("a server's address of a scene keeps its side and the projector's view", async ({ page }) => {
  await page.goto(`${site.origin}${BASE}/dashboard/?scene=second-delivery&side=1&present=1&system=teacher&race=1`);
  await arrives(page, `${BASE}/dashboard/second-delivery/?side=1&present=1`);
  await expect(page.getByTestId('scene-list')).toBeHidden();
  await expect(async () => {
    await page.keyboard.press('PageDown');
    await expect(page.getByTestId('stage-verdict')).toContainText('shipped once', { timeout: 1_000 });
  }).toPass();
  await page.keyboard.press('PageDown');
  await arrives(page, `${BASE}/dashboard/dual-write/?present=1`);
  await open(page, `${BASE}/dashboard/?scene=fenceing`);
  await expect(page.getByRole('link', { name: 'fencing' })).toHaveAttribute('href', `${BASE}/dashboard/fencing/`);
});

test('a symptom leads to its scene, whose damaged recording can be tried again', async ({ page }) => {
  await open(page, `${BASE}/symptoms/`);
  await page.locator(`main a[href="${BASE}/dashboard/lost-update/"]`).first().click();
  await arrives(page, `${BASE}/dashboard/lost-update/`);
  await page.route('**/side-0.json', (route) => route.fulfill({ body: '{' }), { times: 1 });
  await page.getByTestId('result-next').click();
  await expect(page.getByTestId('scene-failure')).toBeVisible();
  await playToEnd(page, page.getByRole('button', { name: 'Try again' }));
  await expect(page.getByTestId('stage-verdict')).toContainText('1 lost update');
});

test('the ideas of a scene play from files, and have addresses', async ({ page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await open(page, `${BASE}/dashboard/lost-update/`);
  await page.getByTestId('scene-tab-3').click();
  await page.getByTestId('what-if').first().click();
  await expect(page.getByTestId('what-if').first()).toContainText('still broken');
  await page.reload();
  await expect(page.getByTestId('what-if-picture')).toContainText('recorded on PostgreSQL');
  const { questions } = JSON.parse((await page.locator('#idea-menu').textContent())!);
  expect(Object.keys(questions).filter((id) => !site.files.has(`${BASE}/idea-runs/${id}.json`))).toEqual([]);
});

test('each recipe leads to a scene, except that for a cache, which the shop lacks', () => {
  const recipes = site.pages.filter((path) => /\/recipes\/(?!cache-invalidation)./.test(path));
  expect(recipes.length).toBeGreaterThan(0);
  for (const path of recipes) expect(site.scenes.some((scene) => site.files.get(path)!.includes(`href="${scene}"`)), path).toBe(true);
});

test('the path leads through its scenes to the summary', async ({ page }) => {
  await open(page, `${BASE}/lessons/`);
  const visited: string[] = [];
  while (!page.url().endsWith('/summary/') && visited.length < site.pages.length) {
    const next = (await page.getByTestId(/^path-(next|skip)$/).last().getAttribute('href'))!;
    visited.push(next);
    await open(page, next);
  }
  expect(visited).toContain(`${BASE}/dashboard/replay/?path=1`);
  expect(visited.at(-1)).toBe(`${BASE}/summary/`);
});

test('each page has its own description and Open Graph tags', () => {
  const tag = (path: string, key: string): string | undefined => new RegExp(`="${key}" content="([^"]+)"`).exec(String(site.files.get(path)))?.[1];
  expect(new Set(site.pages.map((path) => tag(path, 'description'))).size).toBe(site.pages.length);
  for (const path of site.pages.filter((it) => it.endsWith('/'))) {
    expect(String(site.files.get(path))).toContain(`<title>${tag(path, 'og:title')}</title>`);
    expect(tag(path, 'og:description')).toBe(tag(path, 'description'));
    expect(tag(path, 'og:url')).toBe(PUBLISHED + path);
    expect(site.files.has(tag(path, 'og:image')!.replace(PUBLISHED, ''))).toBe(true);
  }
});

test('an export without a repository warns', () => {
  expect(site.warnings).toContain('--repository');
});

test('no link in the files is dead', () => {
  for (const path of site.pages) expect(deadLinks(path, String(site.files.get(path))), path).toEqual([]);
});

test('every lesson has its pictures, and no link that the browser renders is dead', async ({ page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  expect(site.lessons.length).toBeGreaterThanOrEqual(17);
  for (const path of [...site.lessons, `${BASE}/lessons/`, `${BASE}/`]) {
    await open(page, path);
    await expect(page.locator('.scene-note, .opening-note')).toHaveCount(0);
    expect(deadLinks(path, await page.content()), path).toEqual([]);
  }
});

test('the comparison is read from a file, and cannot be measured again', async ({ page }) => {
  await open(page, `${BASE}/lessons/versions/`);
  await expect(page.getByTestId('compare-again')).toBeEnabled();
  await expect(page.getByTestId('compare-again')).toBeHidden();
  await expect(page.getByTestId('comparison')).toContainText(/\d+ retries/);
});

test('a link that needs a server leads to how to start one', async ({ page }) => {
  await open(page, `${BASE}/symptoms/`);
  await page.locator('#blocked-outbox').getByTestId('symptom-example').first().click();
  await arrives(page, `${BASE}/install/?/sql?example=blocked-outbox`);
  await expect(page.getByTestId('install').getByText('/sql?example=blocked-outbox')).toBeVisible();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('no file holds the password, the address of the database or a local path', () => {
  const { password, host } = new URL(POSTGRES);
  const secrets = [password, host, `${homedir()}/`, `${tmpdir()}/`, dirname(process.env.INTERLEAVE_BIN!)].filter(Boolean);
  for (const [path, content] of site.files) expect(secrets.filter((secret) => content.includes(secret)), path).toEqual([]);
});

test('an incident keeps its case, and grades its fixes from the recordings', async ({ page }) => {
  await open(page, `${BASE}/incidents/still-paid/?case=2`);
  await page.getByTestId('incident-another').click();
  await arrives(page, `${BASE}/incidents/still-paid/?case=3`);
  for (const fix of ['outbox', 'redrive']) {
    await page.locator(`[data-fix="${fix}"]`).click();
    await expect(page.getByTestId('incident-verdict')).toHaveAttribute('data-solved', String(fix === 'redrive'));
  }
  await expect(page.getByTestId('incident-scene')).toHaveAttribute('href', `${BASE}/dashboard/dead-letter/`);
});

test('a shared lesson and a shared recipe lead back to the scene that opened them', async ({ page }) => {
  await open(page, `${BASE}/dashboard/relay-crash/`);
  for (const [name, path] of [['Recipe', 'recipes/inbox/?subject=relay-crash'], ['Lesson', 'lessons/relay/?subject=relay-crash'], ['Scene', 'dashboard/relay-crash/']] as const) {
    await expect(page.getByTestId('subject-links').getByRole('link')).toHaveCount(2);
    await page.getByTestId('subject-links').getByRole('link', { name }).click();
    await arrives(page, `${BASE}/${path}`);
  }
});
