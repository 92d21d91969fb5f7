// Drives the system's Firefox and WebKitGTK through one small interface. Playwright's own builds of them are a download.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from '@playwright/test';
// From version 1.65, Playwright sends a command that Firefox 153 and 157 lack.
import { firefox } from 'playwright-for-firefox';
import { Builder, By } from 'selenium-webdriver';
import { freePort } from './proxy.js';

export type Driver = {
  goto(url: string): Promise<unknown>;
  go(direction: 'back' | 'forward'): Promise<unknown>;
  evaluate<T>(expression: string): Promise<T>;
  click(selector: string): Promise<void>;
  clickAt(x: number, y: number): Promise<void>;
  type(text: string): Promise<void>;
};
type Use = (driver: Driver) => Promise<void>;

const WINDOW = { width: 1366, height: 900 };
const FINE_POINTER_WITH_HOVER: number = 6;
const FIREFOX_PREFERENCES: Record<string, number | boolean> = {
  // Without a window Firefox reports no pointer, which changes the layout.
  'ui.primaryPointerCapabilities': FINE_POINTER_WITH_HOVER,
  'ui.allPointerCapabilities': FINE_POINTER_WITH_HOVER,
  // The browser talks only to the test's server, which has no name.
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'browser.safebrowsing.malware.enabled': false,
  'browser.safebrowsing.phishing.enabled': false,
  'datareporting.policy.dataSubmissionEnabled': false,
  'app.update.disabledForTesting': true,
};

/** Runs a browser with a home folder of its own. */
export async function withBrowser(name: string, use: Use): Promise<void> {
  const home = await mkdtemp(join(tmpdir(), 'interleave-browser-'));
  const env = { PATH: process.env.PATH, LANG: 'C.UTF-8', HOME: home };
  try {
    await (name === 'firefox' ? withFirefox(env, use) : withWebKit(env, use));
  } finally {
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function withFirefox(env: NodeJS.ProcessEnv, use: Use): Promise<void> {
  const browser = await firefox.launch({
    channel: 'moz-firefox',
    executablePath: process.env.INTERLEAVE_FIREFOX ?? '/usr/bin/firefox-esr',
    firefoxUserPrefs: FIREFOX_PREFERENCES,
    env: { ...env, MOZ_REMOTE_SETTINGS_DEVTOOLS: '1' },
  });
  try {
    const page = await browser.newPage({ viewport: WINDOW });
    await use({
      goto: (url) => page.goto(url),
      go: (direction) => page.evaluate(`void setTimeout(() => history.${direction}())`),
      evaluate: (expression) => page.evaluate(expression),
      click: (selector) => page.locator(selector).first().click(),
      clickAt: (x, y) => page.mouse.click(x, y),
      type: (text) => page.keyboard.type(text),
    });
  } finally {
    await browser.close();
  }
}

async function withWebKit(env: NodeJS.ProcessEnv, use: Use): Promise<void> {
  // WebKitGTK needs a screen. Xvfb picks a free one, and prints its number.
  const screen = spawn('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1920x1200x24'], { stdio: ['ignore', 'pipe', 'ignore'] });
  let service: ChildProcess | undefined;
  try {
    await once(screen, 'spawn');
    const [display] = await once(screen.stdout, 'data');
    const port = await freePort();
    const onScreen = { ...env, DISPLAY: `:${Number(display)}`, WEBKIT_DISABLE_COMPOSITING_MODE: '1' };
    service = spawn('WebKitWebDriver', [`--port=${port}`], { env: onScreen, stdio: 'ignore' });
    await once(service, 'spawn');
    await withWebDriver(`http://127.0.0.1:${port}`, use);
  } finally {
    service?.kill();
    screen.kill();
  }
}

async function withWebDriver(url: string, use: Use): Promise<void> {
  await expect.poll(() => fetch(`${url}/status`).then(({ ok }) => ok, String), { message: 'WebKitWebDriver listens' }).toBe(true);
  const browser = await new Builder().disableEnvironmentOverrides().usingServer(url).withCapabilities({ browserName: 'MiniBrowser' }).build();
  try {
    await browser.manage().window().setRect(WINDOW);
    await use({
      goto: (address) => browser.get(address),
      go: (direction) => browser.navigate()[direction](),
      evaluate: (expression) => browser.executeScript(`return ${expression}`),
      click: (selector) => browser.findElement(By.css(selector)).click(),
      clickAt: (x, y) => browser.actions().move({ x, y, duration: 0 }).click().perform(),
      type: (text) => browser.actions().sendKeys(text).perform(),
    });
  } finally {
    await browser.quit();
  }
}
