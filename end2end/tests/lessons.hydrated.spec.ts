// Lessons: an answer plays the rest of a real run, and the run's record says who was right.
import { expect, test, type Lab } from './lab.js';
import { invariantOf } from './explained.js';
import { WORDING } from './wording.js';

// With less motion a run is shown at once.
test.use({ contextOptions: { reducedMotion: 'reduce' } });

async function answers(lab: Lab, scene: number, answer: number): Promise<void> {
  await lab.at(`scene-${scene}`).getByTestId(`answer-${answer}`).click();
}

function answer(lab: Lab, scene: number, place: number) {
  return lab.at(`scene-${scene}`).getByTestId(`answer-${place}`);
}

/** The page marks this answer as the right one and repeats its text from the catalog. */
async function isRight(lab: Lab, scene: number, place: number): Promise<void> {
  const name = new URL(lab.page.url()).pathname.split('/').at(-1);
  const lesson = (await lab.api.catalog()).lessons.find((other) => other.name === name)!;
  await expect(answer(lab, scene, place)).toHaveAttribute('data-mark', 'right');
  await expect(lab.at(`scene-${scene}`).getByTestId('told')).toContainText(lesson.parts[scene - 1]!.answers[place - 1]!.text);
}

/** The same, and it is the answer that was given. */
async function wasRight(lab: Lab, scene: number, place: number): Promise<void> {
  await isRight(lab, scene, place);
  await expect(lab.at(`scene-${scene}`).getByTestId('told')).toContainText(WORDING.youWereRight);
}

test('an answer starts the run, a wrong one is corrected, and what happened is told', async ({ lab }) => {
  await lab.open('/lessons/lost-update');
  const scene = lab.at('scene-1');
  await expect(scene.getByTestId('told')).toHaveText(WORDING.answerStartsRun);
  await expect(scene.getByText('a lost update')).toBeHidden();
  await expect(scene.locator('[data-look="asked"]')).toHaveAttribute('data-actor', 'buyer-2');
  await answers(lab, 1, 1);
  await expect(answer(lab, 1, 1)).toHaveAttribute('aria-pressed', 'true');
  await isRight(lab, 1, 2);
  await expect(answer(lab, 1, 1)).toHaveAttribute('data-mark', 'wrong');
  await expect(answer(lab, 1, 2)).toHaveAttribute('data-mark', 'right');
  await expect(scene.getByText('a lost update')).toBeInViewport();
  await expect(scene.getByTestId('timeline-anomaly')).toHaveText(['lost update', 'oversold']);
  // A second answer changes nothing.
  await answer(lab, 1, 2).click({ force: true });
  await expect(answer(lab, 1, 1)).toHaveAttribute('aria-pressed', 'true');
});

test('whoever plays all of a lesson finds it ticked, and goes on to the next, or to its challenge', async ({ lab }) => {
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^0\D+17\D*$/);
  await lab.at('lesson-versions').click();
  await lab.isAwake();
  await answers(lab, 1, 3);
  await wasRight(lab, 1, 3);
  await answers(lab, 2, 4);
  await isRight(lab, 2, 3);
  await answers(lab, 3, 2);
  await wasRight(lab, 3, 2);
  const { lessons, challenges } = await lab.api.catalog();
  await expect(lab.at('lesson-next')).toContainText(lessons.find(({ name }) => name === 'two-rows')!.title);
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^1\D+17\D*$/);
  lab.page.once('dialog', (dialog) => dialog.accept());
  await lab.page.getByRole('button', { name: WORDING.forgetLessons }).click();
  await expect(lab.at('lessons-done')).toHaveText(/^0 of/);
  await lab.open('/lessons/lost-update');
  await lab.at('lesson-challenge').click();
  await expect(lab.at('challenge')).toContainText(challenges.find(({ name }) => name === 'two-buyers')!.title);
});

test('a run of a lesson can be stepped through, and changed in the form', async ({ lab }) => {
  await lab.open('/lessons/two-systems');
  await answers(lab, 3, 2);
  await wasRight(lab, 3, 2);
  const scene = lab.at('scene-3');
  const opened = async (name: string) => {
    const [tab] = await Promise.all([lab.page.context().waitForEvent('page'), scene.getByRole('link', { name }).click()]);
    return tab;
  };
  const run = await opened(WORDING.stepThrough);
  await expect(run).toHaveURL(/run=/);
  await expect(run.getByTestId('verdict')).toContainText((await invariantOf(lab, 'no-phantom')).title);
  const form = await opened(WORDING.changeIt);
  await expect(form.getByTestId('strategy')).toHaveValue('outbox-polling');
  await expect(form.getByTestId('crash')).toHaveValue('service-1/commit#1');
  await wasRight(lab, 3, 2);
});

test('a run is shown slowly enough to be followed, and whoever has seen enough goes to its end', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'no-preference' });
  await lab.page.clock.install();
  await lab.open('/lessons/lost-update');
  const scene = lab.at('scene-1');
  await expect(scene.getByTestId('run-timeline')).toBeVisible();
  await lab.page.clock.pauseAt(Date.now() + 60_000);
  await answers(lab, 1, 2);
  await expect(scene.getByTestId('told')).toHaveText(WORDING.watchIt);
  await expect(scene.getByTestId('timeline-step').last()).toHaveText('writes 0');
  await expect(scene.getByTestId('timeline-anomaly')).toHaveCount(0);
  await scene.getByRole('button', { name: WORDING.showTheEnd }).click();
  await wasRight(lab, 1, 2);
});

test('a lesson about two databases plays each of its runs on its own', async ({ lab }) => {
  await lab.open('/lessons/levels');
  await expect(lab.at('scene-1')).toContainText('Transaction only, on PostgreSQL');
  await answers(lab, 1, 2);
  await wasRight(lab, 1, 2);
  await expect(lab.at('scene-2')).toContainText('Transaction only, on SQLite');
  await answers(lab, 2, 2);
  await wasRight(lab, 2, 2);
});

test('a room sees a lesson in large type, and the address keeps that', async ({ lab }) => {
  await lab.open('/lessons/lost-update');
  const question = lab.at('scene-1').getByRole('heading').first();
  const size = () => question.evaluate((heading) => parseFloat(getComputedStyle(heading).fontSize));
  const before = await size();
  await lab.page.keyboard.press('p');
  await expect.poll(size).toBeGreaterThan(before);
  await lab.page.keyboard.press('Escape');
  await expect.poll(size).toBe(before);
  await lab.open('/lessons/lost-update?present=1');
  await expect.poll(size).toBeGreaterThan(before);
});

test('the keyboard answers as well', async ({ lab }) => {
  await lab.open('/lessons/two-rows');
  await answer(lab, 1, 2).focus();
  await lab.page.keyboard.press('Enter');
  await wasRight(lab, 1, 2);
});

test('a lesson that is not there is said to be none', async ({ lab }) => {
  lab.watch.allow(/status of 404/);
  await lab.open('/lessons/nothing');
  await expect(lab.page.getByRole('heading', { level: 1 })).toHaveText(WORDING.noSuchLesson);
});
