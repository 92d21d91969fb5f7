// A class with the teacher's projector and one guest's phone, and the presses of a clicker.
import { writeFileSync } from 'node:fs';
import { type Page, expect, test as base } from '@playwright/test';
import { Server } from './server.js';

export type Stop = { title: string; link: string; ask?: boolean };
export type Screens = { server: Server; projector: Page; phone: Page };
type Offered = { next: string | null; sentence: string };

declare global {
  interface Window {
    projectorPage?: { talk: { stop: number }; next(): { label: string } | null; sentence(): { sentence: string } };
  }
}

/** A busy machine slows a page's start, a play or a measurement. */
export const SLOW = { timeout: 90_000 };

/** Writes a talk with these stops, and returns its file. */
export function talkOf(...stops: Stop[]): string {
  const file = base.info().outputPath('talk.json');
  writeFileSync(file, JSON.stringify({ title: 'A talk', stops }));
  return file;
}

export const test = base.extend<{ openClass: (flags: string[]) => Promise<Screens> }>({
  openClass: async ({ browser, page: projector }, use): Promise<void> => {
    const phone = await browser.newPage({ viewport: { width: 390, height: 700 } });
    let server: Server | undefined;
    await use(async (flags) => {
      const started = await Server.start(['--share', ...flags]);
      server = started;
      await expect.poll(() => started.printed).toMatch(/\/teach\/\S+/);
      await projector.setViewportSize({ width: 1280, height: 720 });
      await projector.goto(started.url + /\/teach\/\S+/.exec(started.printed)![0]);
      await phone.goto(`${started.url}/join?code=${await projector.locator('.code').innerText()}`);
      await phone.getByRole('button', { name: 'Join' }).click();
      await projector.goto(`${started.url}/talk#projector`);
      return { server: started, projector, phone };
    });
    await phone.close();
    await server?.stop();
    expect(server?.panics).toEqual([]);
  },
});

/** What the projector reports to the desk. `next` is null while its page is busy, or is being left. */
export function offered(projector: Page): Promise<Offered> {
  const read = (): Offered => ({ next: window.projectorPage!.next()?.label ?? null, sentence: window.projectorPage!.sentence().sentence });
  return projector.evaluate(read).catch(() => ({ next: null, sentence: '' }));
}

export async function expectNext(projector: Page, label: string): Promise<void> {
  await expect.poll(async () => (await offered(projector)).next, SLOW).toBe(label);
}

export async function expectStop(projector: Page, stop: number): Promise<void> {
  await projector.waitForFunction((number) => window.projectorPage?.talk.stop === number && document.readyState === 'complete', stop, SLOW);
}

/** Presses PageDown once the page offers this step. */
export async function step(projector: Page, label: string): Promise<void> {
  await expectNext(projector, label);
  await projector.keyboard.press('PageDown');
}
