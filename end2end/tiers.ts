// Selects the browser tests of `./dev test` and `./dev test more`, which make up the fast tier. The full tier runs all tests.
import { readFileSync } from 'node:fs';

/** For each spec file, a part of the title of one test. */
type Journeys = Record<string, string>;

/** The tests of `./dev test`, one journey for each main feature. */
const FIRST: Journeys = {
  'by-hand.hydrated': 'two buyers lose an update',
  'challenge-page.hydrated': 'missed, undone and won',
  'classic.hydrated': 'two clicks from home',
  'compare.hydrated': 'each strategy gets a run',
  'dashboard-controls.hydrated': 'Pause holder offers',
  'dashboard-results.hydrated': 'three keys ship',
  'diagnosis.hydrated': 'two orders with one key',
  'exercises.hydrated': 'a learner breaks',
  'explore.hydrated': 'four of six orders',
  'export.hydrated': 'saved as one file',
  'home.hydrated': 'orders ship twice',
  'home.ssr': 'presents the dashboard',
  'lessons.hydrated': 'an answer starts the run',
  'live-flow.hydrated': 'a copy stops',
  'matrix.hydrated': 'the matrix says where',
  'own-service.hydrated': 'an oversell is found',
  'playground.hydrated': 'opens with a race',
  'race.hydrated': 'a lucky order',
  'recipes.hydrated': 'one click on a symptom',
  'scenes.hydrated': 'one button leads',
  'search.hydrated': 'the slash key',
  'stage.hydrated': 'is dragged before paid',
  'touch.phone': 'two taps from home',
  'workshop.hydrated': 'runs a vote',
};

/** The tests of `./dev test more`, one journey for each smaller feature. */
const MORE: Journeys = {
  'accessibility.hydrated': 'those who cannot see it',
  'address.hydrated': 'in another browser',
  'alive.hydrated': '/labs/outbox',
  'class.hydrated': 'a room votes',
  'clicker.hydrated': 'reloads while paying',
  'close-ups.hydrated': 'a repair is copied',
  'code.hydrated': 'stand at the read',
  'console.hydrated': 'move all four curves',
  'dashboard.hydrated': 'one click from home',
  'desk.hydrated': 'plays a lesson',
  'engine.hydrated': 'PostgreSQL breaks like SQLite',
  'essentials.hydrated': 'asks for a prediction',
  'fallen.hydrated': 'a program that stops',
  'feed.hydrated': 'a dropped websocket',
  'fixture.hydrated': 'a refused call',
  'incident-queries.hydrated': 'finds who else',
  'incidents.hydrated': 'a pasted error',
  'lost.ssr': 'an id that is no id',
  'own-lessons.hydrated': 'a talk holds a vote',
  'path.hydrated': 'an earlier release stored',
  'pictures.hydrated': 'home with its recording',
  'raft.hydrated': 'a holder whose node is cut off',
  'replay.hydrated': 'the scrubber and the steps',
  'rewind.hydrated': 'the bar goes back',
  'run.hydrated': 'the first screen names',
  'run.ssr': 'shows its verdict',
  'settings.hydrated': 'a slider changes',
  'share.hydrated': 'Why? is shared as an image',
  'simple.hydrated': 'a fault is picked',
  'story.hydrated': 'names both buyers',
  'subjects.hydrated': 'opens on its transaction',
  'tables.hydrated': 'the tables of any moment',
  'talk.hydrated': 'asks the room before its run',
  'timeline.hydrated': 'a large run shows its cause',
  'tray.hydrated': 'swapped with the keyboard',
  'what-if.hydrated': 'in the place of the scene',
  'why.hydrated': 'a lost update sells',
  'workbench.ssr': 'keeps what was chosen',
  'wrong-rows.hydrated': 'Replay with the fix',
};

/** The tag of a test that measures a rate, and so needs the machine for itself. */
const ALONE = /@alone/;

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

const source = (file: string): string => readFileSync(new URL(`tests/${file}`, import.meta.url), 'utf8');

/** Matches the test with this title. Fails on a stale title, which would drop a test silently. */
function journey(name: string, title: string): RegExp {
  const file = `${name}.spec.ts`;
  // Some titles contain the name of a page.
  const text = source(file) + source('pages.ts');
  if (!text.includes(title)) throw new Error(`end2end/tiers.ts names "${title}", but no test in ${file} has that in its title`);
  return new RegExp(`(^| )${escaped(file)} .*${escaped(title)}`);
}

const patterns = (journeys: Journeys): RegExp[] => Object.entries(journeys).map(([name, title]) => journey(name, title));

const { INTERLEAVE_TEST_TIER: tier, INTERLEAVE_TEST_PART: part } = process.env;

/** The tests to run. `./dev` sets the tier and the part; Playwright started directly runs all tests. */
export function chosen(): RegExp[] {
  if (part === 'journeys') return patterns(FIRST);
  if (part === 'alone') return [ALONE];
  if (tier !== 'fast') return [/./];
  return part === 'more' ? patterns(MORE) : [...patterns(FIRST), ...patterns(MORE)];
}

/** The full tier keeps the tests that measure a rate for its last step. */
export function leftOut(): RegExp[] {
  return tier === 'full' && part !== 'alone' ? [ALONE] : [];
}
