// Selects the browser tests of the fast tier: at least one journey for each feature. The full tier runs all of them.
import { readFileSync } from 'node:fs';

/**
 * For each large spec file, parts of the titles of its tests that are in the fast tier.
 * A file that is not listed here is in the fast tier with all of its tests.
 */
const FAST: Record<string, string[]> = {
  'accessibility.hydrated': ['the chosen theme', 'those who cannot see it'],
  'address.hydrated': ['in another browser'],
  'alive.hydrated': ['/labs/outbox', 'a half of the program'],
  'by-hand.hydrated': ['two buyers lose an update'],
  'challenges.hydrated': ['solves a challenge'],
  'classic.hydrated': ['two clicks from home', 'in the order that broke the classic'],
  'code.hydrated': ['stand at the read'],
  'compare.hydrated': ['each strategy gets a run'],
  'dashboard-controls.hydrated': ['stands below', 'a mutex holds', 'Pause holder offers', 'a declined payment', 'a hot key', 'an added partition', 'Compare locks'],
  'dashboard-results.hydrated': ['three keys ship'],
  'dashboard.hydrated': ['one click from home', 'breaks the data, Why? explains it', 'a dropped feed', 'five guests'],
  'engine.hydrated': ['PostgreSQL breaks like SQLite'],
  'exercises.hydrated': ['a learner breaks'],
  'explore.hydrated': ['four of six orders'],
  'export.hydrated': ['saved as one file'],
  'feed.hydrated': ['a dropped websocket'],
  'filter.hydrated': ['the list narrowed'],
  'flow.hydrated': ['sent twice is a fork'],
  'game.hydrated': ['missed, undone and won', 'heads its lane'],
  'impatient.hydrated': ['Break it, pressed before'],
  'incidents.hydrated': ['a pasted error'],
  'labs.hydrated': ['an outbox grows'],
  'lessons.hydrated': ['an answer starts the run'],
  'live.hydrated': ['each entry is told as it comes'],
  'matrix.hydrated': ['the matrix says where'],
  'own-service.hydrated': ['an oversell is found'],
  'playground.hydrated': ['opens with a race', 'manual mode shows a lock wait'],
  'raft.hydrated': ['a holder whose node is cut off'],
  'recipes.hydrated': ['one click on a symptom'],
  'replay.hydrated': ['the scrubber and the steps'],
  'search.hydrated': ['the slash key'],
  'simple.hydrated': ['after Break it', 'a fault is picked'],
  'stage-sentences.hydrated': ['a mutex on two replicas', 'an outbox', 'a buffer'],
  'stage.hydrated': ['is dragged before paid', 'the keyboard delivers', 'the tour breaks', 'a chip for each unsent row'],
  'story.hydrated': ['names both buyers'],
  'tables.hydrated': ['the tables of any moment'],
  'talk.hydrated': ['asks the room before its run'],
  'touch.phone': ['two taps from home'],
  'tray.hydrated': ['swapped with the keyboard'],
  'workbench.ssr': [
    'gives every control',
    'tells the range',
    'shows the knobs',
    'offers every strategy',
    'needs scripts',
    'keeps what was chosen',
    'names the field',
  ],
  'workshop.hydrated': ['wanders off', 'runs a vote'],
};

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

const source = (file: string): string => readFileSync(new URL(`tests/${file}`, import.meta.url), 'utf8');

/** Matches the tests of a file that are not in the fast tier. Fails on a stale title, which would drop a test silently. */
function others(name: string, titles: string[]): RegExp {
  const file = `${name}.spec.ts`;
  // Some titles contain the name of a page.
  const text = source(file) + source('pages.ts');
  const stale = titles.find((title) => !text.includes(title));
  if (stale !== undefined) throw new Error(`end2end/tiers.ts names "${stale}", but no test in ${file} has that in its title`);
  return new RegExp(`(^| )${escaped(file)} (?!.*(${titles.map(escaped).join('|')}))`);
}

/** The tests to leave out. `./dev test` sets the tier to `fast`; Playwright started directly leaves out nothing. */
export function leftOut(): RegExp[] {
  if (process.env.INTERLEAVE_TEST_TIER !== 'fast') return [];
  return Object.entries(FAST).map(([name, titles]) => others(name, titles));
}
