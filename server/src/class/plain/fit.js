// Scales a slide down until all of it is on the screen. One that would become unreadable continues on the next press.
// `slide.css` decides whether the page must fit, and sizes everything on it by `--fit`.
addEventListener("DOMContentLoaded", () => {
  // The scales to try. At the last one, a slide's small print is 11 px high at 1280 x 720.
  const SCALES = [1, 0.96, 0.92, 0.88, 0.84, 0.8, 0.76, 0.72, 0.68, 0.64, 0.6];
  // A press moves a long slide by this share of its height, so that the line at the edge shows whole afterwards.
  const PAGE_SHARE = 0.8;
  // Sizes are rounded to whole pixels.
  const ROUNDING_PX = 1;

  const root = document.documentElement;
  const main = document.querySelector("main");
  let longBoxes = [];

  const isCutOff = (box) => {
    const hiddenPx = Math.max(box.scrollHeight - box.clientHeight, box.scrollWidth - box.clientWidth);
    return hiddenPx > ROUNDING_PX && /auto|scroll/.test(getComputedStyle(box).overflow);
  };
  const hasMore = (box) => box.scrollHeight - box.clientHeight - box.scrollTop > ROUNDING_PX;
  const markRest = () => root.toggleAttribute("data-continues", longBoxes.some(hasMore));

  const fit = () => {
    const positions = longBoxes.map((box) => [box, box.scrollTop]);
    const mustFit = getComputedStyle(root).getPropertyValue("--must-fit") !== "";
    longBoxes = [];
    for (const scale of mustFit ? SCALES : []) {
      root.style.setProperty("--fit", scale);
      longBoxes = [...main.querySelectorAll("*")].filter(isCutOff);
      if (longBoxes.length === 0) break;
    }
    for (const [box, top] of positions) box.scrollTop = top;
    markRest();
  };

  const scrollStep = (box, direction, label) => box && { label, take: () => box.scrollBy(0, direction * PAGE_SHARE * box.clientHeight) };
  window.longSlide = {
    next: () => scrollStep(longBoxes.find(hasMore), 1, "Show the rest"),
    previous: () => scrollStep(longBoxes.find((box) => box.scrollTop > 0), -1, "Back"),
  };

  new MutationObserver(fit).observe(main, { subtree: true, childList: true, characterData: true });
  addEventListener("resize", fit);
  main.addEventListener("scroll", markRest, true);
  document.fonts.addEventListener("loadingdone", fit);
  fit();
});
