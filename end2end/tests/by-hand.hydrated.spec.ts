// The user says who moves next, step by step, on the real engine.
import { expect, test, withAllOpen, workbench, type Lab } from './lab.js';
import { invariantOf, offersNext } from './explained.js';
import { WORDING } from './wording.js';

const UNPROTECTED = workbench({ strategy: 'unprotected', schedule: 'by-hand', pace: 'watch' });

/** Starts the run by hand that the form says, and waits for its first offer. */
async function begins(lab: Lab, address: string): Promise<void> {
  await lab.open(address);
  await lab.at('run').click();
  await waits(lab);
}

async function waits(lab: Lab): Promise<void> {
  await expect(lab.at('hand')).toHaveAttribute('data-mover', 'hand');
}

/** Makes a move, and waits for the offer that follows it. */
async function moves(lab: Lab, act: () => Promise<void>): Promise<void> {
  const before = await lab.at('hand').getAttribute('data-offer');
  await act();
  await expect(lab.at('hand')).not.toHaveAttribute('data-offer', before!);
}

const choose = (lab: Lab, actor: string) => moves(lab, () => lab.at(`choose-${actor}`).click());

test('two buyers lose an update by hand, and the page says what each would do next', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  await expect(lab.at('hand').getByRole('heading', { level: 2 })).toHaveText(WORDING.whoMoves);
  await expect(lab.at('aim')).toContainText((await invariantOf(lab, 'no-lost-update')).title);
  await expect(lab.at('choose-buyer-2')).toContainText('read stock sku-001');
  await choose(lab, 'buyer-1');
  await expect(lab.at('choose-buyer-1')).toContainText(WORDING.pressForNext);
  await choose(lab, 'buyer-2');
  // Both think; whose time comes first is drawn. Chosen, buyer-1 writes all the same.
  await expect(lab.at('hand')).toContainText('write stock sku-001');
  await choose(lab, 'buyer-1');
  await expect(lab.at('choose-buyer-1')).toHaveAttribute('aria-disabled', 'true');
  await expect(lab.at('choose-buyer-1')).toContainText(WORDING.isDone);
  await lab.at('choose-buyer-2').click();
  const run = await lab.ends();
  expect(run.spec.schedule).toEqual({ kind: 'by-hand' });
  await expect(lab.at('hand')).toHaveCount(0);
  await lab.rules('no-lost-update', 'broken');
  await offersNext(lab, lab.at('try-next'), /strategy=optimistic/);
});

test('while somebody chooses, the heading stays above the moves, and these stand beside the picture', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  const top = async (part: ReturnType<Lab['at']>) => (await part.boundingBox())!.y;
  const [heading, run, moves, picture] = [lab.page.locator('h1'), lab.at('run'), lab.at('hand'), lab.at('stage')];
  expect(await top(heading)).toBeLessThan(await top(run));
  expect(await top(run)).toBeLessThan(await top(moves));
  expect(Math.abs((await top(moves)) - (await top(picture)))).toBeLessThan(400);
});

test('a buyer behind a row lock is blocked, with an arrow to whom it waits for', async ({ lab }) => {
  // What is refused is an answer of 409, which the browser notes too.
  lab.watch.allow(/status of 409/);
  const query = { strategy: 'row-lock', 'engine.store': 'postgres', schedule: 'by-hand', quantity: 2 };
  await begins(lab, workbench(query));
  await expect(lab.at('wait-graph')).toContainText(WORDING.nobodyWaits);
  for (const actor of ['buyer-1', 'buyer-2', 'buyer-1', 'buyer-2']) await choose(lab, actor);
  const blocked = lab.at('choose-buyer-2');
  await expect(blocked).toHaveAttribute('aria-disabled', 'true');
  await expect(blocked).toContainText(/sku-001.*buyer-1/);
  await expect(lab.at('wait-buyer-2-buyer-1')).toBeVisible();
  await expect(lab.at('wait-graph').getByRole('img')).toHaveAccessibleName(/buyer-2.*buyer-1/);
  await lab.page.keyboard.press('2');
  await expect(lab.at('hand-problem')).toContainText(/buyer-2.*sku-001.*buyer-1/);
  await lab.at('hand-resume').click();
  await lab.ends();
  await lab.rules('no-lost-update', 'holds');
  await expect(lab.at('wait-graph')).toContainText(WORDING.nobodyWaits);
});

test('digits choose, and a step back is the same run again without its last move', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  await moves(lab, () => lab.page.keyboard.press('1'));
  await moves(lab, () => lab.page.keyboard.press('2'));
  const first = lab.runId();
  await lab.at('hand-back').click();
  await expect.poll(() => lab.runId()).not.toBe(first);
  await waits(lab);
  await expect(lab.at('hand')).toContainText(WORDING.freshRun);
  await expect(lab.at('choose-buyer-2')).toContainText('read stock sku-001');
  await expect(lab.at('choices')).toHaveValue('buyer-1/read#1');
  await expect.poll(async () => (await lab.page.request.get(`/api/v1/runs/${first}`)).status(), 'the replaced run is deleted').toBe(404);
  await moves(lab, () => lab.page.keyboard.press('1'));
  await lab.page.keyboard.press('2');
  await lab.ends();
  await lab.rules('no-lost-update', 'holds');
});

test('a step back takes one move back, though the entries of that move are still on their way', async ({ lab }) => {
  let letGo = () => {};
  let held = Promise.resolve();
  await lab.page.routeWebSocket(/.*/, (page) => {
    page.connectToServer().onMessage((message) => void held.then(() => page.send(message)));
  });
  await begins(lab, UNPROTECTED);
  await choose(lab, 'buyer-1');
  held = new Promise((resolve) => (letGo = resolve));
  await choose(lab, 'buyer-2');
  await lab.at('hand-back').click();
  letGo();
  await expect(lab.at('hand')).toContainText(WORDING.moveReplayed);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('the moves stay where they are while a step back plays the run anew', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  await choose(lab, 'buyer-1');
  await choose(lab, 'buyer-2');
  await lab.page.evaluate(() => {
    const bench = document.querySelector('[data-testid="workbench"]')!;
    const look = () => {
      if (!bench.matches('.is-choosing:has([data-testid="hand-back"])')) document.body.dataset.gone = 'true';
    };
    new MutationObserver(look).observe(bench, { attributes: true, childList: true, subtree: true });
  });
  await lab.at('hand-back').click();
  await expect(lab.at('hand')).toContainText(WORDING.moveReplayed);
  await expect(lab.page.locator('body')).not.toHaveAttribute('data-gone');
  await lab.at('stop').click();
});

test('the keyboard keeps its place while moves are made and taken back', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  await lab.at('choose-buyer-2').focus();
  await moves(lab, () => lab.page.keyboard.press('Enter'));
  await expect(lab.at('choose-buyer-2')).toBeFocused();
  const first = lab.runId();
  await lab.at('hand-back').focus();
  await lab.page.keyboard.press('Enter');
  await expect.poll(() => lab.runId()).not.toBe(first);
  await waits(lab);
  await expect(lab.at('hand-back')).toBeFocused();
  await lab.at('stop').click();
});

test('after the last move the keyboard is at the outcome', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  for (const actor of ['buyer-1', 'buyer-2', 'buyer-1']) {
    await moves(lab, () => lab.at(`choose-${actor}`).press('Enter'));
  }
  await lab.at('choose-buyer-2').press('Enter');
  await lab.ends();
  await expect(lab.page.locator('#outcome')).toBeFocused();
  await expect(lab.at('current-step')).toContainText(WORDING.blindWrite);
});

test('the keyboard keeps its place where moves are quicker than frames', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  // As on a busy machine: no frame comes, until one comes at once after the last press.
  await lab.page.evaluate(() => {
    const [real, due] = [window.requestAnimationFrame, [] as FrameRequestCallback[]];
    window.requestAnimationFrame = (act) => due.push(act);
    let presses = 0;
    window.addEventListener('click', () => {
      if (++presses < 4) return;
      window.requestAnimationFrame = real;
      due.splice(0).forEach((act) => act(performance.now()));
    });
  });
  for (const actor of ['buyer-1', 'buyer-2', 'buyer-1']) {
    await moves(lab, () => lab.at(`choose-${actor}`).press('Enter'));
  }
  await lab.at('choose-buyer-2').press('Enter');
  await lab.ends();
  await expect(lab.page.locator('#outcome')).toBeFocused();
});

test('a move is made on the offer that is shown, though the answer to the move before is still on its way', async ({ lab }) => {
  await begins(lab, UNPROTECTED);
  await lab.page.route('**/hand', (route) => void route.fetch().catch(() => {}), { times: 1 });
  for (const actor of ['buyer-1', 'buyer-2', 'buyer-1']) {
    await choose(lab, actor);
  }
  await lab.at('choose-buyer-2').click();
  await lab.ends();
  await lab.rules('no-lost-update', 'broken');
});

test('a finished run is taken over from a moment, and its moves are played under another strategy', async ({ lab }) => {
  const run = await lab.breaks();
  const journal = await lab.api.journal(run.id);
  const write = journal.find(({ event }) => event.type === 'wrote')!;
  await lab.at('section-strategy').click();
  await lab.at('other-strategy').selectOption('atomic-update');
  await lab.another(() => lab.at('same-moves').click());
  await lab.rules('no-lost-update', 'holds');
  await lab.open(`/runs/${run.id}`);
  await lab.at('scrubber').fill(String(write.seq));
  await lab.at('take-over').click();
  await lab.page.waitForURL(/\/labs\/concurrency\?.*schedule=by-hand/);
  await lab.isAwake();
  await expect(lab.at('choices')).toHaveValue('buyer-1/read#1\nbuyer-2/read#1\nbuyer-1/write#1');
  await waits(lab);
  await expect(lab.at('choose-buyer-1')).toContainText(WORDING.isDone);
  await lab.at('choose-buyer-2').click();
  await lab.ends();
  await lab.rules('no-lost-update', 'broken');
});

test('a seeded run is paused, stepped and let go on, and stays what its seed says', async ({ lab }) => {
  const query = { strategy: 'optimistic', buyers: 2, schedule: 'seeded', seed: 3 };
  await lab.open(workbench({ ...query, pace: 'watch' }));
  await lab.at('run').click();
  await expect(lab.at('paces')).toBeVisible();
  await lab.at('play-pause').click();
  await waits(lab);
  await expect(lab.at('choose-buyer-1').getByRole('button')).toHaveCount(0);
  await moves(lab, () => lab.at('hand-step').click());
  await lab.at('hand-resume').click();
  await expect(lab.at('hand')).toHaveCount(0);
  await lab.at('pace-instant').click();
  const run = await lab.ends();
  const alone = await lab.api.finished({ ...run.spec, pace: 'instant' });
  expect(alone.entries).toBe(run.entries);
});

test('a pause that is pressed before the run has offered anything pauses it', async ({ lab }) => {
  let letGo = () => {};
  const held = new Promise<void>((resolve) => (letGo = resolve));
  await lab.page.routeWebSocket(/.*/, (page) => {
    page.connectToServer().onMessage((message) => {
      if (String(message).includes('"kind":"offer"')) void held.then(() => page.send(message));
      else page.send(message);
    });
  });
  await lab.open(workbench({ strategy: 'optimistic', purchases: 50, quantity: 100, schedule: 'seeded', pace: 'watch' }));
  await lab.at('run').click();
  await expect(lab.at('paces')).toBeVisible();
  await lab.at('play-pause').click();
  letGo();
  await waits(lab);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('Stop ends a manual run', async ({ lab }) => {
  await begins(lab, '/labs/concurrency?strategy=unprotected&schedule=by-hand');
  await waits(lab);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('a hand lets a consumer die between the charge and its acknowledgement, and the charge is made twice', async ({ lab }) => {
  await begins(lab, '/labs/duplicates?scenario=payments&strategy=none&schedule=by-hand');
  await choose(lab, 'publisher');
  await choose(lab, 'consumer-1');
  await choose(lab, 'consumer-1');
  const before = lab.runId();
  await lab.at('hand-crash').click();
  await expect(lab.at('choose-consumer-1')).toContainText(WORDING.crashAtAck);
  await lab.at('choose-consumer-1').click();
  await expect.poll(() => lab.runId()).not.toBe(before);
  await waits(lab);
  await expect(lab.at('choose-consumer-1')).toContainText(WORDING.receiveNext);
  await lab.at('hand-resume').click();
  const run = await lab.ends();
  expect(run.spec.hardships).toEqual([{ kind: 'crash', at: { actor: 'consumer-1', step: 'ack', nth: 1 } }]);
  await lab.rules('no-double-charge', 'broken');
});

test('a deadlock stays on the screen until the next move', async ({ lab }) => {
  const choices = ['begin#1', 'read#1', 'read#2'].flatMap((step) => [`teller-1/${step}`, `teller-2/${step}`]).join();
  await lab.open(workbench({ scenario: 'transfer', strategy: 'locks-request-order', 'engine.store': 'postgres', schedule: 'by-hand', choices }));
  await lab.at('run').click();
  await expect(lab.at('current-step')).toContainText(WORDING.refusedTeller);
  await expect(lab.at('hand').getByTestId('wait-teller-1-teller-2')).toBeVisible();
  await lab.at('choose-teller-2').click();
  await expect(lab.at('wait-teller-1-teller-2')).toHaveCount(0);
  await lab.at('stop').click();
});

test('a move lets go of the entry that was picked, and the panels go on with the run', async ({ lab }) => {
  await lab.open(withAllOpen('/labs/concurrency?strategy=row-lock&schedule=by-hand&choices=buyer-1/begin%231&pace=instant'));
  await lab.at('run').click();
  await waits(lab);
  await lab.at('entry-3').click();
  await expect(lab.at('scrubber')).toHaveValue('3');
  await lab.at('choose-buyer-2').click();
  await expect(lab.at('hand').getByTestId('wait-graph')).toContainText('buyer-2 waits');
});

test('an actor who is to crash at its next step can be spared, and the charge is made once', async ({ lab }) => {
  await begins(lab, '/labs/duplicates?scenario=payments&strategy=none&schedule=by-hand&crash=consumer-1/ack%231');
  await choose(lab, 'publisher');
  await choose(lab, 'consumer-1');
  await expect(lab.at('hand-spare')).toHaveCount(0);
  await choose(lab, 'consumer-1');
  const before = lab.runId();
  await lab.at('hand-spare').click();
  await expect.poll(() => lab.runId()).not.toBe(before);
  await waits(lab);
  await expect(lab.at('choose-consumer-1')).toHaveText(WORDING.plainAck);
  await expect(lab.at('choose-consumer-1')).toBeFocused();
  await lab.at('hand-resume').click();
  await lab.ends();
  await lab.rules('no-double-charge', 'holds');
});
