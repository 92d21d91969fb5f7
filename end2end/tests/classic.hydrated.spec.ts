// The first minute of a stranger: two clicks, a broken row, the proof, and the cure on the same bad luck.
import { CLASSIC_ADDRESS, expect, test, withAllOpen, workbench } from './lab.js';
import { offersNext } from './explained.js';
import { proofCaption, WORDING } from './wording.js';

test('two clicks from home break a real row, and show the proof', async ({ lab }) => {
  await lab.open('/');
  await lab.at('open-labs').click();
  await lab.breakLink('concurrency').click();
  await lab.page.waitForURL(/\/labs\/concurrency\?.*run=/);
  await lab.isAwake();
  // On a busy machine the run may have ended before the page's scripts run.
  await expect(lab.page.locator('#outcome')).toBeInViewport({ ratio: 1 });
  await expect(lab.at('timeline-step').first()).toBeVisible();
  const run = await lab.ends();
  expect(run.entries).toBeLessThanOrEqual(14);
  await lab.rules('no-lost-update', 'broken');
  await lab.rules('no-oversell', 'broken');
  await lab.at('show-first').click();
  await expect(lab.at('entries').locator('.is-lit')).not.toHaveCount(0);
});

test('while a run lasts, the place of the verdict says what to look for', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS.replace('pace=instant', 'pace=watch'));
  await lab.at('run').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'running');
  await expect(lab.at('connection')).toHaveAttribute('data-state', 'live');
  await expect(lab.page.locator('#outcome')).toContainText(WORDING.lookFor);
});

test('a lost update and an oversale are each proved by three to six entries', async ({ lab }) => {
  const run = await lab.breaks();
  for (const invariant of ['no-lost-update', 'no-oversell']) {
    await lab.rules(invariant, 'broken');
    const judgement = run.verdict!.judgements.find((other) => other.invariant === invariant)!;
    const proof = lab.judgement(invariant).getByTestId('evidence').locator('li');
    await expect(proof).toHaveText(judgement.evidence!.map(({ seq, sentence }) => `${seq}${sentence}`));
    expect(await proof.count()).toBeGreaterThanOrEqual(3);
    expect(await proof.count()).toBeLessThanOrEqual(6);
  }
  await lab.rules('no-wrong-refusal', 'holds');
  await lab.rules('every-request-answered', 'holds');
});

test('"show me" lights the proof piece by piece, in order, each with its sentence', async ({ lab }) => {
  const run = await lab.breaks();
  const { evidence } = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-oversell')!;
  await lab.at('show-me-no-oversell').click();
  const lit = lab.at('entries').locator('.is-lit');
  const caption = lab.at('current-step');
  for (const [place, { seq, sentence }] of evidence!.entries()) {
    await expect(caption).toHaveText(proofCaption(WORDING.oversold, place + 1, evidence!.length, seq, sentence));
    await expect(lit).toHaveCount(place + 1);
    await expect(lab.at(`entry-${seq}`)).toHaveClass(/is-lit/);
  }
});

test('whoever is shown the proof may stop it, and go one piece back and on', async ({ lab }) => {
  const run = await lab.breaks();
  const { evidence } = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-lost-update')!;
  const caption = lab.at('current-step');
  const says = (place: number) =>
    expect(caption).toHaveText(proofCaption(WORDING.lostUpdate, place, evidence!.length, evidence![place - 1]!.seq, evidence![place - 1]!.sentence));
  await lab.at('show-me-no-lost-update').click();
  await says(2);
  await lab.at('play-pause').click();
  await lab.at('step-back').click();
  await says(1);
  await lab.at('step-forward').click();
  await lab.at('step-forward').click();
  await says(3);
  await expect(lab.at('entries').locator('.is-lit')).toHaveCount(3);
});

test('"show me" lights all of the proof at once for those who want less motion', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'reduce' });
  const run = await lab.breaks();
  const { evidence } = run.verdict!.judgements.find(({ invariant }) => invariant === 'no-lost-update')!;
  await lab.at('show-me-no-lost-update').click();
  await expect(lab.at('entries').locator('.is-lit')).toHaveCount(evidence!.length, { timeout: 1_000 });
});

test('a piece of the proof picks its entry', async ({ lab }) => {
  await lab.breaks();
  const proof = lab.judgement('no-lost-update').getByTestId('evidence').getByRole('button');
  const seq = await proof.last().locator('.seq').textContent();
  await proof.last().click();
  await expect(lab.at(`entry-${seq}`)).toHaveAttribute('aria-selected', 'true');
  await expect(lab.at('inspector')).toContainText(`Entry ${seq}`);
});

test('the cure holds in the order that broke the classic', async ({ lab }) => {
  await lab.breaks();
  const order = new URL(lab.page.url()).searchParams.get('choices');
  await offersNext(lab, lab.at('try-next'), /strategy=optimistic/);
  const cured = await lab.another(() => lab.at('try-next').click());
  expect(cured.spec.strategy).toBe('optimistic');
  expect(new URL(lab.page.url()).searchParams.get('choices')).toBe(order);
  await expect(lab.at('strategy')).toHaveValue('optimistic');
  for (const { invariant } of cured.verdict!.judgements) await lab.rules(invariant, 'holds');
  await expect(lab.at('verdict')).toContainText(WORDING.allHold);
  await expect(lab.at('try-next')).toContainText('Next: ');
});

test('the way back leads from the cure to the run that it cured', async ({ lab }) => {
  const { id } = await lab.breaks();
  await lab.another(() => lab.at('try-next').click());
  expect(lab.runId()).not.toBe(id);
  await lab.page.goBack();
  await expect(lab.at('strategy')).toHaveValue('unprotected');
  await lab.isAwake();
  expect(lab.runId()).toBe(id);
  await lab.rules('no-lost-update', 'broken');
});

test('the cure of a seeded run repeats its order as a recorded one, and holds', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'unprotected', buyers: 4, quantity: 2, schedule: 'seeded', seed: 7 }));
  await lab.run();
  await lab.rules('no-lost-update', 'broken');
  const cured = await lab.another(() => lab.at('try-next').click());
  expect(cured.spec.schedule).toMatchObject({ kind: 'recorded' });
  await expect(lab.at('schedule')).toHaveValue('recorded');
  for (const { invariant } of cured.verdict!.judgements) await lab.rules(invariant, 'holds');
});

test('whoever pressed Run with the pointer pauses with Space, and does not run it once more', async ({ lab }) => {
  await lab.open(withAllOpen(CLASSIC_ADDRESS.replace('pace=instant', 'pace=watch')));
  await lab.at('run').click();
  await expect(lab.at('entry-3')).toBeVisible();
  const run = lab.runId();
  await lab.page.keyboard.press('Space');
  await expect(lab.at('play-pause')).toHaveAccessibleName('Play');
  expect(lab.runId()).toBe(run);
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
});

test('a run is stopped by its button, and nothing is decided about it', async ({ lab }) => {
  await lab.open(withAllOpen(CLASSIC_ADDRESS.replace('pace=instant', 'pace=watch')));
  await lab.at('run').click();
  await expect(lab.at('run')).toHaveAttribute('aria-disabled', 'true');
  await expect(lab.at('entry-3')).toBeVisible();
  await lab.at('stop').click();
  await expect(lab.state).toHaveAttribute('data-run-state', 'interrupted');
  for (const invariant of ['no-lost-update', 'no-oversell']) await lab.rules(invariant, 'undecided');
  await expect(lab.at('entries')).toContainText(WORDING.runCutOff);
  await expect(lab.at('run')).toHaveAttribute('aria-disabled', 'false');
  expect((await lab.api.run(lab.runId())).state).toBe('interrupted');
});

test('what was said before the run is answered by the entry that settles it', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.at('predict-it-holds').click();
  await expect(lab.at('predict-it-holds')).toHaveAttribute('aria-pressed', 'true');
  await lab.run();
  await expect(lab.at('answer')).toContainText(WORDING.wrongGuess);
  await lab.at('answer').getByRole('button').click();
  await expect(lab.at('inspector')).not.toContainText(WORDING.pickAnEntry);
  // The cure is another run, of which nothing was said.
  await lab.another(() => lab.at('try-next').click());
  await expect(lab.at('answer')).toHaveCount(0);
});

test('what was said stays with its run through a reload and through Back', async ({ lab }) => {
  await lab.open(CLASSIC_ADDRESS);
  await lab.at('predict-it-holds').click();
  await lab.run();
  await lab.page.reload();
  await expect(lab.at('answer')).toContainText(WORDING.wrongGuess);
  await lab.another(() => lab.at('try-next').click());
  await expect(lab.at('answer')).toHaveCount(0);
  await lab.page.goBack();
  await expect(lab.at('answer')).toContainText(WORDING.wrongGuess);
});
