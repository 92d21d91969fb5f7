// Measures the export's time and size, and each lesson's first picture with an empty cache and no compression.
//
//   INTERLEAVE_BIN=$PWD/../target/release/interleave npx playwright test --config static-site.config.ts
import { expect, test, type Browser } from '@playwright/test';

import { StaticSite } from './tests/static-site.js';

const EXPORT_S_MAX = 120;
const SIZE_MB_MAX = 25;
const PICTURE_MS_MAX = 1_000;
/** 10 Mbit/s, in bytes a second, with a round trip of 40 ms. */
const NETWORK = { offline: false, latency: 40, downloadThroughput: 1_250_000, uploadThroughput: 1_250_000 };

function report(label: string, value: number, limit: number): void {
  console.log(`${value <= limit ? 'met   ' : 'MISSED'} ${label}: ${value.toFixed(1)}, at most ${limit}`);
  expect.soft(value, label).toBeLessThanOrEqual(limit);
}

/** The time from the navigation to the end of the first frame that has the whole scene. */
async function firstPictureMs(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage({ viewport: { width: 1366, height: 650 } });
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Network.enable');
  await devTools.send('Network.emulateNetworkConditions', NETWORK);
  await page.addInitScript(() => {
    const look = (): void => {
      // The first question follows the scene in the HTML.
      if (document.querySelector('[data-testid="question-picture"]')) setTimeout(() => performance.mark('picture'));
      else requestAnimationFrame(look);
    };
    requestAnimationFrame(look);
  });
  await page.goto(url);
  await expect(page.getByTestId('lesson-scene')).toBeInViewport();
  const marked = await page.waitForFunction(() => performance.getEntriesByName('picture')[0]?.startTime);
  const time = await marked.jsonValue();
  await page.close();
  return time!;
}

test('the targets of the static site', async ({ browser }) => {
  const began = performance.now();
  const site = await StaticSite.export(['--engine', 'postgres=temporary']);
  try {
    report('export, s', (performance.now() - began) / 1_000, EXPORT_S_MAX);
    report('size, MB', [...site.files.values()].reduce((bytes, file) => bytes + file.length, 0) / 1e6, SIZE_MB_MAX);
    for (const path of site.lessons) report(`first picture of ${path}, ms`, await firstPictureMs(browser, site.origin + path), PICTURE_MS_MAX);
  } finally {
    site.stop();
  }
});
