// Everything on a slide is on the projector's screen: each question, each stop, and a guest's attempt.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Page, expect } from '@playwright/test';
import { SLOW, type Screens, expectNext, offered, step, talkOf, test } from './projector.js';

const PROJECTORS = [
  { width: 1920, height: 1080 },
  { width: 1280, height: 720 },
];
const LONG_ANSWER = 'fans get a ticket, because each of them has read the amount before any of the others wrote it back';

const source = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** The boxes that hide a part of their content until they are scrolled, and the text that the corner's count covers. */
function hiddenParts(): string[] {
  const name = (element: Element): string => `${element.localName}.${element.className}`;
  const isCutOff = (box: Element): boolean => {
    const scrolls = box === document.documentElement || /auto|scroll/.test(getComputedStyle(box).overflow);
    return scrolls && box.checkVisibility() && Math.max(box.scrollHeight - box.clientHeight, box.scrollWidth - box.clientWidth) > 1;
  };
  const corner = document.querySelector('.turnout')?.getBoundingClientRect();
  const isCovered = (element: Element): boolean => {
    const { right, bottom } = element.getBoundingClientRect();
    return corner !== undefined && right > corner.left && bottom > corner.top;
  };
  return [...[...document.querySelectorAll('*')].filter(isCutOff), ...[...document.querySelectorAll('.answers li, .way-in')].filter(isCovered)].map(name);
}

async function expectFit(projector: Page, subject: string): Promise<void> {
  for (const size of PROJECTORS) {
    await projector.setViewportSize(size);
    await expect.poll(() => projector.evaluate(hiddenParts), `${subject} at ${size.width} px`).toEqual([]);
  }
}

/** Asks a question, and measures it while it is open, while its run plays, and with its result. */
async function expectVoteFits({ server, projector, phone }: Screens, link: string): Promise<void> {
  const asked = projector.waitForEvent('load');
  await projector.request.post(`${server.url}/room/ask`, { form: { link } });
  await asked;
  await expectNext(projector, 'Close the vote, and run it');
  await expectFit(projector, `the question ${link}`);
  await phone.locator('.ballot button').first().click();
  await expect(projector.getByText('1 vote')).toBeVisible();
  await projector.keyboard.press('PageDown');
  await expect(projector.getByTestId('vote-run').locator('> *').first()).toBeAttached(SLOW);
  await expectFit(projector, `the run of ${link}`);
  const revealed = projector.waitForEvent('load');
  await step(projector, 'Show who was right');
  await revealed;
  await expect(projector.locator('.came-out')).toContainText('The answer');
  await expectFit(projector, `the result of ${link}`);
}

async function startTalk({ server, projector }: Screens): Promise<void> {
  await projector.goto(`${server.url}/talk/1`);
  await expect(projector.locator('html')).toHaveAttribute('data-join-code');
}

test('a question with six long answers fits', async ({ openClass }) => {
  const folder = test.info().outputPath('lessons');
  const answers = [0, 1, 2, 3, 4, 5].map((count) => `{ text = "${count} ${LONG_ANSWER}", fact = "count wrote = ${count}", right = ${count === 2} }`);
  const example = /```toml\n([^]*?)```/.exec(source('docs/teach/lessons.md'))![1]!;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'six.toml'), example.replace(/^answers = \[[^]*?^\]/m, `answers = [${answers.join(', ')}]`));
  const screens = await openClass(['--no-temporary-postgres', '--lessons', folder, '--playlist', 'workshop']);
  await startTalk(screens);
  await expectVoteFits(screens, '/lessons/six?part=1');
  await expect(screens.projector.locator('.votes dt')).toHaveCount(6);
  await expect(screens.projector.locator('.votes dt').last()).toBeInViewport({ ratio: 1 });
});

test('every question of the lessons fits', async ({ openClass }) => {
  test.setTimeout(900_000);
  const screens = await openClass(['--playlist', 'workshop']);
  const { server, projector } = screens;
  await startTalk(screens);
  const choices = await (await projector.request.get(`${server.url}/room/ask`)).text();
  const links = Array.from(choices.matchAll(/value="(\/lessons\/[^"]+)"/g), (match) => match[1]!);
  expect(links).toContain('/lessons/leases?part=1');
  for (const link of links) await expectVoteFits(screens, link);
});

for (const talk of ['short', 'workshop']) {
  test(`every stop of the talk ${talk} fits`, async ({ openClass }) => {
    test.setTimeout(300_000);
    const { server, projector } = await openClass(['--no-temporary-postgres', '--playlist', talk]);
    const { stops }: { stops: { title: string }[] } = JSON.parse(source(`server/talks/${talk}.json`));
    // The list of stops is longer than the screen, but it is no slide.
    await expectNext(projector, 'Next stop');
    for (const [index, { title }] of stops.entries()) {
      await projector.goto(`${server.url}/talk/${index + 1}`);
      await expect.poll(async () => (await offered(projector)).next, SLOW).not.toBeNull();
      await expectFit(projector, title);
    }
  });
}

/** Has the guest hand in a handler that loses an update after some reads, and puts that attempt on the projector. */
async function showAttempt({ server, projector, phone }: Screens, reads: number): Promise<void> {
  const read = 'select balance from account where id = :account \\gset\n';
  const sql = `${read.repeat(reads)}update account set balance = :balance + :amount where id = :account;`;
  await phone.getByTestId('exercise-tab-fix').click();
  await phone.getByTestId('exercise-sql').fill(sql);
  await phone.getByTestId('exercise-check').click();
  await expect(phone.getByTestId('exercise-verdict')).toHaveAttribute('data-verdict', 'broken', SLOW);
  await projector.request.post(`${server.url}/room/show`, { form: { attempt: 1 } });
  await expect(projector.getByTestId('attempt')).toBeVisible();
}

const exerciseTalk = (): string => talkOf({ title: 'Exercise', link: '/exercises/lost-update' }, { title: 'End', link: '/room/break' });

test('an attempt of eight steps fits', async ({ openClass }) => {
  const screens = await openClass(['--no-temporary-postgres', '--playlist', exerciseTalk()]);
  await startTalk(screens);
  await expect(screens.phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready', SLOW);
  await showAttempt(screens, 3);
  await expect(screens.projector.locator('.sql-step')).toHaveCount(8);
  await expectFit(screens.projector, 'the attempt');
});

test('an attempt that would become unreadable continues on the next press', async ({ openClass }) => {
  const screens = await openClass(['--no-temporary-postgres', '--playlist', exerciseTalk()]);
  const { projector } = screens;
  await startTalk(screens);
  await expect(screens.phone.getByTestId('exercise')).toHaveAttribute('data-phase', 'ready', SLOW);
  await showAttempt(screens, 10);
  const lastStep = projector.locator('.sql-step').last();
  await expect(lastStep).not.toBeInViewport();
  await expect(projector.locator('html')).toHaveAttribute('data-continues');
  await expect(async () => {
    await step(projector, 'Show the rest');
    await expect(projector.locator('html')).not.toHaveAttribute('data-continues', { timeout: 1_000 });
  }).toPass();
  await expect(lastStep).toBeInViewport({ ratio: 1 });
  await expectNext(projector, 'Next stop');
});
