// What the server wrote stays on a page when the page's program takes it over, part after part.
import { CLASSIC } from './api.js';
import { expect, test } from './lab.js';

const QUIET = ['/', '/runs', '/lessons', '/lessons/versions', '/challenges', '/compare', '/labs/outbox', '/labs/concurrency'];

for (const path of QUIET) {
  test(`every text of ${path} is still there when the page lives`, async ({ lab }) => {
    await lab.api.finished(CLASSIC);
    await lab.open(path);
    const [written, living] = await lab.page.evaluate(async () => {
      const words = (page: Document) => {
        const main = page.querySelector('main')!.cloneNode(true) as HTMLElement;
        // A picture is drawn anew, and where there are scripts nobody is told what works without.
        main.querySelectorAll('svg, canvas, noscript, .shop-stage, .cost-bars').forEach((element) => element.remove());
        // The home page's shop runs, so the count beside its switch rises.
        for (const count of main.querySelectorAll('.home-try *')) {
          if (count.childElementCount === 0) count.textContent = count.textContent!.replace(/^\d+ duplicates? dropped$/, 'duplicates dropped');
        }
        return [...main.querySelectorAll('h1, h2, h3, p, dt, dd, summary, a, label')].map((element) =>
          element.textContent!.replace(/\s+/g, ' ').trim(),
        );
      };
      const html = await (await fetch(location.href)).text();
      return [words(new DOMParser().parseFromString(html, 'text/html')), words(document)];
    });
    expect(written.filter((text) => !living.includes(text))).toEqual([]);
  });
}

test('strategies side by side stay on the page when its seed is changed', async ({ lab }) => {
  await lab.open('/compare');
  await lab.at('seed').fill('7');
  await expect(lab.at('seed')).toHaveValue('7');
  await expect(lab.page.getByRole('heading', { level: 1 })).toBeVisible();
});

test('a half of the program that is lost on the way is asked for again', async ({ lab }) => {
  let asked = 0;
  lab.watch.allow(/wasm|Failed to|fetch/);
  await lab.page.route('**/*-later.wasm', (route) => (++asked < 3 ? route.abort() : route.continue()));
  await lab.open('/labs/concurrency');
  expect(asked).toBe(3);
  await lab.run();
  await expect(lab.at('verdict')).toContainText('Broken');
});

test('a page of links does not fetch the second module', async ({ lab }) => {
  const fetched: string[] = [];
  lab.page.on('request', (request) => request.url().endsWith('-later.wasm') && fetched.push(lab.page.url()));
  for (const address of ['/labs', '/recipes']) {
    await lab.open(address);
    await lab.page.waitForLoadState('networkidle');
  }
  expect(fetched).toEqual([]);
  await lab.open('/sql');
  expect(fetched).toHaveLength(1);
});
