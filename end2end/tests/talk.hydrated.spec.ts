// A key for a talk that nobody gives, and a screen that follows.
import { expect, test } from './lab.js';
import { WORDING } from './wording.js';

test('without a talk its keys leave the page as it is', async ({ lab }) => {
  await lab.open('/labs/concurrency');
  const address = lab.page.url();
  const answered = lab.page.waitForResponse(/\/talk\/next$/);
  await lab.page.keyboard.press('n');
  expect((await answered).status()).toBe(204);
  expect(lab.page.url()).toBe(address);
});

test('a screen that follows goes along when another run is started', async ({ lab, context }) => {
  const first = await lab.breaks();
  const screen = await context.newPage();
  await screen.goto('/follow');
  await expect(screen).toHaveURL(new RegExp(`/runs/${first.id}\\?follow=1$`));
  const second = await lab.another(() => lab.at('run').click());
  await expect(screen).toHaveURL(new RegExp(`/runs/${second.id}\\?follow=1$`));
  await expect(screen.locator('[data-run-state]')).toHaveAttribute('data-run-state', 'finished');
});

test('a screen that follows goes back with whoever leads', async ({ lab, context }) => {
  const first = await lab.breaks();
  const second = await lab.another(() => lab.at('run').click());
  const screen = await context.newPage();
  await screen.goto('/follow');
  await expect(screen).toHaveURL(new RegExp(`/runs/${second.id}\\?follow=1`));
  await lab.page.goBack();
  await expect(screen).toHaveURL(new RegExp(`/runs/${first.id}\\?follow=1`));
});

test('a screen that follows sees the same moment, the same entry and the same picture', async ({ lab, context }) => {
  await lab.breaks();
  const screen = await context.newPage();
  await screen.goto('/follow');
  await expect(screen.locator('[data-run-state]')).toHaveAttribute('data-run-state', 'finished');
  const caption = (page: typeof screen) => page.getByTestId('current-step');
  await lab.page.keyboard.press('ArrowLeft');
  await lab.page.keyboard.press('ArrowLeft');
  await expect(caption(lab.page)).toHaveText(/^Entry \d+/);
  await expect(caption(screen)).toHaveText((await caption(lab.page).textContent()) ?? '');
  await lab.page.keyboard.press('m');
  await expect(screen.getByTestId('view-3')).toHaveAttribute('aria-pressed', 'true');
});

test('a screen that follows shows runs side by side', async ({ lab, context }) => {
  await lab.open('/compare?lab=concurrency&strategies=unprotected,optimistic');
  await lab.at('run').click();
  await expect(lab.page.locator('.compare')).toHaveAttribute('data-run-state', 'finished');
  await expect(lab.page).toHaveURL(/runs=/);
  const screen = await context.newPage();
  await screen.goto('/follow');
  await expect(screen).toHaveURL(/\/compare\?.*runs=.*follow=1$/);
  await expect(screen.getByTestId('run-timeline')).toHaveCount(2);
});

test('a presentation asks the room before its run, and goes on as one', async ({ lab }) => {
  await lab.open('/labs/concurrency?strategy=unprotected&present=1');
  await expect(lab.page.getByRole('button', { name: WORDING.itBreaks })).toBeVisible();
  await expect(lab.at('scenario')).toBeHidden();
  await lab.run();
  await expect(lab.at('stage')).toBeVisible();
  await expect(lab.at('run')).toBeHidden();
  const asked = lab.page.waitForRequest(/\/talk\/next\?present=1$/);
  await lab.page.keyboard.press('n');
  await asked;
});

test('in a presented run by hand the picture and the moves are on one screen', async ({ lab }) => {
  await lab.page.setViewportSize({ width: 1280, height: 720 });
  await lab.open('/labs/messages?strategy=arrival-order&schedule=by-hand&present=1');
  await lab.page.keyboard.press('r');
  await lab.at('choose-publisher').click();
  await expect(lab.at('stage')).toBeInViewport({ ratio: 0.9 });
  await expect(lab.at('hand')).toBeInViewport({ ratio: 0.9 });
  await lab.page.keyboard.press('Escape');
  await lab.at('stop').click();
});

test('a presentation says why the next run was not started', async ({ lab }) => {
  lab.watch.allow(/429/);
  await lab.breaks();
  await lab.page.keyboard.press('p');
  const refusal = { type: 'about:blank', title: 'Too many', status: 429, detail: 'Wait a second.' };
  await lab.page.route('**/api/v1/runs', (route) => route.fulfill({ status: 429, json: refusal }));
  await lab.at('try-next').click();
  await expect(lab.page.getByRole('alert').filter({ hasText: 'Wait a second.' })).toBeInViewport();
});
