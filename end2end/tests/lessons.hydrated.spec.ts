// Lessons: an answer starts a real run, and the run's record says who was right.
import { expect, test, type Lab } from './lab.js';

// With less motion a run is shown at once.
test.use({ contextOptions: { reducedMotion: 'reduce' } });

async function answers(lab: Lab, scene: number, answer: number): Promise<void> {
  await lab.at(`scene-${scene}`).getByTestId(`answer-${answer}`).click();
}

function answer(lab: Lab, scene: number, place: number) {
  return lab.at(`scene-${scene}`).getByTestId(`answer-${place}`);
}

async function says(lab: Lab, scene: number, words: RegExp): Promise<void> {
  await expect(lab.at(`scene-${scene}`).getByTestId('told')).toContainText(words);
}

test('an answer starts the run, a wrong one is corrected, and what happened is told', async ({ lab }) => {
  await lab.open('/lessons/lost-update');
  const scene = lab.at('scene-1');
  await expect(scene.getByTestId('told')).toHaveText('Your answer starts the run.');
  await expect(scene.getByText('a lost update')).toBeHidden();
  await answers(lab, 1, 1);
  await expect(answer(lab, 1, 1)).toHaveAttribute('aria-pressed', 'true');
  await says(lab, 1, /You said “One: the other one is too late”; the run says “Both/);
  await expect(answer(lab, 1, 1)).toHaveAttribute('data-mark', 'wrong');
  await expect(answer(lab, 1, 2)).toHaveAttribute('data-mark', 'right');
  await expect(scene.getByText('a lost update')).toBeInViewport();
  await expect(scene.locator('.verdict-head')).toContainText('Lost update');
  await expect(scene.locator('canvas')).toBeVisible();
  // A second answer changes nothing.
  await answer(lab, 1, 2).click({ force: true });
  await expect(answer(lab, 1, 1)).toHaveAttribute('aria-pressed', 'true');
});

test('whoever plays all of a lesson finds it ticked, and goes on to the next, or to its challenge', async ({ lab }) => {
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^0 of 15 done$/);
  await lab.at('lesson-versions').click();
  await lab.isAwake();
  await answers(lab, 1, 3);
  await says(lab, 1, /You were right: It changes nothing, and buyer 2 looks again/);
  await answers(lab, 2, 4);
  await says(lab, 2, /The answer is: More than seven./);
  await answers(lab, 3, 2);
  await says(lab, 3, /You were right/);
  await expect(lab.at('lesson-next')).toHaveText(/^Next: What was read counts, too$/);
  await lab.open('/lessons');
  await expect(lab.at('lessons-done')).toHaveText(/^1 of 15 done$/);
  await lab.page.getByRole('button', { name: 'Forget what I have done' }).click();
  await expect(lab.at('lessons-done')).toHaveText(/^0 of/);
  await lab.open('/lessons/lost-update');
  await lab.at('lesson-challenge').click();
  await expect(lab.at('challenge')).toContainText('Two buyers, one shelf');
});

test('a run of a lesson has a page of its own, and a workbench with it in the form', async ({ lab }) => {
  await lab.open('/lessons/two-systems');
  await answers(lab, 3, 2);
  await says(lab, 3, /You were right/);
  const scene = lab.at('scene-3');
  const opened = async (name: string) => {
    const [tab] = await Promise.all([lab.page.context().waitForEvent('page'), scene.getByRole('link', { name }).click()]);
    return tab;
  };
  const run = await opened('Step through this run');
  await expect(run).toHaveURL(/\/runs\//);
  await expect(run.getByTestId('verdict')).toContainText('No phantom');
  const form = await opened('Change it on the workbench');
  await expect(form.getByTestId('strategy')).toHaveValue('outbox-polling');
  await expect(form.getByTestId('crash')).toHaveValue('service-1/commit#1');
  await says(lab, 3, /You were right/);
});

test('a run is shown slowly enough to be followed, and whoever has seen enough goes to its end', async ({ lab }) => {
  await lab.page.emulateMedia({ reducedMotion: 'no-preference' });
  await lab.open('/lessons/lost-update');
  await answers(lab, 1, 2);
  const scene = lab.at('scene-1');
  await expect(scene.getByTestId('told')).toHaveText('Watch it happen.');
  await expect(scene.locator('.stage-caption')).toContainText(/buyer-. (reads|thinks|writes)/);
  await expect(scene.locator('.verdict-head')).toHaveCount(0);
  await scene.getByRole('button', { name: 'Show the end' }).click();
  await says(lab, 1, /You were right: Both/);
});

test('a lesson about two databases plays each of its runs on its own', async ({ lab }) => {
  await lab.open('/lessons/levels');
  await expect(lab.at('scene-1')).toContainText('Transaction only, on PostgreSQL');
  await answers(lab, 1, 2);
  await says(lab, 1, /You were right: It waits for buyer 1, and then writes/);
  await expect(lab.at('scene-2')).toContainText('Transaction only, on SQLite');
  await answers(lab, 2, 2);
  await says(lab, 2, /You were right: It refuses it/);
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
  await says(lab, 1, /You were right: Both go through/);
});

test('a lesson that is not there is said to be none', async ({ lab }) => {
  lab.watch.allow(/status of 404/);
  await lab.open('/lessons/nothing');
  await expect(lab.page.getByRole('heading', { level: 1 })).toHaveText('No such lesson');
});
