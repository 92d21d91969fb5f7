// Measures how long an export takes, and how soon each exported scene shows its picture: `npm run site-speed`.
import { expect, test, type Page } from '@playwright/test';
import { StaticSite } from './tests/static-site.js';

/** 10 Mbit/s in bytes a second, with a round trip of 40 ms. */
const NETWORK = { offline: false, latency: 40, downloadThroughput: 1_250_000, uploadThroughput: 1_250_000 };

/** Opens a scene on the slow network, and returns the time at which its picture is painted. */
async function pictureMs(page: Page, address: string): Promise<number> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Network.enable');
  await devtools.send('Network.emulateNetworkConditions', NETWORK);
  await page.goto(address, { waitUntil: 'commit' });
  const painted = await page.waitForFunction(() => {
    const hasPicture = document.querySelector('.scene-picture')?.textContent;
    return hasPicture && performance.getEntriesByName('first-contentful-paint').length > 0 && performance.now();
  });
  return Math.round(Number(await painted.jsonValue()));
}

test('the export and its scenes', async ({ browser }) => {
  const began = performance.now();
  const site = await StaticSite.export(['--engine', `postgres=${process.env.INTERLEAVE_TEST_POSTGRES}`]);
  console.log(`export: ${Math.round((performance.now() - began) / 1_000)} s`);
  try {
    const times: number[] = [];
    for (const path of site.scenes) {
      // A new page has an empty cache.
      const page = await browser.newPage();
      times.push(await pictureMs(page, site.origin + path));
      if (times.length === 1) {
        await expect(page.getByTestId('result-next')).toBeEnabled();
        console.log(`button enabled: ${Math.round(await page.evaluate(() => performance.now()))} ms`);
      }
      await page.close();
    }
    times.sort((one, other) => one - other);
    console.log(`picture: median ${times[times.length >> 1]} ms, at most ${times.at(-1)} ms, of ${times.length} scenes`);
  } finally {
    site.stop();
  }
});
