// Challenges: each kind is solved as a visitor would, and what is no solution is told as such.
import { expect, test, type Lab } from './lab.js';
import { invariantOf } from './explained.js';
import { WORDING } from './wording.js';

async function takes(lab: Lab, name: string): Promise<void> {
  await lab.open('/challenges');
  await lab.at(`challenge-${name}`).click();
  await expect(lab.at('challenge')).toBeVisible();
  await lab.isAwake();
  await lab.at('pace').selectOption('instant');
}

async function says(lab: Lab, outcome: 'solved' | 'not-yet', words: RegExp | string): Promise<void> {
  await expect(lab.at('challenge-outcome')).toHaveAttribute('data-outcome', outcome);
  await expect(lab.at('challenge-outcome')).toContainText(words);
}

/** Lets these actors move, one after the other, and the run end by itself. */
async function moves(lab: Lab, actors: string[]): Promise<void> {
  await lab.at('run').click();
  await goesOn(lab, actors);
}

/** The same in a run that has begun. */
async function goesOn(lab: Lab, actors: string[]): Promise<void> {
  for (const actor of actors) {
    await expect(lab.at('hand')).toHaveAttribute('data-mover', 'hand');
    const offer = (await lab.at('hand').getAttribute('data-offer'))!;
    await lab.at(`choose-${actor}`).click();
    await expect(lab.at('hand').and(lab.page.locator(`[data-offer="${offer}"]`))).toHaveCount(0);
  }
  await lab.ends();
}

test('an order that breaks the promise solves a challenge, and the browser remembers it', async ({ lab }) => {
  await takes(lab, 'two-buyers');
  await moves(lab, ['buyer-1', 'buyer-1', 'buyer-2']);
  await says(lab, 'not-yet', WORDING.stillHolds);
  await lab.page.getByRole('link', { name: WORDING.tryAgain }).click();
  await expect(lab.at('challenge-outcome')).toHaveCount(0);
  await lab.isAwake();
  await goesOn(lab, ['buyer-1', 'buyer-2', 'buyer-1', 'buyer-2']);
  await says(lab, 'solved', WORDING.oneWriteLost);
  await lab.at('challenge-next').click();
  await expect(lab.at('challenge')).toContainText('Challenge 2');
  await lab.open('/challenges');
  await expect(lab.at('challenges-solved')).toHaveText(/^1\D+\d+\D*$/);
  await lab.page.getByRole('button', { name: WORDING.forgetChallenges }).click();
  await expect(lab.at('challenges-solved')).toHaveText(/^0 of/);
});

test('the crash points below a run keep the challenge', async ({ lab }) => {
  await takes(lab, 'nobody-was-told');
  await lab.run();
  await says(lab, 'not-yet', WORDING.stillHolds);
  await lab.another(() => lab.at('crash-points').getByRole('link', { name: 'service-1/publish#1' }).click());
  await says(lab, 'solved', WORDING.isBroken);
});

test('the crashes to choose from are in sight after a run, and again after one that did not do it', async ({ lab }) => {
  await takes(lab, 'money-for-nothing');
  await lab.run();
  const points = lab.at('crash-points').getByRole('link');
  await expect(points.last()).toBeInViewport({ ratio: 1 });
  await expect(lab.at('another-crash')).toHaveCount(0);
  await lab.another(() => points.first().click());
  await says(lab, 'not-yet', WORDING.stillHolds);
  await lab.another(() => lab.at('another-crash').click());
  await expect(points.last()).toBeInViewport({ ratio: 1 });
});

test('whoever chooses the moves of a challenge has its aim beside them', async ({ lab }) => {
  await takes(lab, 'overtaken');
  await lab.at('run').click();
  await expect(lab.at('hand').getByTestId('aim')).toHaveText(WORDING.challengeAim);
  await expect(lab.at('tray')).toHaveCount(0);
});

test('on a phone the standstills to choose from stand right below the answer', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 390, height: 844 });
  await takes(lab, 'the-holder-sleeps');
  await lab.run();
  await expect(lab.at('crash-points-buyer-1/write#1')).toBeInViewport({ ratio: 1 });
  await expect(lab.at('another-crash')).toHaveCount(0);
  await lab.another(() => lab.at('crash-points-buyer-1/release#1').click());
  await expect(lab.at('another-crash')).toHaveText(WORDING.choosePausesAgain);
});

test('the last challenge is solved stage by stage, and a weak stage is named', async ({ lab }) => {
  await takes(lab, 'the-whole-way');
  await expect(lab.at('strategy')).toBeHidden();
  await lab.run();
  await lab.page.getByRole('button', { name: WORDING.chooseAgain }).click();
  await expect(lab.at('knob-request')).toBeFocused();
  await lab.at('knob-request').selectOption('claimed');
  await lab.at('knob-handed_on').selectOption('outbox');
  await lab.at('knob-receipt').selectOption('by-inbox');
  await lab.run();
  await says(lab, 'not-yet', WORDING.luckyQueue);
  await lab.at('knob-queue').selectOption({ index: 1 });
  await lab.run();
  await says(lab, 'solved', WORDING.everythingHeld);
});

test('standstills are named in the form, and no more than there are', async ({ lab }) => {
  await takes(lab, 'the-holder-sleeps');
  await lab.at('pause').fill('buyer-1/write#1,buyer-2/write#1');
  await lab.run();
  await says(lab, 'not-yet', WORDING.tooManyPauses);
  await lab.at('pause').fill('buyer-1/write#1');
  await lab.run();
  await says(lab, 'solved', WORDING.isBroken);
});

test('standstills are chosen from the steps of the run, as long as one is left', async ({ lab }) => {
  await takes(lab, 'the-late-fence');
  await lab.run();
  const stands = (step: string) => lab.another(() => lab.at(`crash-points-${step}`).click());
  await stands('buyer-1/release#1');
  await stands('buyer-2/release#1');
  await says(lab, 'not-yet', WORDING.stillHolds);
  await expect(lab.at('crash-points')).toHaveCount(0);
  await lab.another(() => lab.at('another-crash').click());
  await stands('buyer-1/write#1');
  await stands('buyer-2/write#1');
  await says(lab, 'solved', WORDING.isBroken);
});

test('a crash that never comes is no solution, and the answer is not offered beside the challenge', async ({ lab }) => {
  await takes(lab, 'half-an-order');
  await lab.at('crash').fill('coordinator-1/publish#1');
  await lab.run();
  await says(lab, 'not-yet', WORDING.crashNeverCame);
  await expect(lab.at('try-next')).toHaveCount(0);
  await expect(lab.at('same-moves')).toHaveCount(0);
});

test('another strategy keeps what is to be kept, unless it is lucky or the situation was changed', async ({ lab }) => {
  await takes(lab, 'charged-once');
  await lab.run();
  await says(lab, 'not-yet', (await invariantOf(lab, 'no-double-charge')).title);
  await lab.at('strategy').selectOption('dedup-then-effect');
  await lab.run();
  await says(lab, 'not-yet', WORDING.luckyDedup);
  await expect(lab.page.getByRole('button', { name: WORDING.chooseStrategy })).toBeVisible();
  await lab.at('strategy').selectOption('inbox');
  await lab.run();
  await says(lab, 'solved', WORDING.everythingHeld);
  await expect(lab.at('knob-payments')).toBeHidden();
  await lab.page.getByText(WORDING.allSettings).click();
  await lab.at('knob-payments').fill('2');
  await lab.run();
  await says(lab, 'not-yet', WORDING.settingsChanged);
});

test('a challenge that is not there is said to be none', async ({ lab }) => {
  await lab.open('/labs/concurrency?challenge=fly');
  await expect(lab.at('challenge')).toContainText(WORDING.noSuchChallenge);
});

test('looking at a strategy for another situation changes nothing that is given', async ({ lab }) => {
  await takes(lab, 'charged-once');
  await lab.at('strategy').selectOption({ label: 'Idempotency key' });
  await lab.at('run').click();
  await expect(lab.at('run-problem')).toContainText(WORDING.otherSituation);
  await lab.at('strategy').selectOption('inbox');
  await lab.at('run').click();
  await says(lab, 'solved', /Solved/);
});
