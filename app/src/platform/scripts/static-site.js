// Redirects the links that the browser renders in a static site, by the rule of `StaticSite::target`, and gives a scene or an incident its query.
(() => {
    const { base, pages } = JSON.parse(document.getElementById("static-site").textContent);
    const DASHBOARD = "/dashboard";
    // The dashboard's other keys need a live shop.
    const PASSED_KEYS = ["scene", "side", "present", "path", "case", "idea"];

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
        if (["Dashboard", "Incident"].includes(visit.page)) element.textContent = JSON.stringify({ ...visit, query: [...visit.query, ...asked] });
    };

    const showWantedPage = () => {
        const wanted = document.getElementById("wanted-page");
        if (!wanted || !location.search.startsWith("?/")) return;
        wanted.querySelector("code").textContent = location.search.slice(1);
        wanted.hidden = false;
    };

    for (const step of [redirectLinks, passQuery, showWantedPage]) addEventListener("DOMContentLoaded", step);
})();
