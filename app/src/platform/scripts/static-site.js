// Redirects the links that the browser renders in a static site, by the rule of `StaticSite::target`, and gives a page its query.
(() => {
    const { base, pages } = JSON.parse(document.getElementById("static-site").textContent);
    const DASHBOARD = "/dashboard";
    // The dashboard's other keys need a live shop.
    const PASSED_KEYS = ["scene", "side", "present", "path", "case", "idea", "subject"];

    const pageTarget = (path, search) => (pages.includes(path) ? base + path.replace(/\/?$/, "/") + search : undefined);
    const sceneTarget = (search) => {
        const [, scene, others] = /^\?scene=([^&]*)(.*)/.exec(search) ?? [];
        return scene && pageTarget(`${DASHBOARD}/${scene}`, others.replace("&", "?"));
    };
    const target = (href) => {
        const { pathname, search, hash } = new URL(href, location.href);
        const page = pathname === DASHBOARD && search ? sceneTarget(search) : pageTarget(pathname, search);
        return page ? page + hash : `${base}/install/?${pathname}${search}`;
    };

    const redirectLinks = () => {
        // The address that each link was last given. A base such as /lessons cannot be told from a page by its text.
        const redirected = new WeakMap([...document.links].map((link) => [link, link.getAttribute("href")]));
        const redirect = (link) => {
            const href = link.getAttribute("href");
            if (!href.startsWith("/") || redirected.get(link) === href) return;
            redirected.set(link, target(href));
            link.setAttribute("href", redirected.get(link));
        };
        const observer = new MutationObserver(() => [...document.links].forEach(redirect));
        observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ["href"] });
    };

    // A server puts the query into the document, where the wasm reads it.
    const passQuery = () => {
        const element = document.getElementById("visit");
        const visit = JSON.parse(element.textContent);
        const asked = [...new URLSearchParams(location.search)].filter(([key, value]) => PASSED_KEYS.includes(key) || (key === "tab" && value === "what-if"));
        if (["Dashboard", "Incident", "Lesson"].includes(visit.route)) element.textContent = JSON.stringify({ ...visit, query: [...visit.query, ...asked] });
    };

    // No wasm renders a recipe, so its page brings the strips of its other subjects along.
    const chooseStrip = () => {
        const strips = [...document.querySelectorAll("template.other-subject")].map((template) => template.content.firstElementChild);
        const wanted = strips.find((strip) => strip.dataset.subject === new URLSearchParams(location.search).get("subject"));
        if (wanted) document.querySelector(".subject-links").replaceWith(wanted);
        const path = new URLSearchParams(location.search).get("path");
        for (const link of path ? document.querySelectorAll("body:has(.recipe) .subject-links a") : []) {
            link.search += `${link.search && "&"}path=${encodeURIComponent(path)}`;
        }
    };

    const showWantedPage = () => {
        const wanted = document.getElementById("wanted-page");
        if (!wanted || !location.search.startsWith("?/")) return;
        wanted.querySelector("code").textContent = location.search.slice(1);
        wanted.hidden = false;
    };

    for (const step of [chooseStrip, redirectLinks, passQuery, showWantedPage]) addEventListener("DOMContentLoaded", step);
})();
