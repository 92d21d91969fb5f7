// The `shop` fixture: a running shop for one test, driven through Interleave's HTTP API.
//
// This file imports only types from Playwright, so that any project's `test` can be extended with it. `fixtures.ts` has a ready one.
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { APIResponse, Fixtures, Page, PlaywrightTestArgs, TestInfo } from '@playwright/test';
import type { components } from './api.js';

type Schemas = components['schemas'];
export type Settings = Schemas['SystemSettings'];
export type Protections = NonNullable<Settings['protections']>;
export type Status = Schemas['SystemStatus'];
export type Trigger = Schemas['SystemAction'];
export type Result = Schemas['SystemActionResult'];
export type HeldEvent = Schemas['SystemHeldEvent'];
export type HeldOrder = Record<'placed' | 'paid' | 'shipped', HeldEvent>;
export type DeclinedOrder = Record<'placed' | 'cancelled', HeldEvent>;
export type Buyer = Schemas['SystemBuyer'];
export type Traffic = NonNullable<Settings['traffic']>;
export type ScenePlay = Schemas['SystemScenePlay'];
export type PlacedOrder = Schemas['OrderPlaced'] & { replayed: boolean };
export type Anomaly = Schemas['SystemAnomalyKind'];
export type Check = Schemas['SystemCheck'];
export type Row = Schemas['SystemMarkedRows']['rows'][number];
export type RowFilter = { order_id?: number; product?: string };
export type Table = (typeof TABLES)[number];
type WrongRow = { table: Table; anomaly: Anomaly; row: Row };
type Notice = { id: number; kind: string; name: string };

const TABLES = ['stock', 'orders', 'requests', 'outbox', 'inbox', 'buffer', 'order_view', 'shipments', 'compensations', 'dead_letters', 'leases'] as const;
const SYSTEMS: string = '/api/v1/systems';
const POLL_MS: number = 50;
/** Shorter than Playwright's limit for a test, so that the error says what the test waited for. */
const WAIT_MS_MAX: number = 25_000;
/** A failed test waits this long for the audit. A shop with a cut link or with traffic never becomes idle. */
const AUDIT_MS_MAX: number = 3_000;
/** A failed test waits this long for the feed, which a proxy may block. */
const FEED_MS_MAX: number = 5_000;
/** A failed test gets this many wrong rows of each table, the steps of this many orders, and this many anomalies of each kind. */
const ATTACHED_MAX: number = 20;

export class Shop {
  private constructor(
    private readonly page: Page,
    readonly id: string,
  ) {}

  /** Starts a shop. Unless the settings differ, all protections are on, and only triggers place orders. */
  static async start(page: Page, settings: Settings = {}): Promise<Shop> {
    const status = await call<Status>(page, 'POST', SYSTEMS, { ...settings, traffic: { orders_per_s: 0, ...settings.traffic } });
    warnOfRestingFaults(status);
    return new Shop(page, status.id);
  }

  /** The shop of a dashboard that is already open. */
  static async shownOn(page: Page): Promise<Shop> {
    const id = await page.getByTestId('dashboard').getAttribute('data-system');
    if (!id) throw callersError(`${page.url()} shows no shop yet`);
    return new Shop(page, id);
  }

  /** The shop's address in the API. */
  get path(): string {
    return `${SYSTEMS}/${this.id}`;
  }

  /** Opens the shop's dashboard, and waits until it is live. */
  async open(): Promise<void> {
    await this.page.goto(`/dashboard?system=${this.id}`);
    await this.page.locator('[data-testid="dashboard"][data-phase="live"]').waitFor();
  }

  /** Resets the shop to one side of a scene, and opens its page. With `play`, it also waits for the scene's verdict. */
  async openScene(scene: string, options: { side?: number; play?: boolean } = {}): Promise<ScenePlay> {
    const { side } = await call<ScenePlay>(this.page, 'POST', `${this.path}/scene`, { scene, ...options });
    await this.page.goto(`/dashboard?scene=${scene}&side=${side}&system=${this.id}`);
    await this.page.locator('[data-testid="dashboard"][data-phase="live"]').waitFor();
    return waitFor(`the scene ${scene}`, async () => {
      const play = await this.get<ScenePlay>('/scene');
      if (play.error) throw callersError(`The scene ${scene} failed: ${play.error}`);
      return play.state === 'playing' ? undefined : play;
    });
  }

  /** Changes these settings, such as `orders_per_s`, `consumers`, `inbox_keeps_s` or `random_faults`. */
  async traffic(traffic: Traffic): Promise<void> {
    const status = await call<Status>(this.page, 'PATCH', this.path, { traffic });
    if (traffic.random_faults) warnOfRestingFaults(status);
  }

  /** Orders one unit. `key` is the request's idempotency key, and `replayed` says that the response was a stored one. */
  async order({ product, key }: { product?: string; key?: string } = {}): Promise<PlacedOrder> {
    const headers: Record<string, string> = key === undefined ? {} : { 'Idempotency-Key': key };
    const response = await request(this.page, 'POST', `${this.path}/orders`, { product }, headers);
    return { ...(await response.json()), replayed: response.headers()['idempotent-replayed'] === 'true' };
  }

  /** Switches these protections, and leaves the others as they are. */
  async protect(protections: Protections): Promise<void> {
    await call(this.page, 'PATCH', this.path, { protections });
  }

  /** Fires a trigger, and waits until the audit has judged its orders. An outage or a sale returns once it has begun. */
  async trigger(trigger: Trigger): Promise<Result> {
    return this.result(await this.send(trigger), (result) => result.settled || result.ongoing);
  }

  /** Places an order, and holds its three events in front of the consumers. */
  hold(options?: { declined?: false }): Promise<HeldOrder>;
  /** Places an order whose payment is declined, and holds its two events. */
  hold(options: { declined: true }): Promise<DeclinedOrder>;
  async hold({ declined = false }: { declined?: boolean } = {}): Promise<HeldOrder | DeclinedOrder> {
    const action = await this.send(declined ? { kind: 'hold-declined' } : { kind: 'hold' });
    const { orders } = await this.result(action, (result) => result.orders.length > 0);
    return waitFor<HeldOrder | DeclinedOrder>(`the events of order ${orders[0]}`, async () => {
      const { events } = await this.get<Schemas['SystemHeld']>('/held');
      const [placed, second, shipped] = events.filter((event) => event.order_id === orders[0]);
      if (!placed || !second) return undefined;
      return declined ? { placed, cancelled: second } : shipped && { placed, paid: second, shipped };
    });
  }

  /** Has two buyers order one product with ten units, and stops each before its first step. */
  async holdWrites(): Promise<[Buyer, Buyer]> {
    await this.send({ kind: 'hold-writes' });
    return this.buyers();
  }

  /** Has buyer 1 or 2 read, or write and commit. Returns both buyers once each is ready, waiting or done. */
  async step(buyer: number | Buyer): Promise<[Buyer, Buyer]> {
    await this.send({ kind: 'step', buyer: typeof buyer === 'number' ? buyer : buyer.buyer });
    return this.buyers();
  }

  /** Delivers a held event, and waits until a consumer has handled it. With `keep`, it can be delivered again. */
  async deliver({ event }: HeldEvent, { keep = false }: { keep?: boolean } = {}): Promise<void> {
    await this.send({ kind: 'deliver', event, keep });
  }

  /** Runs the query that finds one kind of damage, and returns its SQL and its rows. */
  check(anomaly: Anomaly): Promise<Check> {
    return this.get(`/checks/${anomaly}`);
  }

  /** Repairs one kind of damage. The result's `repair` has the statements, and the rows before and after. */
  repair(anomaly: Anomaly): Promise<Result> {
    return this.trigger({ kind: 'repair', anomaly });
  }

  /** Delivers the retained events of one order again, or those of the orders with a stale view. */
  replay(into: Schemas['SystemReplayTarget'], filter: { order_id?: number } = {}): Promise<Result> {
    return this.trigger({ kind: 'replay', into, ...filter });
  }

  /** All rows of a table that match the filter, newest first. */
  async rows(table: Table, filter: RowFilter = {}): Promise<Row[]> {
    const query = new URLSearchParams(Object.entries(filter).map(([key, value]) => [key, String(value)]));
    const all: Row[] = [];
    for (;;) {
      const { rows, next } = await this.get<Schemas['SystemMarkedRows']>(`/tables/${table}?${query}`);
      all.push(...rows);
      if (next === null || next === undefined) return all;
      query.set('before', String(next));
    }
  }

  status(): Promise<Status> {
    return this.get('');
  }

  /** The status once every order has been audited. Use it after a press on the page. */
  idle(): Promise<Status> {
    return waitFor('the shop to be idle', async () => {
      const status = await this.status();
      return status.idle ? status : undefined;
    });
  }

  /** Attaches the status, the wrong rows and their orders' steps to a test. Without a wrong order, it takes the newest ones. */
  async attachEvidence(test: TestInfo): Promise<void> {
    await waitFor('the audit', async () => (await this.status()).idle || undefined, AUDIT_MS_MAX).catch(() => {});
    const status = await this.status();
    const anomalies = Object.entries(status.anomalies).filter(([, count]) => count > 0);
    await test.attach('shop-anomalies', { body: anomalies.map(([kind, count]) => `${kind}: ${count}`).join(', ') || 'none found' });
    await attachJson(test, 'shop-status', status);
    const wrong = await this.wrongRows();
    await attachJson(test, 'shop-wrong-rows', wrong);
    await attachJson(test, 'shop-steps', await this.steps(await this.ordersBehind(wrong), anomalies.length > 0));
  }

  /** Stops the shop and drops its tables, unless that has happened already. */
  async stop(): Promise<void> {
    await this.page.request.delete(this.path);
  }

  private async wrongRows(): Promise<WrongRow[]> {
    const found: WrongRow[] = [];
    for (const table of TABLES) {
      const { rows, wrong } = await this.get<Schemas['SystemMarkedRows']>(`/tables/${table}?wrong=true&limit=${ATTACHED_MAX}`);
      found.push(...wrong.map(({ index, kind }) => ({ table, anomaly: kind, row: rows[index]! })));
    }
    return found;
  }

  private async ordersBehind(wrong: WrongRow[]): Promise<number[]> {
    const ids = wrong.map(({ table, row }) => (table === 'orders' ? row.id : row.order_id)).filter((id) => id !== undefined);
    if (ids.length > 0) return [...new Set(ids.map(Number))].slice(0, ATTACHED_MAX);
    const newest = await this.get<Schemas['SystemMarkedRows']>(`/tables/orders?limit=${ATTACHED_MAX}`);
    return newest.rows.map((row) => Number(row.id));
  }

  /** The orders' traces. Few background orders have one, so the evidence of anomalies without a trace follows. */
  private async steps(orders: number[], hasAnomalies: boolean): Promise<object[]> {
    const found: object[] = [];
    const untraced: object[] = [];
    const traced = new Set<number>();
    for (const order_id of orders) {
      try {
        found.push(await this.get<object>(`/traces/${order_id}`));
        traced.add(order_id);
      } catch (error) {
        untraced.push({ order_id, error: (error as Error).message });
      }
    }
    try {
      for (const { id } of hasAnomalies ? await this.newestAnomalies() : []) {
        const evidence = await this.get<{ orders: number[] }>(`/anomalies/${id}`);
        if (evidence.orders.some((order) => !traced.has(order))) found.push({ order_id: evidence.orders.at(-1), ...evidence });
      }
    } catch (error) {
      found.push({ error: (error as Error).message });
    }
    return found.length > 0 ? found : untraced;
  }

  /** The newest anomalies of each kind, newest first. Only the feed lists them. A tab reads it, because it has the page's cookies. */
  private async newestAnomalies(): Promise<Notice[]> {
    const tab = await this.page.context().newPage();
    try {
      await tab.goto('/healthz', { timeout: FEED_MS_MAX });
      const url = new URL(`${this.path}/feed`, tab.url()).href.replace(/^http/, 'ws');
      const snapshot: { events: Notice[] } = JSON.parse(await tab.evaluate(firstFrame, { url, msMax: FEED_MS_MAX }));
      const newest: Notice[] = [];
      for (const notice of snapshot.events.reverse()) {
        const ofItsKind = newest.filter(({ name }) => name === notice.name);
        if (notice.kind === 'anomaly' && ofItsKind.length < ATTACHED_MAX) newest.push(notice);
      }
      return newest;
    } finally {
      await tab.close();
    }
  }

  private async buyers(): Promise<[Buyer, Buyer]> {
    const [first, second] = (await this.get<Schemas['SystemHeld']>('/held')).buyers ?? [];
    if (!first || !second) throw callersError('No buyers are held. Is an engine down?');
    return [first, second];
  }

  private get<T>(path: string): Promise<T> {
    return call(this.page, 'GET', this.path + path);
  }

  /** Returns the number of the trigger's result. */
  private async send(trigger: Trigger): Promise<number> {
    return (await call<Schemas['SystemAccepted']>(this.page, 'POST', `${this.path}/actions`, trigger)).action;
  }

  private result(action: number, isReady: (result: Result) => boolean): Promise<Result> {
    return waitFor(`the result of trigger ${action}`, async () => {
      const result = await this.get<Result>(`/actions/${action}`);
      if (result.error) throw callersError(`The trigger ${result.kind} failed: ${result.error}`);
      return isReady(result) ? result : undefined;
    });
  }
}

/** Reads a websocket's first message. This function runs in the browser. */
function firstFrame({ url, msMax }: { url: string; msMax: number }): Promise<string> {
  return new Promise((resolve, reject) => {
    new WebSocket(url).addEventListener('message', ({ data }) => resolve(data));
    setTimeout(() => reject(new Error(`${url} sent nothing in ${msMax} ms`)), msMax);
  });
}

/** A test's shop has no traffic by default, and random faults would then do nothing in silence. */
function warnOfRestingFaults({ random_faults_note }: Status): void {
  if (random_faults_note) console.warn(random_faults_note);
}

async function call<T>(page: Page, method: string, path: string, data?: object): Promise<T> {
  return (await request(page, method, path, data)).json();
}

async function request(page: Page, method: string, path: string, data?: object, headers?: Record<string, string>): Promise<APIResponse> {
  const response = await page.request.fetch(path, { method, data, headers });
  if (response.ok()) return response;
  const isProblem = response.headers()['content-type']?.startsWith('application/problem+json');
  const sentence: string = isProblem ? (await response.json()).detail : await response.text();
  throw callersError(`${sentence}\n${method} ${path} answered ${response.status()}`);
}

/** An error whose stack has no line of this file, so that Playwright shows the line of the test. */
function callersError(message: string): Error {
  const error = new Error(message);
  const lines = error.stack?.split('\n') ?? [];
  const thisFile = /at callersError \((.+:)\d+:\d+\)/.exec(error.stack ?? '')?.[1];
  if (thisFile) error.stack = lines.filter((line) => !line.includes(thisFile)).join('\n');
  return error;
}

/** Writes a file, because the terminal's report shows an attachment's path, but no JSON. */
async function attachJson(test: TestInfo, name: string, value: unknown): Promise<void> {
  const path = test.outputPath(`${name}.json`);
  await writeFile(path, JSON.stringify(value, null, 2));
  test.attachments.push({ name, path, contentType: 'application/json' });
}

async function waitFor<T>(subject: string, look: () => Promise<T | undefined>, msMax: number = WAIT_MS_MAX): Promise<T> {
  const deadline = Date.now() + msMax;
  while (Date.now() < deadline) {
    const found = await look();
    if (found !== undefined) return found;
    await sleep(POLL_MS);
  }
  throw callersError(`Waited ${msMax} ms for ${subject}. Is a link cut, or an event or a buyer still held?`);
}

export type ShopFixtures = {
  /** How each test's shop starts: `test.use({ shopSettings: { engine: { store: 'postgres' } } })`. */
  shopSettings: Settings;
  shop: Shop;
};

export const shopFixtures: Fixtures<ShopFixtures, object, PlaywrightTestArgs> = {
  shopSettings: [{}, { option: true }],
  shop: async ({ page, shopSettings }, use, test) => {
    const shop = await Shop.start(page, shopSettings);
    await use(shop);
    if (test.status === 'failed' || test.status === 'timedOut') {
      // A shop that cannot be read must not add a second error to the test's own.
      await shop.attachEvidence(test).catch((error: Error) => test.attach('shop-unreadable', { body: error.message }));
    }
    await shop.stop();
  },
};
