// Redirects the links that the browser renders in a static site. `server/src/export/links.rs` applies the same rule to the HTML.
addEventListener("DOMContentLoaded", () => {
    const { base, pages } = JSON.parse(document.getElementById("static-site").textContent);
    // The address that each link was last given. A base such as /lessons cannot be told from a page by its text.
    const redirected = new WeakMap([...document.links].map((link) => [link, link.getAttribute("href")]));
    const redirect = (link) => {
        const href = link.getAttribute("href");
        if (!href.startsWith("/") || redirected.get(link) === href) return;
        const { pathname, search, hash } = new URL(href, location.href);
        const folder = pathname.replace(/\/?$/, "/");
        const address = base + (pages.includes(pathname) ? folder + search + hash : `/install/?${pathname}${search}`);
        redirected.set(link, address);
        link.setAttribute("href", address);
    };
    const observer = new MutationObserver(() => [...document.links].forEach(redirect));
    observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ["href"] });

    const wanted = document.getElementById("wanted-page");
    if (wanted && location.search.startsWith("?/")) {
        wanted.querySelector("code").textContent = location.search.slice(1);
        wanted.hidden = false;
    }
});
