// The main journeys in Firefox and WebKit, with the details in which they have differed from Chromium.
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from './lab.js';
import { Server } from './server.js';
import { id, test, type Tab } from './tab.js';

const LIVE: string = `${id('dashboard')}[data-phase="live"]`;

const shopOf = (tab: Tab): Promise<string> => tab.read(LIVE, (page) => `/api/v1/systems/${page.dataset.system}`);

test('a scene loses an update, is still played after Back and Forward, and is fixed', async ({ tab, server, request }) => {
  await tab.open(server.url);
  await tab.press(id('home-scene-lost-update'));
  await tab.shows(LIVE);
  const shop = await shopOf(tab);
  await tab.press(id('result-next'));
  await tab.shows(id('stage-verdict'), '1 lost update');

  await tab.driver.go('back');
  await tab.shows(`[data-hydrated] ${id('home-scene-lost-update')}`);
  await tab.driver.go('forward');
  await tab.shows(`${LIVE} ${id('stage-verdict')}`, '1 lost update');
  expect(await shopOf(tab)).toBe(shop);

  await tab.press(id('result-next'));
  await tab.shows(`${id('scene-code')} .is-added`);
  await tab.shows(`${LIVE}[data-play="ended"]`);
  expect(await (await request.get(shop)).json()).toMatchObject({ protections: { stock: 'optimistic' }, anomalies: { lost_updates: 0 } });
  await request.delete(shop);
});

test('the dashboard ships an order twice, and its picture has no text to select', async ({ tab, server, request }) => {
  await tab.open(`${server.url}/dashboard?orders_per_s=0&dedup=none`);
  await tab.shows(LIVE);
  const shop = await shopOf(tab);
  await tab.press(id('trigger-duplicate'));
  await tab.shows(`body:has(${id('anomalies-double_shipments')}[data-count="1"])`);
  expect((await (await request.get(`${shop}/tables/shipments`)).json()).rows).toHaveLength(2);
  expect(await tab.read('.shop-picture', (stage) => getComputedStyle(stage).getPropertyValue('-webkit-user-select'))).toBe('none');
  await request.delete(shop);
});

test('the SQL editor types into the line that is clicked, and marks a curly quote there', async ({ tab, server }) => {
  await tab.open(`${server.url}/sql`);
  await tab.shows(id('sql-verdict'), 'in_stock is 1, expected 0');
  expect(await tab.read(id('sql-script'), (editor) => editor.getAttribute('autocorrect'))).toBe('off');
  await tab.read(id('sql-script'), (editor) => {
    (editor as HTMLTextAreaElement).value = `-- @session a\n${'select 1;\n\n'.repeat(40)}`;
    editor.dispatchEvent(new Event('input', { bubbles: true }));
  });
  const line = '.sql-line:nth-child(70)';
  await tab.shows(line, 'select 1;');
  const { x, y } = await tab.read(line, (element) => {
    element.scrollIntoView({ block: 'center', behavior: 'instant' });
    const box = element.getBoundingClientRect();
    return { x: Math.round(box.x + box.width / 2), y: Math.round(box.y + box.height / 2) };
  });
  await tab.driver.clickAt(x, y);
  await tab.driver.type('‘');
  await tab.shows(line, 'select 1;‘');

  await tab.press(id('sql-find'));
  await tab.shows('.sql-error', 'curly quote');
  expect(await tab.read(line, (element) => getComputedStyle(element).textDecorationStyle)).toBe('wavy');
});

test('a guest joins and votes', async ({ tab, request: teacher }) => {
  const server = await Server.start(['--share', '--playlist', 'workshop']);
  try {
    await expect.poll(() => server.printed).toMatch(/\/teach\/\S+/);
    await teacher.get(server.url + /\/teach\/\S+/.exec(server.printed)![0]);
    const desk = await (await teacher.get(`${server.url}/room`)).text();
    await tab.driver.goto(`${server.url}/join?code=${/class="code"[^>]*>([^<]+)/.exec(desk)![1]}`);
    await tab.press('#nickname');
    await tab.driver.type('Ada');
    await tab.press('form:has(#nickname) button');
    await expect.poll(async () => (await teacher.get(`${server.url}/room`)).text()).toContain('Ada');

    const projector = (await teacher.get(`${server.url}/talk/3`)).url();
    await tab.press('.ballot button');
    await expect.poll(async () => (await teacher.get(projector)).text()).toContain('1 vote');
  } finally {
    await server.stop();
  }
});

test('a page that is left while its wasm loads works after Back', async ({ tab, server }) => {
  let isHolding = false;
  // This proxy never answers the first request for wasm.
  const proxy = createServer((request, response) => {
    if (!isHolding && request.url?.endsWith('.wasm')) isHolding = true;
    else get(server.url + request.url, (answer) => answer.pipe(response.writeHead(answer.statusCode!, answer.headers)));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  try {
    await tab.driver.goto(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}/lessons`);
    await expect.poll(() => isHolding).toBe(true);
    await tab.press(id('to-sql'));
    await tab.shows(`[data-hydrated] ${id('playground')}`);
    await tab.driver.go('back');
    await tab.shows('[data-hydrated] .path-progress');
  } finally {
    proxy.close().closeAllConnections();
  }
});
