// The pictures of the lessons' questions: what they show before and after the answer, and what stands in for them.
import { AxeBuilder } from '@axe-core/playwright';
import type { Locator } from '@playwright/test';
import { expect, test, type Lab } from './lab.js';
import { Server } from './server.js';
import { sharedMarkdown } from './share.js';
import { WORDING } from './wording.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/** Plays a question's run without a guess. */
async function play(lab: Lab, number: number): Promise<Locator> {
  const scene = lab.at(`scene-${number}`);
  await scene.locator('.answers > :last-child').click();
  await expect(scene.locator('[data-mark="right"]')).toBeVisible();
  return scene;
}

test('every question stops before its result, and no place is mostly right', async ({ lab }) => {
  test.setTimeout(600_000);
  const places: number[] = [];
  for (const { name, parts } of (await lab.api.catalog()).lessons) {
    await lab.open(`/lessons/${name}`);
    for (let number = 1; number <= parts.length; number += 1) {
      const picture = lab.at(`scene-${number}`).getByTestId('question-picture');
      await expect(picture.getByTestId('timeline-step').last(), `${name}/${number}`).toHaveAttribute('data-look', 'asked');
      await expect(picture.locator('[data-cause], [data-wrong]')).toHaveCount(0);
      await expect(lab.at(`scene-${number}`).getByTestId('share')).toHaveCount(0);
      const scene = await play(lab, number);
      const unnamed = picture.locator('[data-look="asked"], [data-look="gap"], [data-look="folded"]');
      await expect(unnamed, `${name}/${number}`).toHaveCount(0);
      const answers = scene.locator('.answers > button');
      places.push(await answers.evaluateAll((all) => all.findIndex((answer) => answer.dataset.mark === 'right')));
    }
  }
  // More than half of the questions have only two answers.
  for (const place of [0, 1, 2]) expect(places.filter((other) => other === place).length).toBeLessThan(0.55 * places.length);
});

test('the verdict and Share come with the answer, and go with it', async ({ lab }) => {
  await lab.open('/lessons/lost-update');
  const scene = await play(lab, 1);
  const headline = scene.getByTestId('question-outcome').locator('b');
  await expect(headline).toHaveText(/^Broken: No lost update/);
  expect(await sharedMarkdown(scene)).toContain(`## ${await headline.textContent()}`);
  await scene.getByRole('button', { name: 'Answer again' }).click();
  await expect(scene.getByTestId('share')).toHaveCount(0);
});

test('backlogs of 2 and 10 share one scale', async ({ lab }) => {
  await lab.open('/lessons/in-line');
  const scene = await play(lab, 2);
  const peak = (partition: number): Promise<number> =>
    scene
      .getByRole('group', { name: `partition ${partition}` })
      .locator('p')
      .evaluateAll((values) => Math.max(...values.map((value) => Number(value.style.getPropertyValue('--share')))));
  expect([await peak(0), await peak(1)]).toEqual([0.2, 1]);
});

test('a compensation points back at its step, and axe finds nothing', async ({ lab, page }) => {
  await lab.open('/lessons/undo');
  const scene = await play(lab, 4);
  await expect(scene.locator('[data-look="undo"]')).toContainText('releases');
  await expect(scene.locator('[data-arrow="undone"]')).toContainText('reserves');
  await scene.getByRole('radio').first().press('Space');
  await expect(scene.getByTestId('timeline-details').filter({ visible: true })).toContainText('insert into reservations');
  await play(lab, 3);
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
  await page.setViewportSize({ width: 390, height: 844 });
  await page.emulateMedia({ colorScheme: 'dark' });
  expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);
});

test('a failed recording says so, and its retry keeps the answer', async ({ lab, page }) => {
  lab.watch.allow(/status of 503/);
  await page.route('**/lessons/lost-update', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace('id="recording-lost-update/1"', '') });
  });
  const failure = { status: 503, json: { detail: 'The disk is full.' } };
  await page.route('**/question-runs/lost-update/1', (route) => route.fulfill(failure), { times: 1 });
  await lab.open('/lessons/lost-update');
  const scene = lab.at('scene-1');
  await expect(scene.getByRole('alert')).toContainText(failure.json.detail);
  await scene.getByTestId('answer-2').click();
  await scene.getByTestId('question-retry').click();
  await expect(scene.getByTestId('told')).toContainText(WORDING.youWereRight);
  await expect(scene.getByTestId('run-timeline')).toBeVisible();
});

test('without PostgreSQL its question is answered, and says how to run it', async ({ lab }) => {
  const own = await Server.start(['--no-temporary-postgres']);
  lab.watch.allow(new RegExp(`foreign request: http://${own.host}`));
  try {
    await lab.open(`${own.url}/lessons/levels`);
    const scene = lab.at('scene-1');
    await expect(scene.getByTestId('lacked')).toContainText('--engine');
    await scene.getByTestId('answer-2').click();
    await expect(scene.getByTestId('told')).toContainText(WORDING.youWereRight);
  } finally {
    await own.stop();
  }
});
