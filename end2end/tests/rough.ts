// A busy machine on demand (INTERLEAVE_ROUGH=1): races that show once in a hundred runs show in most.
import type { Page } from '@playwright/test';

/** How late a frame, a timer or an answer comes at most. */
const LATE_MS_MAX = 150;

/** Has frames, timers and answers come late in every page of the context, each by another draw. */
export async function roughen(page: Page): Promise<void> {
  await page.context().addInitScript((lateMsMax) => {
    const { setTimeout: timer, requestAnimationFrame: frame, fetch: ask } = window;
    const late = () => Math.random() ** 2 * lateMsMax;
    // Those who wait for one frame get the same one, in the order in which they asked.
    const due: FrameRequestCallback[] = [];
    window.requestAnimationFrame = (act) => {
      if (due.length === 0) timer(() => frame((now) => due.splice(0).forEach((each) => each(now))), late());
      return due.push(act);
    };
    Object.assign(window, { setTimeout: (act: () => void, ms = 0) => timer(act, ms + late() / 4) });
    window.fetch = async (...request) => {
      const answer = await ask(...request);
      await new Promise((go) => timer(go, late()));
      return answer;
    };
  }, LATE_MS_MAX);
}
