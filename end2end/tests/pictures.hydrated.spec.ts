// The main pages, compared with pictures that people have looked at.
//
// Everything on them follows from specs and seeds; what is measured in real time is covered. A change that is meant to be
// seen needs new pictures, and somebody who looks at them: `npm run pictures` draws them anew.
import type { Page } from '@playwright/test';
import { expect, test, workbench } from './lab.js';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

const PHONE = { width: 390, height: 844 };
const LABS = 5;

test('home with its recording, light and wide, and dark on a phone', async ({ lab, page }) => {
  // A live shop never looks the same twice.
  await page.routeWebSocket(/feed/, (socket) => socket.close());
  await lab.open('/');
  await expect(lab.at('home-animation').getByRole('img')).toHaveJSProperty('naturalWidth', 1200);
  await looksLike(page, 'home-light.png', true);
  await darkPhone(page);
  await looksLike(page, 'home-phone-dark.png', true);
});

test('the workbench before a run, light, and dark on a phone', async ({ lab }) => {
  await lab.open(workbench({ strategy: 'optimistic' }));
  await looksLike(lab.page, 'workbench-light.png');
  await darkPhone(lab.page);
  await looksLike(lab.page, 'workbench-phone-dark.png');
});

test('the stage of each classic failure, and the verdict and the story of the first', async ({ lab }) => {
  const seen = new Set<string>();
  for (const { classic } of (await lab.api.catalog()).scenarios) {
    if (seen.has(classic.lab)) continue;
    const run = await lab.api.finished({ ...classic, pace: 'instant' });
    await lab.open(`/runs/${run.id}?detail=all`);
    for (const part of seen.size === 0 ? ['stage', 'verdict', 'story'] : ['stage']) {
      await expect.soft(lab.at(part)).toHaveScreenshot(`${classic.lab}-${part}.png`);
    }
    seen.add(classic.lab);
  }
  expect(seen.size).toBe(LABS);
});

async function darkPhone(page: Page): Promise<void> {
  await page.setViewportSize(PHONE);
  await page.emulateMedia({ colorScheme: 'dark' });
}

async function looksLike(page: Page, name: string, fullPage = false): Promise<void> {
  await page.evaluate(() => document.fonts.ready.then(() => undefined));
  await expect.soft(page).toHaveScreenshot(name, { fullPage, mask: [page.getByTestId('home-animation').getByRole('img')] });
}
