// A lesson's opening scene, and the one path through lessons, challenges and exercises.
import { AxeBuilder } from '@axe-core/playwright';
import { INCIDENTS } from './inventory.js';
import { expect, test, type Lab } from './lab.js';
import { Server } from './server.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/** A busy machine slows a recording or a measurement. */
const SLOW = { timeout: 100_000 };

/** Steps through the scene's sentences with the keyboard. */
async function stepToEnd(lab: Lab): Promise<void> {
  await expect(lab.at('stage')).toHaveAttribute('data-playing', 'true');
  while ((await lab.at('stage').getAttribute('data-playing')) === 'true') await lab.at('stage-next').press('Enter');
}

test('the first lesson opens on two buyers, and plays both sides without a request', async ({ lab, page }) => {
  await lab.open('/lessons/lost-update');
  const head = lab.at('lesson-scene').locator('.shop-head');
  await expect(head).toHaveAttribute('data-tone', 'plain', SLOW);
  await expect(lab.at('stage-verdict')).toBeEmpty();
  const calls: string[] = [];
  page.on('request', (request) => calls.push(request.url()));
  await lab.at('scene-trigger').click();
  await stepToEnd(lab);
  await expect(head).toHaveAttribute('data-tone', 'bad');
  await lab.at('scene-switch-1').press('Enter');
  await stepToEnd(lab);
  await expect(head).toHaveAttribute('data-tone', 'good');
  await expect(lab.at('stage-verdict')).toContainText('2 sold');
  await lab.at('scene-trigger').click();
  await expect(lab.at('stage-verdict')).toBeEmpty();
  expect(calls.filter((url) => /systems|lesson-scenes/.test(url))).toEqual([]);
});

test('Next leads through lesson, challenge and exercise, and home resumes there', async ({ lab, page }) => {
  await lab.open('/');
  await expect(lab.at('path-next')).toHaveCount(0);
  await lab.open('/lessons/lost-update');
  await lab.at('path-next').click();
  for (const buyer of [1, 2, 1, 2]) {
    await expect(lab.at('game')).toHaveAttribute('data-phase', 'choose', SLOW);
    await lab.at(`step-buyer-${buyer}`).click();
  }
  await expect(lab.at('path-next')).toHaveAttribute('href', '/exercises/lost-update');
  await lab.open('/');
  await lab.at('path-next').click();
  await expect(page).toHaveURL(/exercises\/lost-update/);
  await expect(lab.at('exercise')).toHaveAttribute('data-phase', 'ready', SLOW);
  await lab.at('exercise-tab-fix').click();
  await lab.at('exercise-sql').fill('update account set balance = balance + :amount where id = :account;');
  await lab.at('exercise-check').click();
  await expect(lab.at('path-next')).toHaveAttribute('href', '/lessons/wait-your-turn', SLOW);
});

/** Goes from Start to the summary by Next, or by Skip where a task is unsolved. Returns the addresses in between. */
async function walk(lab: Lab, origin: string): Promise<string[]> {
  await lab.open(`${origin}/lessons`);
  const count = await lab.at('path-done').innerText();
  const visited: string[] = [];
  for (;;) {
    const link = lab.at((await lab.at('path-next').isVisible()) ? 'path-next' : 'path-skip');
    const address = (await link.getAttribute('href'))!;
    expect(visited).not.toContain(address);
    await link.click();
    await lab.page.waitForURL((url) => url.pathname + url.search.replace(/\?case=\d$/, '') === address);
    await lab.isAwake();
    if (address === '/summary') break;
    visited.push(address);
  }
  expect(count).toBe(`0 of ${visited.length} done`);
  const ending = ['/challenges/the-whole-way', ...INCIDENTS.map(({ name }) => `/incidents/${name}`)];
  expect(visited.slice(-ending.length)).toEqual(ending);
  await expect(lab.at('summary-test')).toHaveAttribute('href', '/services');
  return visited;
}

test('Next and Skip walk from Start through the capstone to the summary', async ({ lab }) => {
  test.setTimeout(600_000);
  const lessons = (await lab.api.catalog()).lessons.map(({ name }) => `/lessons/${name}`);
  const scenes = ['read-your-write', 'replay'].map((name) => `/dashboard?scene=${name}&path=1`);
  expect(await walk(lab, '')).toEqual(expect.arrayContaining([...lessons, ...scenes, '/exercises/inbox', '/exercises/deadlock']));
});

test('without PostgreSQL the path leaves out its exercises, and reaches the summary', async ({ lab }) => {
  test.setTimeout(600_000);
  const own = await Server.start(['--no-temporary-postgres']);
  lab.watch.allow(new RegExp(`foreign request: \\w+://${own.host}`));
  try {
    expect(await walk(lab, own.url)).not.toContain('/exercises/deadlock');
  } finally {
    await own.stop();
  }
});

test('the primary button leads through both scenes and back to the path, and they count', async ({ lab, page }) => {
  test.slow();
  await lab.open('/lessons');
  await lab.at('scene-read-your-write').click();
  const scenes = [
    { idea: 'eventual consistency', onward: /^Next scene/ },
    { idea: 'replay', onward: /^Next challenge/ },
  ];
  for (const { idea, onward } of scenes) {
    await expect(lab.at('path-guide')).toContainText(idea);
    // The label is read and pressed in one task, because a verdict can change it at any moment.
    await page.waitForFunction((label: RegExp) => {
      const button = document.querySelector<HTMLElement>('[data-testid=result-next]')!;
      return label.test(button.innerText) || button.click();
    }, onward, { polling: 200, ...SLOW });
    await lab.at('result-next').click();
  }
  await expect(page).toHaveURL(/challenges\/asked-again/);
  await lab.open('/lessons');
  await expect(lab.at('path-done')).toHaveText(/^2 of/);
});

test('the summary prints on one sheet, has no dead link, and passes axe', async ({ lab, page }) => {
  test.slow();
  await lab.open('/summary');
  for (const format of ['A4', 'Letter']) {
    const pdf = await page.pdf({ format, margin: { top: '1cm', right: '1cm', bottom: '1cm', left: '1cm' } });
    expect(pdf.toString('latin1').match(/\/Type \/Page\b/g), format).toHaveLength(1);
  }
  const links = await lab.at('path-summary').locator('a').evaluateAll((all: HTMLAnchorElement[]) => all.map((link) => link.href));
  expect(new Set(links.filter((link) => link.includes('/recipes/'))).size).toBe(9);
  await expect(page.locator('td:last-child:not(:has(a))')).toHaveCount(0);
  for (const link of new Set(links)) await expect(await page.request.get(link)).toBeOK();
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('an answer survives a reload, beside damaged progress', async ({ lab, page }) => {
  await lab.open('/summary');
  await page.evaluate(() => {
    for (const key of ['lessons', 'solved', 'path-visited']) localStorage.setItem(key, '{"a":[,,lost-update/1=99,lost-update/2=-1,=,gone/7=0');
  });
  await lab.open('/lessons/lost-update');
  const given = page.locator('.answers [aria-pressed=true]');
  await expect(given).toHaveCount(0);
  await lab.at('scene-1').getByTestId('answer-1').click();
  await lab.open('/lessons/lost-update?present=1');
  await expect(given, 'a room sees open questions').toHaveCount(0);
  await lab.open('/lessons/lost-update');
  await expect(given).toHaveAttribute('data-mark', 'wrong');
  await expect(lab.at('scene-trigger')).toBeInViewport();
  await page.getByRole('button', { name: 'Answer again' }).click();
  await lab.at('scene-1').getByTestId('answer-2').click();
  await page.reload();
  await expect(given).toHaveAttribute('data-mark', 'right');
});

test('stored answers keep their questions, and the main ones finish a lesson', async ({ lab, page }) => {
  await lab.open('/lessons');
  await page.evaluate(() => localStorage.setItem('lessons', 'undo,once-more/1,once-more/3,once-more/5,kafka/1,kafka/4,kafka/5,leases/2,leases/3,leases/6'));
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^3 of/);
  await expect(page.locator('article', { has: lab.at('lesson-once-more') }).locator('.challenge-mark')).toBeVisible();
});

test('a scene opens in the dashboard, whose result links back', async ({ lab, page }) => {
  await lab.open('/lessons/once-more');
  await lab.at('scene-switch-0').click();
  await lab.at('scene-dashboard').click();
  await expect(lab.at('result-off')).toHaveAttribute('data-outcome', 'broken', SLOW);
  await expect(page).not.toHaveURL(/trigger=/);
  await expect(lab.at('result-lesson')).toHaveAttribute('href', '/lessons/once-more');
});

test('a failed recording gives its reason and a retry', async ({ lab, page }) => {
  lab.watch.allow(/503/);
  await page.addInitScript(() => addEventListener('DOMContentLoaded', () => document.getElementById('lesson-recording')?.remove()));
  await page.route('**/lesson-scenes/*', (route) => route.fulfill({ status: 503, json: { detail: 'The disk is full.' } }), { times: 1 });
  await lab.open('/lessons/undo');
  await expect(lab.at('lesson-scene').getByRole('alert')).toContainText('The disk is full.');
  await lab.at('scene-retry').click();
  await lab.at('scene-switch-1').click(SLOW);
  await stepToEnd(lab);
  await expect(lab.at('stage-verdict')).toContainText('unit is back');
});

test('the lesson on optimistic locking has a measured comparison', async ({ lab }) => {
  test.slow();
  await lab.open('/lessons/versions');
  await expect(lab.at('comparison')).toHaveAttribute('data-finished', 'true', SLOW);
  const { rows }: { rows: { stock: string; products: number; orders_per_s: number }[] } = await (await lab.page.request.get('/lesson-comparison')).json();
  expect(rows).toHaveLength(10);
  for (const row of rows) {
    await expect(lab.at('comparison').locator(`[data-stock=${row.stock}][data-products="${row.products}"] b`)).toHaveText(String(row.orders_per_s));
  }
});

test('every scene is unplayed on the first screen of a laptop and a phone, and passes axe', async ({ lab, page }) => {
  test.setTimeout(600_000);
  for (const { name } of (await lab.api.catalog()).lessons) {
    await lab.open(`/lessons/${name}`);
    for (const viewport of [{ width: 1366, height: 650 }, { width: 390, height: 844 }]) {
      await page.setViewportSize(viewport);
      await expect(lab.at('scene-trigger'), name).toBeInViewport({ ratio: 1, ...SLOW });
      await expect.soft(lab.at('lesson-scene'), name).toBeInViewport({ ratio: 0.75 });
    }
    await expect(lab.at('lesson-scene'), name).toContainText('Press “');
    expect.soft((await new AxeBuilder({ page }).include('.lesson-start').analyze()).violations, name).toEqual([]);
  }
});

test('the scenes on a late or wrong view link to text about their subject', async ({ lab, page }) => {
  for (const [scene, term] of [['read-your-write', 'eventual consistency'], ['replay', 'replay']] as const) {
    await lab.open(`/dashboard?scene=${scene}&tab=code`);
    await lab.at('result-lesson').click();
    await page.waitForURL(/lessons/);
    await lab.isAwake();
    await expect(page.getByRole('link', { name: term, exact: true })).toBeInViewport();
  }
});

test('Reset my progress asks, and then deletes the ticks and the answers', async ({ lab, page }) => {
  const reset = page.getByRole('button', { name: 'Reset my progress' });
  await lab.open('/exercises/lost-update#fix');
  await lab.at('exercise-sql').fill('update account set balance = balance + :amount where id = :account;');
  await lab.at('exercise-check').click();
  await expect(lab.at('exercise')).toHaveAttribute('data-solved', 'true', SLOW);
  await lab.open('/lessons');
  page.once('dialog', (dialog) => dialog.dismiss());
  await reset.click();
  await expect(lab.at('path-done')).toHaveText(/^1 of/);
  page.once('dialog', (dialog) => dialog.accept());
  await reset.click();
  await expect(lab.at('path-done')).toHaveText(/^0 of/);
  await lab.open('/exercises/lost-update#fix');
  await expect(lab.at('exercise-sql')).toHaveValue(/^select balance/);
  await expect(lab.at('exercise')).toHaveAttribute('data-solved', 'false');
});

test('the work that an earlier release stored opens whole, beside a damaged entry', async ({ lab, page }) => {
  await lab.open('/challenges/two-buyers');
  await lab.at('step-buyer-1').click();
  await expect(lab.at('timeline-step')).toHaveCount(1);
  await lab.open('/glossary');
  await page.evaluate(() => {
    const moves = localStorage.getItem('work:/challenges/two-buyers')!;
    localStorage.clear();
    sessionStorage.setItem('challenge/two-buyers', moves);
    sessionStorage.setItem('playground-script', '?length=9#script=select%207%3B');
    localStorage.setItem('path-visited', '/exercises/inbox?path=essentials');
    localStorage.setItem('exercise/inbox', '{"draft":"select 5;","hints":1,"choices":[],"has_broken":true,"is_fixing":true}');
    localStorage.setItem('exercise/outbox', '{"draft":');
    localStorage.setItem('incident/still-paid', '');
    localStorage.setItem(
      'incident/two-parcels',
      '{"shop":[1,"2"],"grades":[["idempotency-keys",false]],"tries":1,"latest":null,"solution":null,"sql":"select 6","query_tries":0,"answer":null,"has_given_up":false}',
    );
  });
  await lab.open('/lessons');
  await expect(lab.at('path-next')).toHaveAttribute('href', '/exercises/inbox?path=essentials');
  await lab.open('/exercises/inbox');
  await expect(lab.at('exercise-sql')).toHaveValue('select 5;');
  await expect(lab.at('exercise-hints').getByRole('listitem')).toHaveCount(1);
  await lab.open('/exercises/outbox');
  await expect(lab.at('exercise-tab-break')).toHaveAttribute('aria-pressed', 'true');
  await lab.open('/incidents/two-parcels');
  await expect(lab.at('incident-sql')).toHaveValue('select 6', SLOW);
  await expect(page).toHaveURL(/case=2&seed=2$/);
  await expect(page.locator('[data-fix=idempotency-keys]')).toHaveAttribute('data-helped', 'false');
  await lab.open('/challenges/two-buyers');
  await expect(lab.at('timeline-step')).toHaveText(['reads 1']);
  await lab.open('/sql');
  await expect(lab.at('sql-script')).toHaveValue('select 7;');
});

test('an earlier entry that finds no room in a full storage moves later', async ({ lab, page }) => {
  await lab.open('/glossary');
  await page.evaluate(() => {
    localStorage.setItem('exercise/inbox', '{"draft":"select 5;","hints":0,"choices":[],"has_broken":true,"is_fixing":true}');
    let filler = '';
    for (let size = 2 ** 23; size >= 1; size /= 2) {
      try {
        localStorage.setItem('filler', filler + 'x'.repeat(size));
        filler += 'x'.repeat(size);
      } catch {
        // A smaller piece may still fit.
      }
    }
  });
  await lab.open('/lessons');
  await page.evaluate(() => localStorage.removeItem('filler'));
  await lab.open('/exercises/inbox');
  await expect(lab.at('exercise-sql')).toHaveValue('select 5;');
});

test('a full storage loses only the draft that finds no room', async ({ lab, page }) => {
  await lab.open('/exercises/inbox#fix');
  await lab.at('exercise-sql').fill('select 5;');
  await page.evaluate(() => {
    for (let size = 2 ** 23; size >= 1; size /= 2) {
      try {
        localStorage.setItem('filler', (localStorage.getItem('filler') ?? '') + 'x'.repeat(size));
      } catch {
        // The next, smaller piece may still fit.
      }
    }
  });
  await lab.open('/exercises/lost-update#fix');
  await lab.at('exercise-sql').fill('update account set balance = balance + :amount where id = :account;');
  await lab.at('exercise-check').click();
  await expect(lab.at('exercise')).toHaveAttribute('data-solved', 'true', SLOW);
  await lab.open('/exercises/inbox');
  await expect(lab.at('exercise-sql')).toHaveValue('select 5;');
});
