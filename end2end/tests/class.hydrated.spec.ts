// A shared lab: the teacher asks, a telephone votes, and both see who was right.
import { expect, test } from '@playwright/test';
import { Server } from './server.js';
import { WORDING } from './wording.js';

test('a room votes, the count changes in its place, and n shows who was right', async ({ browser }) => {
  const server = await Server.start(['--share']);
  const desk = await browser.newContext({ baseURL: server.url, reducedMotion: 'reduce' });
  const hand = await browser.newContext({ baseURL: server.url, viewport: { width: 360, height: 640 } });
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    const [teacher, phone] = [await desk.newPage(), await hand.newPage()];
    await teacher.goto(/\/teach\/\S+/.exec(server.printed)![0]);
    await phone.goto(`/join?code=${await teacher.locator('.code').innerText()}&to=/lessons`);
    await phone.getByRole('button', { name: 'Join' }).click();
    await expect(phone.getByRole('link', { name: 'Class', exact: true })).toBeVisible();
    expect(await phone.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
    await phone.getByRole('link', { name: 'Class', exact: true }).click();
    await phone.getByRole('link', { name: WORDING.voteLink }).click();

    await teacher.getByRole('link', { name: WORDING.askTheRoom }).click();
    await teacher.getByRole('listitem').getByRole('button').first().click();
    await expect(teacher.locator('.count')).toHaveText('0 votes');
    await teacher.evaluate(() => (document.body.dataset.stays = 'yes'));
    await phone.getByRole('button', { name: WORDING.voteNo, exact: true }).click();
    await expect(teacher.locator('.count')).toHaveText('1 vote');
    await expect(teacher.locator('body')).toHaveAttribute('data-stays', 'yes');

    await teacher.keyboard.press('r');
    await expect(teacher.getByTestId('workbench')).toHaveAttribute('data-run-state', 'finished', { timeout: 60_000 });
    await expect(phone.getByText(WORDING.youWereRight)).toBeInViewport();
    await teacher.keyboard.press('n');
    await expect(teacher.getByRole('heading')).toHaveText(WORDING.whoWasRight);
  } finally {
    await Promise.all([desk.close(), hand.close()]);
    await server.stop();
  }
});
