// The short track of the path, and the order in which the path teaches and asks.
import { readFileSync } from 'node:fs';
import { AxeBuilder } from '@axe-core/playwright';
import { answerTo } from './incident-answers.js';
import { INCIDENTS } from './inventory.js';
import { expect, test, type Lab } from './lab.js';
import { Server } from './server.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/** A busy machine slows a play or a grade. */
const SLOW = { timeout: 100_000 };
/** Four scenes, their exercises, and the incidents. */
const STEPS = 8 + INCIDENTS.length;

/** Presses a scene's primary button until it has led to the exercise. */
async function playScene(lab: Lab): Promise<void> {
  await expect(lab.at('path-guide')).toBeVisible();
  // The label is read and pressed in one task, because a verdict can change it at any moment.
  await lab.page.waitForFunction(() => {
    const button = document.querySelector<HTMLElement>('[data-testid=result-next]')!;
    return button.innerText.startsWith('Next exercise') || button.click();
  }, null, { polling: 200, ...SLOW });
  await lab.at('result-next').click();
  await expect(lab.at('exercise')).toHaveAttribute('data-phase', 'ready', SLOW);
}

async function solveExercise(lab: Lab, name: string): Promise<void> {
  const file = readFileSync(new URL(`../../server/src/exercises/built-in/${name}.sql`, import.meta.url), 'utf8');
  await lab.at('exercise-tab-fix').click();
  await lab.at('exercise-sql').fill(/^-- @answer .*\n([^]*?)(?=^-- @)/m.exec(file)![1]!);
  await lab.at('exercise-check').click();
  await lab.at('path-next').click(SLOW);
}

test('Learn offers the essentials first, and home continues on them', async ({ lab, page }) => {
  await lab.open('/lessons');
  await expect(page.locator('.path-duration')).toHaveText([/1 hour/, /\d hours/]);
  await page.locator('main a').first().click();
  await expect(lab.at('path-done')).toHaveText(`0 of ${STEPS} done`);
  await lab.isAwake();
  await lab.at('path-next').click();
  await playScene(lab);
  await lab.open('/');
  await expect(lab.at('path-next')).toHaveAttribute('href', '/exercises/lost-update?path=essentials');
});

test('exercises are numbered along the path, and the deadlock follows its lesson', async ({ lab, page }) => {
  await lab.open('/lessons');
  const links = page.locator('.topic-practice > ul [data-testid^="exercise-"]');
  const onPath = await links.evaluateAll((all) => all.map((link) => link.getAttribute('href')));
  expect(onPath).toContain('/exercises/inbox');
  await expect(page.locator('article', { has: lab.at('lesson-two-rows') }).getByTestId('exercise-deadlock')).toBeVisible();
  await lab.open('/exercises');
  const listed = await page.locator('.exercise-cards a').evaluateAll((all) => all.map((link) => link.getAttribute('href')));
  expect(listed.filter((address) => onPath.includes(address))).toEqual(onPath);
});

test('the essentials are solved without PostgreSQL, and count on the full path', async ({ lab, page }) => {
  test.setTimeout(600_000);
  const own = await Server.start(['--no-temporary-postgres']);
  lab.watch.allow(new RegExp(`foreign request: \\w+://${own.host}`));
  try {
    await lab.open(`${own.url}/lessons?path=essentials`);
    expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
    await lab.at('path-next').click();
    for (const exercise of ['lost-update', 'out-of-order', 'inbox', 'outbox']) {
      await playScene(lab);
      await solveExercise(lab, exercise);
    }
    for (const { name } of INCIDENTS) {
      await expect(page).toHaveURL(new RegExp(`${name}.*case=`), SLOW);
      const { fix, isEssential } = answerTo(name, Number(new URL(page.url()).searchParams.get('case')));
      expect(isEssential, page.url()).toBe(true);
      await page.locator(`[data-fix=${fix}]`).click(SLOW);
      await lab.at('path-next').click(SLOW);
    }
    await expect(page.locator('[data-column=Symptom]').first()).toContainText('Stock');
    await lab.isAwake();
    await expect(lab.at('path-ending')).toHaveAttribute('data-finished', 'true');
    await expect(lab.at('path-summary').locator('tbody').first().locator('[scope=row]')).toHaveCount(4);
    await page.getByRole('link', { name: 'Your progress' }).click();
    await expect(lab.at('path-done')).toHaveText(`${STEPS} of ${STEPS} done`);
    await lab.at('path-full').click();
    await expect(lab.at('path-done')).toHaveText(new RegExp(`^${4 + INCIDENTS.length} of`));
  } finally {
    await own.stop();
  }
});

test('a delivery by hand finishes its scene, and leads on along the essentials', async ({ lab, page }) => {
  await lab.open('/dashboard?scene=late-event&deliver=1&path=essentials');
  for (const [delivered, version] of [1, 3, 2].entries()) {
    await lab.at(`deliver-${version}`).click();
    await expect(lab.at('deliver')).toHaveAttribute('data-steps', String(delivered + 1));
  }
  await lab.at('deliver-next').click();
  await lab.at('deliver-next').filter({ hasText: 'Next exercise' }).click(SLOW);
  await expect(page).toHaveURL(/out-of-order\?path=essentials/);
  await lab.isAwake();
  await lab.open('/lessons?path=1');
  await expect(lab.at('essentials-done')).toHaveText(/^1 of/);
});

test('a scene asks for a prediction before its introduction, and grades it after the play', async ({ lab }) => {
  await lab.open('/dashboard?scene=second-delivery&path=essentials');
  const [introduction, grade] = [lab.at('path-guide').locator('p').first(), lab.at('scene-prediction').locator('[data-right]')];
  await expect(introduction).toBeHidden();
  await lab.at('scene-predict-1').click();
  await expect(introduction).toBeVisible();
  await expect(grade).toHaveAttribute('data-right', 'false', SLOW);
  await expect(grade).toContainText('two');
});

test('the essentials stay the path after any detour, until the learner chooses the full one', async ({ lab, page }) => {
  const heading = page.getByRole('heading', { level: 1 });
  const goToLearn = async (): Promise<void> => {
    await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Learn' }).click();
    await page.waitForURL('/lessons');
    await lab.isAwake();
  };
  await lab.open('/lessons?path=essentials');
  for (const detour of ['/glossary', '/recipes/inbox', '/labs/outbox', '/lessons/versions']) {
    await lab.open(detour);
    await goToLearn();
    await expect(heading, detour).toContainText('The essentials');
  }
  await lab.at('path-full').click();
  await expect(lab.at('path-essentials')).toBeVisible();
  await lab.isAwake();
  await goToLearn();
  await expect(lab.at('path-essentials')).toBeVisible();
});
