// Keeps the browser's Back and Forward from showing an earlier slide, at which neither the desk nor the phones are.
{
  // The slides that this tab has shown, the newest last.
  const SLIDES_KEY = "class-slides";
  // Browsers keep at most 100 entries of a tab's history, and a slide may change its address once.
  const SLIDES_MAX = 200;

  const { stop } = window.projectorPage.talk;
  let isOutdated = false;

  const shownSlides = () => {
    try {
      return JSON.parse(sessionStorage.getItem(SLIDES_KEY)).filter((slide) => slide.address);
    } catch {
      return [];
    }
  };

  const remember = () => {
    if (isOutdated || !("slide" in document.documentElement.dataset)) return;
    const others = shownSlides().filter(({ address }) => address !== location.href);
    try {
      sessionStorage.setItem(SLIDES_KEY, JSON.stringify([...others, { stop, address: location.href }].slice(-SLIDES_MAX)));
    } catch {
      // Without storage, the next press brings the projector back.
    }
  };

  addEventListener("pageshow", (event) => {
    const isFromHistory = event.persisted || performance.getEntriesByType("navigation")[0]?.type === "back_forward";
    const slides = shownSlides();
    const wasSlide = slides.some(({ address }) => address === location.href);
    // Several stops share an address, such as that of the vote.
    const isNewest = slides.at(-1)?.address === location.href && slides.at(-1).stop === stop;
    isOutdated = isFromHistory && wasSlide && !isNewest;
    if (!isOutdated) return remember();
    // The page would otherwise take the following screens with it.
    event.stopImmediatePropagation();
    location.replace("/talk/shown");
  });
  addEventListener("pagehide", remember);
}
