// The desk as a remote control: one key through a talk, presses in place, and a server that is lost.
import { readFileSync, writeFileSync } from 'node:fs';
import { AxeBuilder } from '@axe-core/playwright';
import { type Page, type Route, expect, test as base } from '@playwright/test';
import { Server } from './server.js';

type Stop = { title: string; link: string; ask?: boolean };
type Class = { server: Server; desk: Page; projector: Page; phone: Page };

/** No stop has this many steps. */
const STEPS_MAX = 40;
/** Longer than the server counts a projector as connected after a report. */
const REPORT_EXPIRED_MS = 5_000;
const PROJECTORS = [
  { width: 1920, height: 1080 },
  { width: 1280, height: 720 },
];

const stopsOf = (talk: string): Stop[] => JSON.parse(readFileSync(new URL(`../../server/talks/${talk}.json`, import.meta.url), 'utf8')).stops;

/** Writes a talk with these stops, and returns its file. */
function talkOf(...stops: Stop[]): string {
  const file = base.info().outputPath('talk.json');
  writeFileSync(file, JSON.stringify({ title: 'A talk', stops }));
  return file;
}

const test = base.extend<{ openClass: (talk: string) => Promise<Class> }>({
  openClass: async ({ browser, page: desk }, use): Promise<void> => {
    const phone = await browser.newPage({ viewport: { width: 390, height: 700 } });
    let opened: Class | undefined;
    await use(async (talk) => {
      const server = await Server.start(['--share', '--no-temporary-postgres', '--playlist', talk]);
      opened = { server, desk, projector: desk, phone };
      await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
      await desk.setViewportSize({ width: 1366, height: 650 });
      await desk.goto(server.url + /\/teach\/\S+/.exec(server.printed)![0]);
      await phone.goto(`${server.url}/join?code=${await desk.locator('.code').innerText()}`);
      await phone.getByRole('button', { name: 'Join' }).click();
      await expect(desk.getByTestId('room-projector-status')).toHaveAttribute('data-state', 'none');
      [opened.projector] = await Promise.all([desk.context().waitForEvent('page'), desk.getByTestId('room-projector').click()]);
      await expectReady(desk, 0);
      await desk.evaluate(() => (document.body.dataset.stayed = 'yes'));
      return opened;
    });
    await phone.close();
    await opened?.server.stop();
    expect(opened?.server.panics).toEqual([]);
    await expect(desk.locator('body')).toHaveAttribute('data-stayed');
  },
});

/** Waits until the projector has reported that it can take a step at this stop. */
async function expectReady(desk: Page, stop: number): Promise<void> {
  await expect(desk.locator(`[data-testid=room-step][data-stop="${stop}"]`)).toHaveAttribute('aria-busy', 'false', { timeout: 60_000 });
}

async function jump(desk: Page, stop: number): Promise<void> {
  await desk.getByTestId('room-stop').nth(stop - 1).click();
  await expectReady(desk, stop);
}

async function expectPhoneAt(phone: Page, { ask, link, title }: Stop): Promise<void> {
  if (ask) await expect(phone.locator('.question')).toBeVisible();
  else if (link.includes('sale=1')) await expect(phone.getByTestId('buy')).toBeVisible();
  else if (/^\/(exercises|challenges|incidents)\//.test(link)) await expect(phone).toHaveURL(new RegExp(link));
  else await expect(phone.getByRole('heading', { level: 1 })).toHaveText(title);
}

/** Checks the result with which a stop's steps end. */
async function expectFinished({ desk, phone, projector }: Class, { ask, link }: Stop): Promise<void> {
  if (ask) {
    await expect(projector.locator('.came-out')).toBeVisible();
    await expect(phone.locator('.own-vote[data-right]')).toBeInViewport({ ratio: 1 });
  } else if (link.includes('sale=1')) {
    await expect(phone.getByTestId('sale-holders')).toContainText('Simulated');
    await expect(projector.locator('.is-oversold')).toHaveCount(link.includes('stock=none') ? 1 : 0);
  } else if (link.includes('scene=')) {
    await expect(projector.locator('.shop-head[data-tone=good]')).toContainText('Next stop');
  } else if (link.includes('compare=')) {
    await expect(projector.getByTestId('comparison-measure')).toHaveText('Measure again');
    await expect(desk.locator('.remote-controls button')).toHaveCount(0);
  } else if (link.includes('dedup=')) {
    await expect(projector.getByTestId('protection-dedup')).toBeChecked();
  }
}

/** Checks at each size of a projector that the page has no site header, and nothing to scroll. */
async function expectSlide(projector: Page): Promise<void> {
  await expect(projector.locator('body > header')).toBeHidden();
  for (const size of PROJECTORS) {
    await projector.setViewportSize(size);
    const overflow = (): Promise<number> =>
      projector.locator('html, .plain-body > *, dialog[open], dialog[open] > *').evaluateAll((boxes) => {
        const scrollable = boxes.filter((box) => box.matches('html') || getComputedStyle(box).overflowY !== 'visible');
        return Math.max(...scrollable.flatMap((box) => [box.scrollHeight - box.clientHeight, box.scrollWidth - box.clientWidth]));
      });
    await expect.poll(overflow, `overflow at ${size.width} px`).toBeLessThanOrEqual(1);
  }
}

async function walk(screens: Class, stops: Stop[]): Promise<void> {
  const { desk, phone, projector } = screens;
  const label = desk.getByTestId('room-step');
  // Outside a scene, the sentence also changes without a step.
  const reported = async ({ link }: Stop): Promise<string> =>
    String(await (link.includes('scene=') ? label.or(desk.getByTestId('room-sentence')) : label).allTextContents());
  const expectSameSentence = async (): Promise<void> =>
    expect(await projector.locator('main').textContent()).toContain(await desk.getByTestId('room-sentence').textContent());
  const check = async (stop: Stop, number: number): Promise<void> => {
    await expectReady(desk, number);
    await expect(projector.getByTestId('talk-position')).toHaveText(`Stop ${number} of ${stops.length}`);
    await expectPhoneAt(phone, stop);
    await expect(projector.locator('[data-play=playing]')).toHaveCount(0);
    await expect(expectSameSentence).toPass();
  };
  for (const [index, stop] of stops.entries()) {
    await test.step(stop.title, async () => {
      await desk.keyboard.press('PageDown');
      await check(stop, index + 1);
      await expectSlide(projector);
      if (stop.ask) {
        await phone.locator('.ballot button').first().click();
        await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
      }
      for (let steps = 0; !/next stop|none left/i.test(await label.innerText()); steps++) {
        expect(steps).toBeLessThan(STEPS_MAX);
        const before = await reported(stop);
        await desk.keyboard.press('PageDown');
        await expect.poll(() => reported(stop)).not.toBe(before);
        await check(stop, index + 1);
      }
      await expectFinished(screens, stop);
      await expectSlide(projector);
      expect(await desk.evaluate(() => document.documentElement.scrollHeight)).toBe(650);
    });
  }
  await expect(phone.getByTestId('room-homework')).toBeVisible();
}

test('PageDown on the desk walks the short talk, whose stops are slides', async ({ openClass }) => {
  test.setTimeout(300_000);
  await walk(await openClass('short'), stopsOf('short'));
});

test('PageDown on the desk walks the workshop, whose stops are slides', async ({ openClass }) => {
  test.setTimeout(600_000);
  await walk(await openClass('workshop'), stopsOf('workshop'));
});

test('without a class, the keys of the projector run the talk', async ({ page }) => {
  test.setTimeout(300_000);
  const server = await Server.start(['--no-temporary-postgres', '--playlist', 'short']);
  // The presses end when the page asks for another stop. One more press while that stop loads would skip it.
  const pressUntil = async (key: string, stop: number): Promise<void> => {
    const press = async (): Promise<void> => {
      await page.keyboard.press(key);
      await expect.poll(() => moves, { timeout: 700 }).toBeGreaterThan(movesBefore);
    };
    const movesBefore = moves;
    await expect(press).toPass({ intervals: [0], timeout: 60_000 });
    await expect(page.getByTestId('talk-position')).toContainText(`Stop ${stop} `);
  };
  let moves = 0;
  page.on('request', (request) => {
    if (/\/talk\/(next|back)\?/.test(request.url())) moves += 1;
  });
  try {
    await page.goto(`${server.url}/talk`);
    for (const index of stopsOf('short').keys()) await pressUntil('PageDown', index + 1);
    for (const stop of [6, 5, 4, 3, 2, 1]) await pressUntil('PageUp', stop);
  } finally {
    await server.stop();
  }
});

test('without a class, a restart keeps the stop and says that the shop is new', async ({ page }) => {
  let server = await Server.start(['--no-temporary-postgres', '--playlist', 'short']);
  const position = page.getByTestId('talk-position');
  try {
    await page.goto(`${server.url}/talk/2`);
    await expect(page.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
    await server.signal('SIGKILL');
    await expect(page.getByTestId('room-connection')).toHaveAttribute('data-state', 'lost');
    server = await server.restart();
    await expect(page.getByTestId('room-connection')).toContainText('the shop has started anew');
    await expect(position).toContainText('Stop 2 ');
    await page.goto(`${server.url}/talk`);
    await page.getByTestId('talk-resume').click();
    await expect(position).toContainText('Stop 2 ');
    await page.getByTestId('slide-restart').click();
    await expect(position).toContainText('Stop 1 ');
  } finally {
    await server.stop();
  }
});

test('a stop replaces a shop that has stopped without an outage', async ({ page }) => {
  const server = await Server.start(['--no-temporary-postgres', '--playlist', 'short']);
  try {
    await page.goto(`${server.url}/talk/5`);
    await expect(page.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
    const id = await page.getByTestId('dashboard').getAttribute('data-system');
    // The second probe begins only after the first has seen the live shop.
    await page.waitForResponse('**/healthz');
    await page.waitForResponse('**/healthz');
    await page.request.delete(`${server.url}/api/v1/systems/${id}`);
    await expect(page.getByTestId('room-connection')).toContainText('has started anew');
    await expect(page.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
  } finally {
    await server.stop();
  }
});

test('the desk delivers, switches, shows the code and asks in place', async ({ openClass }) => {
  test.slow();
  const { desk, phone, projector } = await openClass('short');
  await jump(desk, 4);
  await desk.getByTestId('room-projector').click();
  await expect(desk.getByTestId('room-connection')).toContainText('already open');
  for (const version of [3, 1, 2]) await desk.getByTestId(`room-deliver-${version}`).click();
  await expect(projector.getByTestId('deliver-verdict')).toHaveAttribute('data-broken', 'true');
  await jump(desk, 6);
  await desk.getByTestId('room-protection-publishing').click();
  await expect(projector.getByTestId('protection-publishing')).not.toBeChecked();
  await desk.getByTestId('room-protection-stock').click();
  await expect(projector.getByTestId('protection-stock')).toHaveValue('none');
  expect((await new AxeBuilder({ page: desk }).analyze()).violations).toEqual([]);

  await desk.getByTestId('room-show-code').click();
  await expect(projector.getByTestId('room-join-screen')).toContainText(await desk.locator('.code').innerText());
  await desk.keyboard.press('PageDown');
  await expect(projector.getByTestId('room-join-screen')).toBeHidden();

  await desk.getByRole('link', { name: 'Ask the class' }).click();
  await desk.getByRole('dialog').getByRole('listitem').getByRole('button').first().click();
  for (const screen of [projector, phone]) await expect(screen.locator('.question')).toBeVisible();
  await expect(desk.getByRole('dialog')).toBeHidden();

  await desk.getByRole('link', { name: 'Talk', exact: true }).click();
  await desk.getByRole('dialog').getByRole('link', { name: /^7/ }).click();
  await expectReady(desk, 7);
  await desk.getByRole('link', { name: 'Invite to Buy' }).click();
  await expect(projector).toHaveURL(/\/room\/buy$/);
});

/** Presses PageDown once the desk offers this step. */
async function step(desk: Page, label: RegExp): Promise<void> {
  await expect(desk.getByTestId('room-step')).toHaveText(label, { timeout: 30_000 });
  await desk.keyboard.press('PageDown');
}

test('a sale oversells after its only guest has bought a ticket', async ({ openClass }) => {
  test.slow();
  const { desk, phone, projector } = await openClass('short');
  await jump(desk, 2);
  await desk.keyboard.press('PageDown');
  await expect(phone.getByTestId('sale-headline')).toContainText('Buy now', { timeout: 30_000 });
  await phone.getByTestId('buy').click();
  await expect(projector.locator('.dash-holders [data-state=held]')).toHaveCount(1);
  await step(desk, /simulated buyers/);
  await expect(projector.locator('.is-oversold')).toBeVisible();
});

test('a reload keeps the receipt, until the desk runs the stop again', async ({ openClass }) => {
  const { desk, phone, projector } = await openClass('short');
  await jump(desk, 2);
  await expect(projector.getByTestId('slide-headline')).toHaveText('Flash sale');
  await step(desk, /Start countdown/);
  await phone.getByTestId('buy').click();
  await expect(phone.getByTestId('receipt')).toContainText('You got a ticket');
  await phone.reload();
  await expect(phone.getByTestId('receipt')).toContainText('You got a ticket');
  await expect(phone.getByTestId('buy')).toBeDisabled();

  await desk.getByTestId('room-again').click();
  await step(desk, /Start countdown/);
  await expect(phone.getByTestId('buy')).toBeEnabled();
  await expect(phone.getByTestId('receipt')).toBeEmpty();

  // A reload comes before the response.
  await phone.route(/\/orders$/, () => {});
  await phone.getByTestId('buy').click();
  await phone.reload();
  await expect(phone.getByTestId('receipt')).toContainText('may have been placed');
});

test('going back onto a finished sale shows its result', async ({ openClass }) => {
  test.slow();
  const { desk, phone, projector } = await openClass('short');
  await jump(desk, 2);
  await step(desk, /Start countdown/);
  await step(desk, /simulated buyers/);
  await expect(projector.locator('.is-oversold')).toBeVisible();
  await step(desk, /Next stop/);
  await expectReady(desk, 3);
  await desk.getByTestId('room-back').click();
  await expectReady(desk, 2);
  for (const screen of [projector, phone]) await expect(screen.locator('.is-oversold')).toContainText('Simulated');
  await expect(projector.getByTestId('sale-simulate')).toBeDisabled();
  await phone.setViewportSize({ width: 1280, height: 720 });
  await expect(phone.locator('.is-oversold')).toBeInViewport();
  await desk.getByTestId('room-again').click();
  await expect(projector.getByTestId('sale')).toHaveAttribute('data-state', 'ready');
});

test("the browser's Back leaves the projector at the stop of the desk and the phones", async ({ openClass }) => {
  const stops = [
    { title: 'Syntax', link: '/room/syntax' },
    { title: 'Coffee', link: '/room/break' },
    { title: 'End', link: '/room/ending' },
  ];
  const { desk, phone, projector } = await openClass(talkOf(...stops));
  for (const stop of [1, 2]) await jump(desk, stop);
  expect(await projector.evaluate(() => history.length)).toBe(1);
  // Unlike a press on the desk, this key adds to the window's history.
  await projector.keyboard.press('n');
  await expectReady(desk, 3);
  const returned = projector.waitForRequest('**/talk/shown');
  await projector.evaluate(() => history.back());
  await returned;
  for (const screen of [projector, phone]) await expect(screen.getByRole('heading', { level: 1 })).toHaveText('End');
  await expect(projector.getByTestId('talk-position')).toHaveText('Stop 3 of 3');
  await expect(desk.locator('.stops [aria-current] span')).toHaveText('3');
});

test('a following screen shows a scene before its first step, and a comparison while it is measured', async ({ openClass }) => {
  test.slow();
  const scene = { title: 'Scene', link: '/dashboard?scene=dual-write&present=1' };
  const storm = { title: 'Storm', link: '/dashboard?compare=storm&orders_per_s=0&present=1' };
  const { desk, phone: mirror, projector, server } = await openClass(talkOf(scene, storm));
  await mirror.setViewportSize(PROJECTORS[1]!);
  await mirror.goto(`${server.url}/follow`);
  await jump(desk, 1);
  await expect(mirror.getByTestId('dashboard')).toHaveAttribute('data-scene', 'dual-write');
  await expect(mirror.getByTestId('dashboard')).toHaveAttribute('data-play', 'ready');

  await jump(desk, 2);
  await expect(mirror.getByTestId('comparison-conclusion')).toContainText('Waiting for the teacher');
  await step(desk, /Measure/);
  await expect(mirror.getByTestId('comparison-conclusion')).toContainText('Measuring');
  await expect(projector.getByTestId('comparison')).toHaveAttribute('data-finished', 'true', { timeout: 120_000 });
  await expect(mirror.getByTestId('comparison-conclusion')).toHaveText((await projector.getByTestId('comparison-conclusion').textContent())!);
});

test('a finished vote stays, until the desk runs its stop again', async ({ openClass }) => {
  const { desk, phone, projector } = await openClass('workshop');
  await jump(desk, 8);
  await phone.locator('.ballot button').first().click();
  await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
  // A full disk refuses the first run.
  const refusal = { status: 507, json: { detail: 'The disk is full.' } };
  await projector.route(/\/room\/run/, (route) => route.fulfill(refusal), { times: 1 });
  await step(desk, /run it/);
  await expect(projector.getByTestId('room-connection')).toHaveText('The disk is full.');
  for (const label of [/run it/, /who was right/]) await step(desk, label);
  await expect(projector.locator('.came-out')).toBeVisible();
  for (const stop of [5, 8]) await jump(desk, stop);
  await expect(projector.getByRole('heading')).toHaveText('Who was right?');
  await expect(phone.locator('.own-vote[data-right]')).toBeVisible();

  await desk.getByTestId('room-again').click();
  await expect(desk.getByTestId('room-count')).toHaveText('0 of 1 voted');
  await expect(phone.locator('.ballot')).toBeVisible();
});

test("PageDown plays a lesson's scene, and then its fix", async ({ openClass }) => {
  const { desk, projector } = await openClass(talkOf({ title: 'Lesson', link: '/lessons/lost-update?present=1' }));
  await jump(desk, 1);
  await step(desk, /Two customers buy/);
  await expect(projector.getByTestId('lesson-scene')).toContainText('both wrote 9');
  await expectSlide(projector);
  await step(desk, /Optimistic locking/);
  await expect(projector.getByTestId('lesson-scene')).toContainText('Conflict');
  await expect(desk.getByTestId('room-step')).toContainText('None left');
});

test("a lab's vote keeps its question on the screen, and its late result interrupts no later stop", async ({ openClass }) => {
  const lab = { title: 'Lab', link: '/labs/concurrency?strategy=unprotected&schedule=seeded', ask: true };
  const { desk, phone, projector, server } = await openClass(talkOf(lab, { title: 'Break', link: '/room/break' }, { title: 'End', link: '/room/ending' }));
  await jump(desk, 1);
  await expect(projector.locator('.question')).toBeInViewport({ ratio: 1 });
  const question = await projector.locator('.question').innerText();
  await phone.locator('.ballot button').first().click();
  await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
  await step(desk, /run it/);
  await expect(projector.locator('[data-run-state=running]')).toBeVisible();
  await expect(projector.getByTestId('slide-headline')).toHaveText(question);
  await expect(projector.getByTestId('slide-headline')).toBeInViewport({ ratio: 1 });

  await jump(desk, 2);
  await expect.poll(async () => (await desk.request.get(`${server.url}/vote`)).text(), { timeout: 90_000 }).toContain('Who was right?');
  await step(desk, /Next stop/);
  await expectReady(desk, 3);
});

test('a question returns to its stop, and the ending counts no tasks', async ({ openClass }) => {
  test.slow();
  const { desk, phone, projector } = await openClass('short');
  await jump(desk, 5);
  await desk.getByRole('link', { name: 'Ask the class' }).click();
  await desk.getByRole('dialog').getByRole('listitem').getByRole('button').first().click();
  await phone.locator('.ballot button').first().click();
  await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
  await step(desk, /run it/);
  await expect(projector.locator('[data-run-state=finished]')).toBeVisible({ timeout: 60_000 });
  await step(desk, /who was right/);
  await expect(phone.locator('.own-vote')).toBeVisible();
  await step(desk, /Back to stop 5/);
  await expect(projector).toHaveURL(/scene=dual-write/);
  await expectPhoneAt(phone, stopsOf('short')[4]!);

  await jump(desk, 7);
  await expect(desk.getByTestId('room-step')).toContainText('None left');
  await expect(phone.getByTestId('room-score')).toHaveText(/^You were right in \d of 1 votes\.$/);
  await expect(projector.locator('.ending')).not.toContainText('each task');
});

test('presses that come before the shop has answered do not spoil a race', async ({ openClass }) => {
  test.slow();
  const { desk, projector } = await openClass('short');
  // Each request of the race waits for two more presses.
  let isImpatient = true;
  let delayed = 0;
  await projector.route('**/api/v1/systems/*/actions', async (route) => {
    if (isImpatient) {
      for (const screen of [desk, projector]) await screen.keyboard.press('PageDown', { delay: 500 });
      delayed++;
    }
    await route.continue();
  });
  await jump(desk, 3);
  await expect(desk.getByTestId('room-race-step-2')).toHaveText('Buyer 2: Read');
  await expect(projector.getByTestId('dashboard')).toHaveAttribute('data-play', 'ready');
  for (const steps of ['1', '2', '3', '4']) {
    await step(desk, /Step a buyer/);
    await expect(projector.getByTestId('race')).toHaveAttribute('data-steps', steps);
    isImpatient = false;
  }
  expect(delayed).toBe(2);
  await expect(projector.locator('.shop-head')).toHaveAttribute('data-tone', 'bad');
  await expect(projector.getByTestId('scene-failure')).toBeHidden();
});

test('only the teacher steps, and a double click moves one stop', async ({ openClass }) => {
  const { desk, phone, projector, server } = await openClass('workshop');
  const stops = stopsOf('workshop');
  expect((await phone.request.post(`${server.url}/room/press`, { form: { control: 'step' } })).status()).toBe(403);
  expect((await phone.request.post(`${server.url}/room/projector`, { data: {} })).status()).toBe(403);
  for (const button of ['room-step', 'room-next']) {
    await jump(desk, 5);
    await desk.getByTestId(button).dblclick();
    await expectReady(desk, 6);
    await expectPhoneAt(phone, stops[5]!);
    await expect(desk.locator('.stops [aria-current] span')).toHaveText('6');
    await expect(projector.getByTestId('talk-position')).toContainText('Stop 6 ');
  }
  await jump(desk, 12);
  await projector.close();
  await expect(desk.getByTestId('room-projector-status')).toHaveAttribute('data-state', 'none');
  await desk.keyboard.press('PageDown');
  await expectPhoneAt(phone, stops[12]!);
});

async function expectConnection({ desk, phone, projector }: Class, state: 'lost' | 'connected'): Promise<void> {
  for (const screen of [desk, projector, phone]) await expect(screen.getByTestId('room-connection')).toHaveAttribute('data-state', state);
}

test('a server that is killed during a vote shows on every screen, and all recover', async ({ openClass }) => {
  test.slow();
  const screens = await openClass('workshop');
  const { desk, phone, projector } = screens;
  const answer = phone.locator('.ballot').getByRole('button', { name: 'Two', exact: true });
  await jump(desk, 3);
  await expect(answer).toBeVisible();
  await expect.poll(() => screens.server.stored('class.json')).toContain(stopsOf('workshop')[2]!.title);
  await screens.server.signal('SIGKILL');
  await answer.click();
  await expectConnection(screens, 'lost');
  for (const screen of [desk, projector]) await screen.keyboard.press('PageDown');
  for (const screen of [desk, projector, phone]) await expect(screen.getByTestId('room-connection')).toContainText('not sent');
  await expect(desk.getByTestId('room-attendance')).toBeHidden();

  screens.server = await screens.server.restart();
  await expectConnection(screens, 'connected');
  await answer.click();
  await expect(phone.getByTestId('room-connection')).toBeHidden();
  await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
  for (const label of [/run it/, /who was right/]) {
    await expect(desk.getByTestId('room-step')).toHaveText(label);
    await desk.keyboard.press('PageDown');
  }
  await expect(phone.locator('.own-vote')).toHaveAttribute('data-right', 'true');
});

test('a frozen server counts as lost, and a sale gets a new shop after a restart', async ({ openClass }) => {
  test.slow();
  const screens = await openClass('short');
  const { desk, phone, projector } = screens;
  await jump(desk, 2);
  const shop = await projector.getByTestId('dashboard').getAttribute('data-system');
  await screens.server.signal('SIGSTOP');
  await expectConnection(screens, 'lost').finally(() => screens.server.signal('SIGCONT'));
  await expectConnection(screens, 'connected');
  screens.server = await screens.server.restart();
  await expect(projector.locator('[data-phase=live]')).not.toHaveAttribute('data-system', shop!, { timeout: 60_000 });
  await expectReady(desk, 2);
  await desk.keyboard.press('PageDown');
  await expect(phone.getByTestId('sale-headline')).toContainText('Buy now');
});

test('after a restart, a sale that had begun is not open yet, and a question is asked again', async ({ openClass }) => {
  test.slow();
  const screens = await openClass('short');
  const { desk, phone } = screens;
  await jump(desk, 2);
  await desk.keyboard.press('PageDown');
  await expect(phone.getByTestId('sale-headline')).toContainText('Buy now', { timeout: 30_000 });
  await screens.server.halt();
  await expectConnection(screens, 'lost');
  screens.server = await screens.server.restart();
  await expect(desk.getByTestId('room-step')).toContainText('Start countdown', { timeout: 60_000 });
  await expect(phone.getByTestId('buy')).toHaveText('Not open yet', { timeout: 30_000 });

  await desk.getByRole('link', { name: 'Ask the class' }).click();
  await desk.getByRole('dialog').getByRole('listitem').getByRole('button').first().click();
  const question = await phone.locator('.question').innerText();
  await screens.server.halt();
  await expectConnection(screens, 'lost');
  screens.server = await screens.server.restart();
  await expectConnection(screens, 'connected');
  await phone.reload();
  await expect(phone.locator('.question')).toHaveText(question);
  await phone.locator('.ballot button').first().click();
  await expect(desk.getByTestId('room-count')).toHaveText('1 of 1 voted');
});

test('a projector whose page is blocked stays connected and takes the press, until it is closed', async ({ openClass }) => {
  const { desk, projector, server } = await openClass('short');
  let block: (route: Route) => void;
  const blocked = new Promise<Route>((resolve) => (block = resolve));
  await projector.route('**/blocked', (route) => block(route));
  // A synchronous request stops the page's timers until it is answered.
  const resumed = projector.evaluate(() => {
    const request = new XMLHttpRequest();
    request.open('GET', '/blocked', false);
    request.send();
  });
  const route = await blocked;
  await desk.waitForTimeout(REPORT_EXPIRED_MS);
  const response = await desk.request.post(`${server.url}/room/press`, { form: { control: 'code' } });
  await route.fulfill();
  await resumed;
  expect(response.status()).toBe(204);
  await expect(projector.getByTestId('room-join-screen')).toBeVisible();
  await projector.close();
  await expect(desk.getByTestId('room-projector-status')).toHaveAttribute('data-state', 'none');
});
