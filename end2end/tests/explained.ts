// Compares the text on the page with the text that the API returns, so that a rewording changes no test.
import { expect, type Locator } from '@playwright/test';
import type { Story } from './api.js';
import type { Lab } from './lab.js';

/** The story of the run on the screen, once that run is over. */
export async function storyOf(lab: Lab): Promise<Story> {
  return lab.api.story((await lab.ends()).id);
}

/** A sentence as the page shows it: citations are buttons without brackets. */
export function shown(text: string): string {
  return text.replace(/[[\]]/g, '');
}

/** Expects a part of the page to show the story's first sentence of this kind. */
export async function showsSentence(lab: Lab, part: Locator, kind: string): Promise<void> {
  const sentence = (await storyOf(lab)).why.find((other) => other.kind === kind);
  expect(sentence, `the story has a sentence of the kind ${kind}`).toBeDefined();
  await expect(part).toContainText(shown(sentence!.text));
}

/** Expects a part of the page to show the guarantee for an invariant, with this outcome. */
export async function showsGuarantee(lab: Lab, part: Locator, invariant: string, outcome: string): Promise<void> {
  const pledge = (await storyOf(lab)).promise.find((other) => other.invariant === invariant);
  expect(pledge?.outcome).toBe(outcome);
  await expect(part).toContainText(pledge!.text);
}

/** Expects a control to offer the story's first suggestion, whose address matches. */
export async function offersNext(lab: Lab, control: Locator, address: RegExp): Promise<void> {
  const [next] = (await storyOf(lab)).next;
  expect(next?.address).toMatch(address);
  await expect(control).toContainText(next!.title);
}

/** The catalog's title of an invariant, and its name for a violation. */
export async function invariantOf(lab: Lab, name: string): Promise<{ title: string; breach: string }> {
  return (await lab.api.catalog()).invariants.find((card) => card.name === name)!;
}
