// Selects the browser tests of `./dev test` and `./dev test more`, which make up the fast tier. The full tier runs all tests.
import { readFileSync } from 'node:fs';

/** The tests of `./dev test`, one journey for each feature: a spec file, and a part of the test's title. */
const JOURNEYS: Record<string, string> = {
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

/**
 * For each large spec file, parts of the titles of its tests that are in the fast tier.
 * A file that is not listed here is in the fast tier with all of its tests.
 */
const FAST: Record<string, string[]> = {
  'accessibility.hydrated': ['the chosen theme', 'those who cannot see it'],
  'address.hydrated': ['in another browser'],
  'alive.hydrated': ['/labs/outbox', 'a half of the program'],
  'by-hand.hydrated': ['two buyers lose an update'],
  'challenge-page.hydrated': ['missed, undone and won', 'heads its lane', 'a transaction alone is rejected'],
  'classic.hydrated': ['two clicks from home', 'in the order that broke the classic'],
  'clicker.hydrated': ['reloads while paying', 'earlier side'],
  'close-ups.hydrated': ['an unplayed scene', 'a repair is copied'],
  'code.hydrated': ['stand at the read'],
  'compare.hydrated': ['each strategy gets a run'],
  'comparison.hydrated': ['measures nothing'],
  'console.hydrated': ['move all four curves', 'stay in place', 'after a repair'],
  'dashboard-controls.hydrated': ['the sentences of a trigger', 'a mutex holds', 'Pause holder offers', 'a declined payment', 'a hot key', 'an added partition'],
  'dashboard-results.hydrated': ['three keys ship'],
  'dashboard.hydrated': ['one click from home', 'breaks the data, Why? explains it', 'a dropped feed', 'five guests'],
  'delivery.hydrated': ['a duplicate ships twice'],
  'desk.hydrated': ['walks the short talk', 'killed during a vote', 'only the teacher', 'a finished vote stays', 'plays a lesson', 'Back leaves the projector'],
  'diagnosis.hydrated': ['two orders with one key', 'has its answer', 'an unknown incident', 'is not graded'],
  'engine.hydrated': ['PostgreSQL breaks like SQLite'],
  'essentials.hydrated': ['Learn offers', 'numbered along', 'asks for a prediction'],
  'exercises.hydrated': ['a learner breaks'],
  'explore.hydrated': ['four of six orders'],
  'export.hydrated': ['saved as one file'],
  'feed.hydrated': ['a dropped websocket'],
  'filter.hydrated': ['the list narrowed'],
  'first-use.hydrated': ['the dashboard waits'],
  'fixture.hydrated': ['a refused call'],
  'home.hydrated': ['orders ship twice', 'the recording shows'],
  'home.ssr': ['leads to every lab', 'presents the dashboard', 'has the recording', 'has the verdict', 'classic filled in', 'gives each lab', 'shows a picture'],
  'impatient.hydrated': ['Break it, pressed before'],
  'incident-queries.hydrated': ['finds who else', 'a reload keeps', 'is refused', 'each case keeps'],
  'incidents.hydrated': ['a pasted error'],
  'labs.hydrated': ['an outbox grows'],
  'lessons.hydrated': ['an answer starts the run'],
  'live-flow.hydrated': ['a copy stops', 'count the same anomalies'],
  'live.hydrated': ['each entry is told as it comes'],
  'matrix.hydrated': ['the matrix says where'],
  'own-service.hydrated': ['an oversell is found'],
  'own-lessons.hydrated': ['a talk holds a vote'],
  'path.hydrated': ['the first lesson opens on two buyers', 'Next leads through', 'an answer survives', 'an earlier release stored'],
  'proxy.hydrated': ['blocked websockets'],
  'playground.hydrated': ['opens with a race', 'manual mode shows a lock wait', 'a link cut between', 'names what broke it'],
  'questions.hydrated': ['a failed recording', 'share one scale'],
  'race.hydrated': ['a lucky order', 'the fixture orders'],
  'raft.hydrated': ['a holder whose node is cut off'],
  'recipes.hydrated': ['one click on a symptom', 'Your code leads to the recipes'],
  'replay.hydrated': ['the scrubber and the steps'],
  'rewind.hydrated': ['the bar goes back'],
  'scenes.hydrated': ['one button leads', 'a clicker leads', 'fast presses', 'has its answer', 'an unknown scene', 'a query finds', 'Edit and run'],
  'search.hydrated': ['the slash key'],
  'settings.hydrated': ['a slider changes'],
  'simple.hydrated': ['after Break it', 'a fault is picked', 'marked as the earlier', 'replays the manual steps', 'stand beside the result'],
  'slides.hydrated': ['six long answers'],
  'stage-returns.hydrated': ['the digits step'],
  'stage-sentences.hydrated': ['a mutex on two replicas', 'an outbox', 'a buffer'],
  'stage.hydrated': ['is dragged before paid', 'the keyboard delivers', 'the tour breaks', 'a chip for each unsent row'],
  'story.hydrated': ['names both buyers'],
  'subjects.hydrated': ['every link of every strip', 'opens on its transaction'],
  'tables.hydrated': ['the tables of any moment'],
  'tabs.hydrated': ['ended while it is hidden'],
  'talk.hydrated': ['asks the room before its run'],
  'touch.phone': ['two taps from home'],
  'tray.hydrated': ['swapped with the keyboard'],
  'workbench.ssr': [
    'gives every control',
    'tells the range',
    'shows the knobs',
    'offers every strategy',
    'needs scripts',
    'every section of a run open',
    'keeps what was chosen',
    'names the field',
  ],
  'what-if.hydrated': ['in the place of the scene', 'a late response', 'an unknown idea'],
  'why.hydrated': ['a lost update sells'],
  'workshop.hydrated': ['wanders off', 'runs a vote'],
  'wrong-rows.hydrated': ['Replay with the fix', 'a count of two kinds'],
};

/** The spec files that only the full tier runs. The static site's tests wait for an export, the whole wasm's for the builder, and the live system's for a search. */
const FULL_ONLY = [/(^| )(static-site|whole-wasm|live-system)\.hydrated\.spec\.ts /, /\.browsers\.spec\.ts /];

/** The tag of a test that measures a rate, and so needs the machine for itself. */
const ALONE = /@alone/;

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

const source = (file: string): string => readFileSync(new URL(`tests/${file}`, import.meta.url), 'utf8');

/** Matches the tests of a file with or without these titles. Fails on a stale title, which would drop a test silently. */
function tests(name: string, choice: 'with' | 'without', titles: string[]): RegExp {
  const file = `${name}.spec.ts`;
  // Some titles contain the name of a page.
  const text = source(file) + source('pages.ts');
  const stale = titles.find((title) => !text.includes(title));
  if (stale !== undefined) throw new Error(`end2end/tiers.ts names "${stale}", but no test in ${file} has that in its title`);
  const lookahead = choice === 'with' ? '?=' : '?!';
  return new RegExp(`(^| )${escaped(file)} (${lookahead}.*(${titles.map(escaped).join('|')}))`);
}

const journeys = (): RegExp[] => Object.entries(JOURNEYS).map(([name, title]) => tests(name, 'with', [title]));

/** The tests to choose from. `./dev test` sets the part to `journeys`, and the full tier's last step to `alone`. */
export function chosen(): RegExp[] {
  const part = process.env.INTERLEAVE_TEST_PART;
  if (part === 'alone') return [ALONE];
  return part === 'journeys' ? journeys() : [/./];
}

/** The tests to leave out. `./dev` sets the tier and the part; Playwright started directly leaves out nothing. */
export function leftOut(): RegExp[] {
  const { INTERLEAVE_TEST_TIER: tier, INTERLEAVE_TEST_PART: part } = process.env;
  if (tier === undefined || part === 'journeys' || part === 'alone') return [];
  if (tier === 'full') return [ALONE];
  const fullTierOnly = Object.entries(FAST).map(([name, titles]) => tests(name, 'without', titles)).concat(FULL_ONLY);
  return part === 'more' ? [...fullTierOnly, ...journeys()] : fullTierOnly;
}
