// A tab of Firefox or WebKit, with the waiting that WebDriver lacks, and the `test` that provides it.
import { withBrowser, type Driver } from './drivers.js';
import { expect, test as base } from './lab.js';

/** Only a page that hangs takes this long. A scene's film plays at its normal speed. */
const WAIT_MS_MAX: number = 90_000;

/** The selector of a test id. */
export const id = (name: string): string => `[data-testid="${name}"]`;

export class Tab {
  constructor(readonly driver: Driver) {}

  /** Opens a page, and waits until its wasm runs. */
  async open(url: string): Promise<void> {
    await this.driver.goto(url);
    await this.shows('body[data-hydrated]');
  }

  /** Calls a function in the page with the first element that matches. */
  read<T>(selector: string, reader: (element: HTMLElement) => T): Promise<T> {
    return this.driver.evaluate(`(${reader})(document.querySelector(${JSON.stringify(selector)}))`);
  }

  /** Waits until an element is visible and contains this text. Reading fails while the next page loads. */
  async shows(selector: string, text: string = ''): Promise<void> {
    await expect(async () => {
      const shown = await this.read(selector, (element) => (element?.checkVisibility() ? element.textContent : null));
      expect(shown, selector).toEqual(expect.stringContaining(text));
    }).toPass({ timeout: WAIT_MS_MAX });
  }

  async press(selector: string): Promise<void> {
    await this.shows(`${selector}:not(:disabled, [aria-disabled="true"])`);
    await this.driver.click(selector);
  }
}

export const test = base.extend<{ tab: Tab }>({
  tab: ({ browserName }, use) =>
    withBrowser(browserName, async (driver) => {
      await use(new Tab(driver));
      const hasStopped = await driver.evaluate(`!!document.querySelector('#fallen:not([hidden])')`);
      expect(hasStopped, 'the page says that it has stopped').toBe(false);
    }),
});
