// While a run goes on: what happens is told in words, and one button pauses it.
import { expect, test, workbench } from './lab.js';
import { offersNext, showsSentence } from './explained.js';
import { WORDING } from './wording.js';

test.use({ detail: 'all' });

const SLOW = workbench({ strategy: 'unprotected', schedule: 'seeded', pace: 'watch' });

test('each entry is told as it comes, and the bar pauses the run itself and lets it go on', async ({ lab }) => {
  await lab.open(SLOW);
  await lab.at('run').click();
  await expect(lab.at('current-step')).toHaveText(WORDING.firstRequest);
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
  await expect(lab.page.locator('.caption-hint')).toHaveText(
    'This is the decisive step of the run. Select a step to see its SQL.',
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

test('a live run shows a crash that the API injects, and nothing is lost', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=4&schedule=live&pace=brisk');
  await lab.api.move(await lab.starts(), { kind: 'crash', actor: 'relay' });
  const run = await lab.ends();
  const crashed = (await lab.api.journal(run.id)).filter(({ event }) => event.type === 'crashed');
  expect(crashed.map(({ actor }) => actor)).toEqual(['relay']);
  await expect(lab.at('entries').locator('[data-event="crashed"]')).toContainText('relay');
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
});

for (const way of ['same-moves', 'take-over', 'compare']) {
  test(`an injected crash comes again after ${way}`, async ({ lab }) => {
    await lab.open('/labs/duplicates?strategy=none&payments=5&schedule=live&pace=brisk');
    await lab.api.move(await lab.starts(), { kind: 'crash', actor: 'consumer-1' });
    const run = await lab.ends();
    const crash = (await lab.api.journal(run.id)).find(({ event }) => event.type === 'crashed');
    await lab.at(way).click();
    await expect.poll(() => new URL(lab.page.url()).searchParams.get('crash')).toBe(`consumer-1/${crash?.step}`);
  });
}

test('a presentation has a way to stop a run', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=20&schedule=live&pace=watch&present=1');
  await lab.starts();
  await lab.page.getByRole('button', { name: 'Stop' }).click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('the metrics of a live run say that its load was reduced', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=outbox-polling&orders=6&schedule=live&pace=brisk');
  await lab.api.move(await lab.starts(), { kind: 'load', actors: 'relay', percent: 70 });
  await lab.ends();
  await expect(lab.at('price-slowed')).toBeVisible();
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
  // The list renders only the entries in view, and follows the scrubber.
  const journal = await lab.api.journal(await lab.runId());
  const position = journal.findIndex((entry) => JSON.stringify(entry).includes('"load-set"')) + 1;
  await lab.at('scrubber').fill(String(position));
  await expect(lab.at('entries').locator('[data-event="load-set"]')).toContainText('relay is set to 70 %');
});

test('a standstill in a live run is shown while it lasts', async ({ lab }) => {
  await lab.open('/labs/concurrency?strategy=unprotected&buyers=1&pause=buyer-1/write%231&schedule=live&pace=watch');
  await lab.at('run').click();
  await expect(lab.at('current-step')).toContainText(WORDING.pauseBegins);
  await expect(lab.state).toHaveAttribute('data-run-state', 'running');
});

test('the cure and the comparison meet the outage that the API injected', async ({ lab }) => {
  await lab.open('/labs/outbox?strategy=publish-after-commit&orders=2&schedule=live&pace=watch');
  await lab.api.move(await lab.starts(), { kind: 'inject', port: 'broker', manner: 'cut' });
  await expect(lab.at('timeline-band')).toHaveAttribute('data-kind', 'outage');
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
