// The built-in workshop from its first stop to its last, with a teacher, a projector and five phones.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { AxeBuilder } from '@axe-core/playwright';
import { type Browser, type BrowserContext, type Locator, type Page, expect, test } from '@playwright/test';
import { Server } from './server.js';

type Stop = { title: string; link: string; ask?: boolean };

const source = (path: string): string => readFileSync(new URL(`../../server/${path}`, import.meta.url), 'utf8');
const STOPS: Stop[] = JSON.parse(source('talks/workshop.json')).stops;
const PHONE = { width: 360, height: 640 };
const LAPTOP = { width: 1440, height: 900 };
/** A busy machine slows a grade. */
const GRADED_MS_MAX = 120_000;
/** The right answers to the workshop's questions, in order. */
const ANSWERS = ['Two', 'placed', '2000 cents', 'Nothing', 'Twice'];
/** The elements that give an answer away. */
const RESULTS = '.came-out, .has-verdict, .scene-lesson, .timeline-chip[data-cause], [data-testid=timeline-anomaly], [data-testid=challenge-outcome], [data-testid=incident-verdict][data-solved]';

/** A right or wrong fix in an exercise's file. Guests take them in turn. */
function fix(link: string, kind: 'answer' | 'wrong', guest = 0): string {
  const file = source(`src/exercises/built-in/${link.split('/').at(-1)}.sql`);
  const fixes = [...file.matchAll(new RegExp(`^-- @${kind} .*\\n([^]*?)(?=^-- @)`, 'gm'))];
  return fixes[guest % fixes.length]?.[1] ?? '';
}

async function expectAccessible(page: Page): Promise<void> {
  expect.soft((await new AxeBuilder({ page }).analyze()).violations, page.url()).toEqual([]);
}

/** A shared server, the teacher's two windows, and the guests who have joined. */
class Room {
  readonly guests: Page[] = [];
  readonly offline = new Set<Page>();
  errors: string[] = [];
  private readonly contexts: BrowserContext[] = [];
  projector!: Page;
  desk!: Page;

  constructor(
    private readonly browser: Browser,
    public server: Server,
  ) {}

  async open(): Promise<void> {
    await expect.poll(() => this.server.printed).toMatch(/\/teach\/\S+/);
    const teacher = await this.context(LAPTOP);
    [this.desk, this.projector] = [await teacher.newPage(), await teacher.newPage()];
    await this.desk.goto(/\/teach\/\S+/.exec(this.server.printed)?.[0] ?? '');
    await this.projector.goto('/talk');
  }

  async join(nickname: string): Promise<Page> {
    const phone = await (await this.context(PHONE)).newPage();
    await phone.goto(`/join?code=${await this.desk.locator('.code').innerText()}`);
    await phone.getByLabel('Nickname').fill(nickname);
    await phone.getByRole('button', { name: 'Join' }).click();
    this.guests.push(phone);
    await expect(this.desk.getByTestId('room-guests').getByRole('rowheader')).toHaveCount(this.guests.length);
    return phone;
  }

  row(nickname: string): Locator {
    return this.desk.getByTestId('room-guests').getByRole('row').filter({ hasText: nickname });
  }

  /** Presses Next on the desk or n on the projector, in turn, and returns the stop that it leads to. */
  async next(number: number): Promise<Stop> {
    const loaded = this.projector.waitForEvent('load');
    if (number % 2 === 0) await this.isListening().then(() => this.desk.getByTestId('room-next').click());
    else await this.projector.keyboard.press('n');
    await loaded;
    const stop = STOPS[number - 1]!;
    await expect(this.desk.getByRole('heading', { name: `${number} of ${STOPS.length}: ${stop.title}` })).toBeVisible();
    await this.expectNoAnswer(stop);
    return stop;
  }

  /** A stop opens without a result on any screen: neither its own, nor that of the stop before. */
  private async expectNoAnswer({ ask, link, title }: Stop): Promise<void> {
    if (link.includes('scene=')) {
      await expect(this.projector.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
      await expect(this.projector.locator('.scene-title > p')).toBeHidden();
      if (!/race=1|deliver=1/.test(link)) await expect(this.projector.getByTestId('dashboard')).toHaveAttribute('data-play', 'ready');
    }
    for (const screen of [this.projector, ...this.guests]) {
      if (this.offline.has(screen)) continue;
      if (ask) await expect(screen.locator('.ballot, .answers')).toBeVisible();
      await expect(screen.locator(RESULTS).filter({ visible: true }), title).toHaveCount(0);
    }
  }

  /** Waits until the projector has the room's first frame. */
  async isListening(): Promise<void> {
    await expect(this.projector.locator('html')).toHaveAttribute('data-join-code');
  }

  async everyone(act: (phone: Page, index: number) => Promise<void>): Promise<void> {
    await Promise.all(this.guests.map(act));
  }

  async close(): Promise<void> {
    await Promise.all(this.contexts.map((context) => context.close()));
    await this.server.stop();
  }

  private async context(viewport: typeof PHONE): Promise<BrowserContext> {
    const context = await this.browser.newContext({ baseURL: this.server.url, viewport, reducedMotion: 'reduce' });
    context.on('weberror', (error) => this.errors.push(String(error.error())));
    this.contexts.push(context);
    return context;
  }
}

async function withRoom(browser: Browser, use: (room: Room) => Promise<void>, playlist: string = 'workshop'): Promise<void> {
  const room = new Room(browser, await Server.start(['--share', '--playlist', playlist]));
  try {
    await room.open();
    await use(room);
    expect([...room.errors, ...room.server.panics]).toEqual([]);
  } finally {
    await room.close();
  }
}

/** The first guest votes wrongly and reloads; all others vote for `right`. */
async function vote(room: Room, right: string): Promise<void> {
  const { desk, guests, projector } = room;
  await room.everyone(async (phone, index) => {
    const answers = phone.locator('.ballot').getByRole('button');
    await expect(phone.locator('.question')).toHaveText(await projector.locator('.question').innerText());
    await expect(phone.locator('.asked p').first()).toBeInViewport();
    for (const screen of [phone, projector]) await expect(screen.locator('[data-look=asked]')).toBeVisible();
    const text = new RegExp(`^${right}$`);
    await answers.filter(index === 0 ? { hasNotText: text } : { hasText: text }).first().click();
  });
  await expect(desk.getByTestId('room-count')).toHaveText(`${guests.length} of ${guests.length} voted`);
  await expect(guests[0]!.locator('[aria-pressed=true]')).toBeInViewport();
  await guests[0]!.reload();
  await expect(guests[0]!.locator('[aria-pressed=true]')).toHaveCount(1);
  await projector.keyboard.press('r');
  await expect(projector.getByTestId('vote-run').getByTestId('run-timeline').last()).toBeInViewport({ ratio: 0.99, timeout: 60_000 });
  await projector.waitForLoadState();
  await room.everyone((phone) => expect(phone.getByTestId('vote-closed')).toBeVisible());
  await projector.keyboard.press('n');
  await expect(projector.getByRole('heading')).toHaveText('Who was right?');
  await projector.waitForLoadState();
  await expect(projector.locator('.came-out')).toContainText(right);
  await room.everyone((phone, index) =>
    expect(phone.getByText(index === 0 ? 'The result was different' : 'You were right').first()).toBeInViewport(),
  );
}

/** Sells the proposed number of tickets to all guests at once, and expects this headline. */
async function sell(room: Room, headline: string): Promise<void> {
  const { projector } = room;
  await expect(projector.getByTestId('sale-qr')).toBeInViewport();
  await expect(projector.getByTestId('sale-tickets')).toHaveValue('2');
  await room.everyone((phone) => expect(phone.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live'));
  await expect(projector.getByTestId('sale-headline')).not.toContainText('hold');
  await room.everyone((phone) => expect(phone.getByTestId('buy')).toBeDisabled());
  await room.desk.getByTestId('room-countdown').click();
  await expect(projector.getByTestId('sale-headline')).toContainText('Buy now');
  await room.everyone((phone) => expect(phone.getByTestId('sale-headline')).toContainText('Buy now'));
  await room.everyone((phone) => expect(phone.getByTestId('buy')).toHaveText('Buy'));
  // A pointer's press waits for animation frames, which would spread the presses over more than the payment check.
  await room.everyone((phone) => phone.getByTestId('buy').dispatchEvent('click'));
  await room.everyone((phone) => expect(phone.getByTestId('receipt')).not.toBeEmpty());
  await expect(projector.getByTestId('sale-headline')).toContainText(headline);
  await expect(projector.getByTestId('stage-caption')).toBeHidden();
  for (const screen of [projector.getByTestId('sale'), ...room.guests.map((phone) => phone.locator('main'))]) {
    await expect(screen).not.toContainText(/were lost|between read and write/);
  }
}

async function loseADelta(phone: Page): Promise<void> {
  for (const button of ['step-publisher', 'step-publisher', 'step-consumer-1', 'step-consumer-2', 'step-consumer-2', 'game-finish']) {
    await expect(phone.getByTestId('game')).toHaveAttribute('data-phase', 'choose');
    await phone.getByTestId(button).click();
  }
  await expect(phone.getByTestId('challenge-outcome')).toHaveAttribute('data-outcome', 'solved');
}

async function deliverLate(projector: Page): Promise<void> {
  for (const [delivered, version] of [1, 3, 2].entries()) {
    await projector.getByTestId(`deliver-${version}`).click();
    await expect(projector.getByTestId('deliver')).toHaveAttribute('data-steps', String(delivered + 1));
  }
  await expect(projector.getByTestId('deliver-verdict')).toHaveAttribute('data-broken', 'true');
}

/** Each guest deploys the fix of the case that they have drawn. */
async function solveIncident(room: Room): Promise<void> {
  await room.everyone(async (phone) => {
    await expect(phone).toHaveURL(/case=\d/);
    await phone.locator(`[data-fix=${phone.url().includes('case=1') ? 'idempotency-keys' : 'inbox'}]`).click();
    await expect(phone.getByTestId('incident-verdict')).toHaveAttribute('data-solved', 'true', { timeout: GRADED_MS_MAX });
  });
  await expect(room.desk.locator('[data-now=Solved]')).toHaveCount(room.guests.length);
}

async function stepRace(projector: Page): Promise<void> {
  for (const [taken, buyer] of [1, 2, 1, 2].entries()) {
    await expect(projector.getByTestId(`race-buyer-${buyer}`)).toHaveAttribute('data-state', 'ready');
    await projector.getByTestId(`race-step-${buyer}`).click();
    await expect(projector.getByTestId('race')).toHaveAttribute('data-steps', String(taken + 1));
  }
  await expect(projector.getByTestId('race-verdict')).toContainText('An update was lost');
}

async function playScene(projector: Page): Promise<void> {
  await projector.keyboard.press('f');
  await expect(projector.locator('.has-verdict')).toBeInViewport({ timeout: 60_000 });
}

async function write(phone: Page, link: string, sql: string): Promise<void> {
  await expect(phone).toHaveURL(new RegExp(link));
  await expect(phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready');
  await phone.getByTestId('exercise-tab-fix').click();
  await phone.getByTestId('exercise-sql').fill(sql);
}

async function check(phone: Page, verdict: string): Promise<void> {
  const button = phone.getByTestId('exercise-check');
  await expect(button).toBeEnabled();
  const graded = phone.waitForResponse(/\/attempts$/, { timeout: GRADED_MS_MAX });
  // A phone scrolls to the last result a moment after it has come, which can move the button from under a pointer.
  await button.dispatchEvent('click');
  // A real press also takes the focus from the editor. A guest who is still typing would not move on with the class.
  await phone.getByTestId('exercise-sql').blur();
  await graded;
  await expect(button).toBeEnabled();
  await expect(phone.getByTestId('exercise-verdict')).toHaveAttribute('data-verdict', verdict);
}

async function solve(room: Room, link: string): Promise<void> {
  await room.everyone((phone, index) => write(phone, link, fix(link, 'answer', index)));
  await room.everyone((phone) => check(phone, 'solved'));
  await expect(room.projector.getByTestId('room-headline')).toHaveText(`${room.guests.length} of ${room.guests.length} solved`);
}

/** The first guest reloads a draft and gets stuck, and the teacher shows that attempt to the room. */
async function getStuck(room: Room, link: string, nickname: string): Promise<void> {
  const { desk, projector } = room;
  const [phone, wrong] = [room.guests[0]!, `-- <i>my idea</i>\n${fix(link, 'wrong')}`];
  await expect(room.row(nickname)).toContainText('Not started');
  await expect(phone.getByTestId('class-note')).toContainText('without your name');
  await write(phone, link, wrong);
  await expect(room.row(nickname).getByRole('cell').first()).toHaveText('Started');
  await phone.reload();
  await expect(phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready');
  await phone.getByTestId('exercise-tab-fix').click();
  await expect(phone.getByTestId('exercise-sql')).toHaveValue(wrong);
  for (let attempt = 0; attempt < 3; attempt++) await check(phone, 'broken');
  await expect(room.row(nickname)).toContainText('Stuck');
  await room.row(nickname).getByRole('link', { name: 'wrong' }).last().click();
  await desk.getByRole('button', { name: 'Show on the projector' }).click();
  await expect(projector.getByTestId('attempt')).toContainText('<i>my idea</i>');
  await expect(projector.getByRole('table', { name: 'Counterexample' })).toBeInViewport();
  await expect(projector.getByTestId('attempt-verdict').getByRole('heading')).toHaveText('Still broken: each balance grows by exactly its deposits');
  await expect(projector.getByTestId('verdict-values')).toContainText(/balance = \d+, expected = \d+/);
  await expect(projector.locator('main')).not.toContainText(nickname);
  await Promise.all([desk, projector].map(expectAccessible));
  await desk.getByRole('button', { name: 'Show the counts again' }).click();
}

test('a guest follows the teacher, wanders off and returns with one press', async ({ browser }) => {
  await withRoom(browser, async (room) => {
    const phone = await room.join('<b>Ada</b>');
    await room.projector.goto('/talk/3');
    await expect(phone.locator('.ballot')).toBeVisible();
    await expectAccessible(phone);
    await phone.getByRole('link', { name: 'Try it yourself' }).click();
    await expect(phone.getByTestId('class-banner')).toContainText('asked a question');
    const { link } = STOPS[5]!;
    await room.projector.goto('/talk/5');
    await room.isListening();
    await room.desk.getByTestId('room-next').click();
    await expect(room.projector.getByTestId('room-task')).toContainText('Every deposit');
    await expect(room.desk.getByTestId('room-timer')).toHaveText(/^7:\d\d left$/);
    await expect(phone.getByTestId('class-banner')).toContainText(await room.projector.getByRole('heading').innerText());
    await expect(phone.getByTestId('class-banner')).toBeInViewport({ ratio: 1 });
    await expectAccessible(phone);
    await phone.getByTestId('class-banner').getByRole('link').click();
    await getStuck(room, link, '<b>Ada</b>');
    await solve(room, link);

    // A guest who is typing is told that the class has moved on, and is not taken along.
    await phone.getByTestId('exercise-sql').focus();
    await room.projector.goto('/talk/7');
    await expect(phone.getByTestId('class-banner')).toBeVisible();
    await expect(phone).toHaveURL(new RegExp(link));
  });
});

test('the desk opens the projector, runs a vote and shows who was right', async ({ browser }) => {
  await withRoom(browser, async (room) => {
    const [phone, { desk }] = [await room.join('Ada'), room];
    await room.projector.close();
    [room.projector] = await Promise.all([desk.waitForEvent('popup'), desk.getByTestId('room-projector').click()]);
    await room.isListening();
    await expect(desk.getByTestId('room-run')).toHaveCount(0);
    await desk.goto('/talk/3?desk');
    await phone.locator('.ballot').getByRole('button', { name: ANSWERS[0], exact: true }).click();
    await expect(room.projector.locator('.turnout')).toContainText('1 vote');
    await room.isListening();
    await desk.getByTestId('room-run').click();
    await expect(room.projector.getByTestId('vote-run').getByTestId('timeline-anomaly').first()).toBeVisible();
    await expect(phone.getByTestId('vote-closed')).toBeVisible();
    await expect(desk.getByTestId('room-run')).toHaveCount(0);
    await room.isListening();
    await desk.getByTestId('room-next').click();
    await expect(room.projector.getByRole('heading')).toHaveText('Who was right?', { timeout: 60_000 });
    await expect(phone.getByText('You were right').first()).toBeVisible();
  });
});

test('a guest keeps up with skipped stops, and stays in the class after a restart', async ({ browser }) => {
  await withRoom(browser, async (room) => {
    const phone = await room.join('Ada');
    await room.projector.goto('/talk/5');
    await expect(phone.getByTestId('room-syntax')).toBeVisible();
    // The teacher moves on twice while the phone is still loading the first exercise.
    await phone.route(`**${STOPS[5]!.link}`, async (route) => {
      const response = await route.fetch();
      for (const number of [8, 10]) await room.projector.goto(`/talk/${number}`);
      await route.fulfill({ response }).catch(() => {});
    });
    await room.desk.request.get('/talk/6');
    await expect(phone).toHaveURL(new RegExp(STOPS[9]!.link));

    // A restart would break the download of the page.
    await expect(phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready');
    room.server = await room.server.restart();
    await room.desk.getByTestId('room-next').click();
    await expect(phone).toHaveURL(new RegExp(STOPS[10]!.link));
    await expect(room.row('Ada')).not.toContainText('offline');
    // A page that is left while it loads reports its aborted downloads.
    room.errors = room.errors.filter((error) => !error.includes('Failed to fetch'));
  });
});

test('a teacher and five guests go through the whole workshop', async ({ browser }) => {
  test.setTimeout(900_000);
  await withRoom(browser, async (room) => {
    const { desk, projector } = room;
    const answers = [...ANSWERS];
    await room.next(1);
    for (const nickname of ['<b>Ada</b>', 'two', 'three', '']) await room.join(nickname);
    await expect(projector.getByTestId('room-headline')).toHaveText('4 guests are here');

    await room.next(2);
    await sell(room, '4 people hold 2 tickets');
    await expect(projector.getByTestId('sale-holders')).toContainText('<b>Ada</b>');
    await projector.getByTestId('sale-explain').click();
    await expect(projector.getByTestId('sale-stock')).toContainText('lost');

    await room.next(3);
    await vote(room, answers.shift()!);

    await room.next(4);
    await room.join('late');
    await sell(room, 'Sold out: 2 people hold 2 tickets');

    await room.next(5);
    await room.everyone((phone) => expect(phone.getByTestId('room-syntax')).toBeVisible());
    await expectAccessible(projector);

    const first = await room.next(6);
    await getStuck(room, first.link, '<b>Ada</b>');
    await solve(room, first.link);

    await room.next(7);
    await playScene(projector);

    // One guest is offline while the class moves on, and catches up without a press.
    const sleeper = room.guests[1]!.context();
    await sleeper.setOffline(true);
    room.offline.add(room.guests[1]!);
    await expect(room.row('two')).toContainText('offline');
    await room.next(8);
    await expect(desk.getByTestId('room-count')).toHaveText('0 of 4 voted');
    await sleeper.setOffline(false);
    room.offline.clear();
    await vote(room, answers.shift()!);

    for (let number = 9; number <= STOPS.length; number++) {
      const { ask, link, title } = await room.next(number);
      if (ask) await vote(room, answers.shift()!);
      else if (link.startsWith('/exercises/')) await solve(room, link);
      else if (link.startsWith('/challenges/')) await room.everyone(loseADelta);
      else if (link.startsWith('/incidents/')) await solveIncident(room);
      else await room.everyone((phone) => expect(phone.getByRole('heading', { level: 1 })).toHaveText(title));
      if (link.includes('deliver=1')) await deliverLate(projector);
      else if (link.includes('scene=')) await playScene(projector);
      if (link.startsWith('/dashboard')) await expect(projector.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
    }

    await expect(room.guests[1]!.getByTestId('room-score')).toHaveText('You solved 6 of 6 tasks. You were right in 5 of 5 votes.');
    await Promise.all([projector, room.guests[1]!].map(expectAccessible));
    const { guests } = await (await desk.request.get('/api/v1/room')).json();
    const solved = ['small-steps', 'inbox', 'lost-update', 'out-of-order', 'outbox', 'two-parcels'];
    expect(guests).toMatchObject(['<b>Ada</b>', 'two', 'three', 'Guest 4', 'late'].map((name) => ({ name, online: true, solved })));
    expect(answers).toEqual([]);
  });
});

const KINDS_FILE = fileURLToPath(new URL('kinds-of-stop.json', import.meta.url));
const KINDS: string[] = JSON.parse(readFileSync(KINDS_FILE, 'utf8')).stops.map((stop: Stop) => stop.title);

/** Uses each kind of stop, and leaves it without tidying up. */
const USES: Record<string, (room: Room, phone: Page) => Promise<void>> = {
  async sale({ desk, projector }, phone): Promise<void> {
    await expect(phone.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
    await expect(projector.getByTestId('sale-holders')).not.toContainText('Ada');
    await desk.getByTestId('room-countdown').click();
    await expect(phone.getByTestId('sale-headline')).toContainText('Buy now');
    await phone.getByTestId('buy').click();
    await expect(projector.getByTestId('sale-holders')).toContainText('Ada');
  },
  async race({ projector }): Promise<void> {
    await stepRace(projector);
    await projector.getByTestId('race-again').click();
    await expect(projector.getByTestId('race')).toHaveAttribute('data-steps', '0');
  },
  async delivery({ projector }): Promise<void> {
    await deliverLate(projector);
    await projector.getByTestId('deliver-again').click();
    await expect(projector.getByTestId('deliver')).toHaveAttribute('data-steps', '0');
  },
  async scene({ projector }, phone): Promise<void> {
    await expect(phone.getByRole('link', { name: 'Buy' })).toHaveCount(0);
    await playScene(projector);
  },
  async faults({ projector }, phone): Promise<void> {
    const id = await projector.getByTestId('dashboard').getAttribute('data-system');
    const shop = await (await phone.request.get('/api/v1/systems/teacher')).json();
    expect(shop).toMatchObject({ id, sale: null, traffic: { random_faults: true } });
  },
  async vote({ desk, projector }, phone): Promise<void> {
    await phone.locator('.ballot').getByRole('button').first().click();
    await expect(projector.locator('.turnout')).toContainText('1 vote');
    await desk.getByTestId('room-run').click();
    await expect(projector.getByTestId('vote-run')).toBeVisible();
    await expect(phone.getByTestId('vote-closed')).toBeVisible();
  },
  exercise: (_, phone): Promise<void> => expect(phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready'),
  challenge: (_, phone): Promise<void> => expect(phone.getByTestId('game')).toHaveAttribute('data-phase', 'choose'),
  incident: solveIncident,
  slide: (_, phone): Promise<void> => expect(phone.getByTestId('room-syntax')).toBeVisible(),
};

/** Jumps from the desk to each of these kinds of stop in turn, and uses it. */
async function jumpThrough(browser: Browser, kinds: string[]): Promise<void> {
  const jump = async (room: Room, phone: Page, kind: string, isReturn: boolean): Promise<void> => {
    const { desk, projector } = room;
    await room.isListening();
    await Promise.all([projector.waitForEvent('load'), desk.goto(`/talk/${KINDS.indexOf(kind) + 1}?desk`)]);
    if (['vote', 'sale'].includes(kind) && isReturn) {
      await expect(kind === 'vote' ? projector.locator('.came-out') : projector.locator('[data-phase=live]')).toBeVisible();
      await room.isListening();
      await Promise.all([projector.waitForEvent('load'), desk.getByTestId('room-again').click()]);
    }
    if (projector.url().includes('/dashboard')) {
      await expect(projector.getByTestId('dashboard')).toHaveAttribute('data-phase', 'live');
      if (kind !== 'sale') await expect(phone.getByRole('heading', { level: 1 })).toHaveText(kind);
    } else {
      await expect(projector.locator('.answers, [data-testid=room-task], [data-testid=room-syntax]')).toBeVisible();
    }
    await USES[kind]!(room, phone);
  };
  const walk = async (room: Room): Promise<void> => {
    const phone = await room.join('Ada');
    for (const [index, kind] of kinds.entries()) {
      await test.step(`${kinds[index - 1] ?? 'start'} to ${kind}`, () => jump(room, phone, kind, kinds.indexOf(kind) < index));
    }
  };
  await withRoom(browser, walk, KINDS_FILE);
}

test('back from a race, phones buy in the shop on the projector', async ({ browser }) => {
  test.slow();
  await jumpThrough(browser, ['sale', 'race', 'sale', 'sale']);
});

test('phones offer no Buy before a scene plays', async ({ browser }) => {
  test.slow();
  await jumpThrough(browser, ['sale', 'scene']);
});

test('the desk counts the wrong fixes of an incident', async ({ browser }) => {
  test.slow();
  const guess = async (room: Room): Promise<void> => {
    await room.desk.goto(`/talk/${KINDS.indexOf('incident') + 1}?desk`);
    const phone = await room.join('Ada');
    await phone.locator('[data-fix=optimistic-locking]').click();
    await expect(phone.getByTestId('incident-verdict')).toHaveAttribute('data-solved', 'false', { timeout: GRADED_MS_MAX });
    await solveIncident(room);
    await expect(room.row('Ada')).toContainText('2 tries, 1 wrong');
  };
  await withRoom(browser, guess, KINDS_FILE);
});

test('the projector shows a question or a task that is no stop', async ({ browser }) => {
  await withRoom(browser, async (room) => {
    const { desk, projector } = room;
    await room.isListening();
    await desk.goto('/room/ask');
    await desk.getByRole('listitem').getByRole('button').first().click();
    await expect(projector).toHaveURL(/\/vote$/);
    await desk.goto('/room');
    await desk.getByRole('button', { name: 'Assign' }).click();
    await expect(projector.getByTestId('room-task')).toBeVisible();
  });
});

for (const [index, kind] of KINDS.slice(0, -1).entries()) {
  const others = KINDS.slice(index + 1);
  test(`jumps both ways between ${kind} and ${others.join(', ')}`, async ({ browser }) => {
    test.setTimeout(600_000);
    await jumpThrough(browser, [kind, ...others.flatMap((other) => [other, kind])]);
  });
}
