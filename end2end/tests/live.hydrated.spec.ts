// While a run goes on: what happens is told in words, and one button pauses it.
import { expect, test, workbench } from './lab.js';
import { offersNext, showsSentence } from './explained.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

const SLOW = workbench({ strategy: 'unprotected', schedule: 'seeded', pace: 'watch' });

test('each entry is told as it comes, and the bar pauses the run itself and lets it go on', async ({ lab }) => {
  await lab.open(SLOW);
  await lab.at('run').click();
  await expect(lab.page.locator('.diagram-caption')).toHaveText(WORDING.firstRequest);
  await expect(lab.page.locator('#stage-title')).toHaveText('Unprotected');
  await expect(lab.at('play-pause')).toHaveAccessibleName('Pause');
  await lab.at('play-pause').click();
  await expect(lab.at('hand')).toHaveAttribute('data-mover', 'hand');
  await expect(lab.at('play-pause')).toHaveAccessibleName('Play');
  await expect(lab.at('take-over')).toBeVisible();
  await lab.at('play-pause').click();
  await expect(lab.at('hand')).toHaveCount(0);
  await expect(lab.at('pace-watch')).toHaveAttribute('aria-pressed', 'true');
  await lab.at('pace-instant').click();
  await lab.ends();
  await expect(lab.page.locator('.diagram-hint')).toHaveText(
    'This is the decisive step of the run. Select a mark to see that step and its SQL.',
  );
});

test('in a live run the button stops everybody before the next step, and lets them go on', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'unprotected', schedule: 'live', pace: 'watch' }));
  await lab.at('run').click();
  await expect(lab.at('entry-3')).toBeVisible();
  await lab.at('play-pause').click();
  await expect(lab.at('play-pause')).toHaveAccessibleName('Play');
  await lab.at('pace-instant').click();
  await expect(lab.at('pace-instant')).toHaveAttribute('aria-pressed', 'true');
  await lab.at('play-pause').click();
  await lab.ends();
});

for (const schedule of ['seeded', 'live']) {
  test(`a pause of a ${schedule} run keeps the picked entry, and play goes on from that`, async ({ lab }) => {
    await lab.open(workbench({ strategy: 'unprotected', schedule, pace: 'watch', purchases: 9, quantity: 20 }));
    await lab.at('run').click();
    await expect(lab.at('entry-6')).toBeVisible();
    await lab.at('entry-3').click();
    await lab.at('play-pause').click();
    await expect(lab.at('connection')).toContainText('Paused');
    await expect(lab.at('scrubber')).toHaveValue('3');
    await lab.at('play-pause').click();
    await expect(lab.at('scrubber')).toHaveValue(/^[45]$/);
    await lab.at('stop').click();
  });

  test(`in a ${schedule} run that was paused the bar goes one step on, and pauses again`, async ({ lab }) => {
    await lab.open(workbench({ strategy: 'unprotected', schedule, pace: 'watch' }));
    await lab.at('run').click();
    await expect(lab.at('entry-3')).toBeVisible();
    await lab.at('play-pause').click();
    await expect(lab.at('connection')).toContainText('Paused');
    const before = Number(await lab.at('scrubber').inputValue());
    await lab.at('step-forward').click();
    await expect(async () => expect(Number(await lab.at('scrubber').inputValue())).toBeGreaterThan(before)).toPass();
    await expect(lab.at('connection')).toContainText('Paused');
    await expect(lab.state).toHaveAttribute('data-run-state', 'running');
    await lab.at('stop').click();
  });
}

test('a press on Run before the page lives starts the run as soon as it does', async ({ lab }) => {
  let press = () => {};
  const isPressed = new Promise<void>((resolve) => (press = resolve));
  await lab.page.route('**/*.wasm', async (route) => {
    await isPressed;
    await route.continue();
  });
  await lab.page.goto(workbench({ strategy: 'unprotected' }), { waitUntil: 'commit' });
  await lab.at('run').click({ noWaitAfter: true });
  press();
  const run = await lab.ends();
  expect(run.spec.strategy).toBe('unprotected');
  await expect(lab.page).not.toHaveURL(/start=/);
});

test('an address from elsewhere starts nothing', async ({ lab }) => {
  await lab.open(`${workbench({ strategy: 'unprotected' })}&start=1`);
  await expect(lab.page).not.toHaveURL(/start=/);
  await expect(lab.state).toHaveAttribute('data-run-state', 'idle');
});

test('a hand lets the relay of a live run crash, and nothing is lost', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=4&schedule=live&pace=brisk');
  await lab.at('run').click();
  await lab.at('crash-relay').click();
  const run = await lab.ends();
  const crashed = (await lab.api.journal(run.id)).filter(({ event }) => event.type === 'crashed');
  expect(crashed.map(({ actor }) => actor)).toEqual(['relay']);
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
});

test('whoever is to crash in a paused run says so until it has', async ({ lab }) => {
  await lab.open('/labs/concurrency?strategy=optimistic&buyers=3&purchases=20&quantity=100&schedule=live&pace=watch');
  await lab.at('run').click();
  await expect(lab.at('crash-buyer-3')).toBeVisible();
  await lab.at('play-pause').click();
  await expect(lab.at('connection')).toContainText('Paused');
  await lab.at('crash-buyer-3').click();
  await expect(lab.at('crash-buyer-3')).toHaveText(WORDING.willCrash);
  await lab.at('play-pause').click();
  await expect(lab.at('crash-buyer-3')).toHaveText(WORDING.crashBuyer);
  await lab.at('stop').click();
});

for (const way of ['same-moves', 'take-over', 'compare']) {
  test(`a crash by hand comes again after ${way}`, async ({ lab }) => {
    await lab.open('/labs/duplicates?strategy=none&payments=5&schedule=live&pace=brisk');
    await lab.at('run').click();
    await lab.at('crash-consumer-1').click();
    const run = await lab.ends();
    const crash = (await lab.api.journal(run.id)).find(({ event }) => event.type === 'crashed');
    await lab.at(way).click();
    await expect.poll(() => new URL(lab.page.url()).searchParams.get('crash')).toBe(`consumer-1/${crash?.step}`);
  });
}

test('a presentation has a way to stop a run', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=20&schedule=live&pace=watch&present=1');
  await lab.at('run').click();
  await expect(lab.at('outages')).toBeVisible();
  await lab.page.getByRole('button', { name: 'Stop' }).click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('a slider sets the load of the relay while the run goes on, by keyboard, too', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=6&schedule=live&pace=brisk');
  await lab.at('run').click();
  await lab.at('load-relay').fill('50');
  await lab.at('load-relay').press('ArrowRight');
  await lab.at('load-relay').press('ArrowRight');
  await expect(lab.at('outages')).toContainText('70 %');
  const run = await lab.ends();
  const set = (await lab.api.journal(run.id)).filter(({ event }) => event.type === 'load-set');
  expect(set.at(-1)?.event).toMatchObject({ actors: 'relay', percent: 70 });
  await expect(lab.at('price-slowed')).toBeVisible();
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
});

test('a standstill in a live run is shown while it lasts', async ({ lab }) => {
  await lab.open('/labs/concurrency?strategy=unprotected&buyers=1&pause=buyer-1/write%231&schedule=live&pace=watch');
  await lab.at('run').click();
  await expect(lab.page.locator('.diagram-caption')).toContainText(WORDING.pauseBegins);
  await expect(lab.state).toHaveAttribute('data-run-state', 'running');
});

test('the cure and the comparison meet the outage that a hand made', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=publish-after-commit&orders=2&schedule=live&pace=watch');
  await lab.at('run').click();
  await lab.at('cut-broker').click();
  await expect(lab.at('lift-broker')).toBeVisible();
  await lab.at('pace-instant').click();
  await lab.ends(90_000);
  await lab.rules('no-event-lost', 'broken');
  await expect(lab.page.locator('a[href^="/compare"][href*="cut"]')).toHaveCount(2);
  await offersNext(lab, lab.at('try-next'), /strategy=outbox-polling.*cut/);
  await lab.another(async () => {
    await lab.at('try-next').click();
    await lab.at('pace-instant').click();
  });
  await showsSentence(lab, lab.page.locator('.headline'), 'protection');
  await expect(lab.page.locator('.headline')).toContainText('relay');
});
