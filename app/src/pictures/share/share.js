// Operates every Share menu of a page: it embeds the fonts in the SVG, makes the image, and copies or downloads the result.
(function () {
    const { textFont, codeFont } = document.currentScript.dataset;
    const FONTS = { "Atkinson Hyperlegible Next": textFont, "JetBrains Mono": codeFont };
    // The image has two pixels for each of the SVG's, unless it would then be too large for Safari's canvas.
    const SCALE = 2;
    const PIXELS_MAX = 16_000_000;
    const FONT_WAIT_MS = 5_000;
    const STATUS_MS = 6_000;
    const DOWNLOAD_MS = 60_000;
    const NAME_CHARACTERS_MAX = 60;
    const MARGIN = 4;

    const dataUrl = (blob) =>
        new Promise((resolve, reject) => {
            const reader = new FileReader();
            reader.addEventListener("load", () => resolve(reader.result));
            reader.addEventListener("error", () => reject(reader.error));
            reader.readAsDataURL(blob);
        });

    // If a font cannot be fetched, the picture uses one of the system's.
    const fontFace = async ([family, address]) => {
        try {
            if (!address.startsWith("data:")) {
                const response = await fetch(address, { cache: "force-cache", signal: AbortSignal.timeout(FONT_WAIT_MS) });
                if (!response.ok) return "";
                address = await dataUrl(await response.blob());
            }
            return `@font-face{font-family:"${family}";font-weight:200 800;src:url(${address})}`;
        } catch {
            return "";
        }
    };

    const svgFile = async (svg) => {
        const used = Object.entries(FONTS).filter(([family]) => svg.includes(family));
        const faces = await Promise.all(used.map(fontFace));
        return new Blob([svg.replace("<defs>", `<defs><style>${faces.join("")}</style>`)], { type: "image/svg+xml" });
    };

    const imageFile = async (svg) => {
        const image = new Image();
        image.src = await dataUrl(await svgFile(svg));
        await image.decode();
        const scale = Math.min(SCALE, Math.sqrt(PIXELS_MAX / (image.width * image.height)));
        const canvas = document.createElement("canvas");
        canvas.width = image.width * scale;
        canvas.height = image.height * scale;
        canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
        return new Promise((resolve, reject) => {
            canvas.toBlob((png) => (png ? resolve(png) : reject(new Error("the canvas is too large"))));
        });
    };

    // A file is named after its headline, which is the Markdown's first line.
    const download = (file, markdown, extension) => {
        const words = markdown.split("\n", 1)[0].toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? ["run"];
        const link = document.createElement("a");
        link.download = `${[...words.join("-")].slice(0, NAME_CHARACTERS_MAX).join("")}.${extension}`;
        link.href = URL.createObjectURL(file);
        link.click();
        setTimeout(() => URL.revokeObjectURL(link.href), DOWNLOAD_MS);
        return link.download;
    };

    // A page without HTTPS has no clipboard, and any browser may refuse.
    const isCopied = async (write) => {
        try {
            await write(navigator.clipboard);
            return true;
        } catch {
            return false;
        }
    };
    const instead = (name) => `The browser does not allow copying here. Downloaded ${name} instead.`;

    // Each item resolves to the sentence that says what it has done.
    const ITEMS = {
        async image({ svg, markdown }) {
            // Safari allows the write only during the press, so the clipboard gets a promise of the image.
            const png = imageFile(svg);
            if (await isCopied((clipboard) => clipboard.write([new ClipboardItem({ "image/png": png })]))) return "Image copied.";
            return instead(download(await png, markdown, "png"));
        },
        async svg({ svg, markdown }) {
            return `Downloaded ${download(await svgFile(svg), markdown, "svg")}.`;
        },
        async markdown({ markdown }) {
            if (await isCopied((clipboard) => clipboard.writeText(markdown))) return "Markdown copied.";
            return instead(download(new Blob([markdown], { type: "text/markdown" }), markdown, "md"));
        },
        async link({ link, markdown }) {
            if (await isCopied((clipboard) => clipboard.writeText(link))) return "Link copied.";
            return instead(download(new Blob([`${link}\n`], { type: "text/plain" }), markdown, "txt"));
        },
    };

    const partsOf = (element) => {
        const share = element.closest?.(".share");
        if (!share) return null;
        const [button, menu, status] = share.children;
        return { button, menu, status, items: [...menu.children] };
    };

    // Puts the menu or the status below the button, or above it at the foot of the window.
    const place = (box, button) => {
        const anchor = button.getBoundingClientRect();
        const { clientWidth, clientHeight } = document.documentElement;
        box.style.left = "0";
        const fitsBelow = anchor.bottom + MARGIN + box.offsetHeight <= clientHeight;
        box.style.top = `${fitsBelow ? anchor.bottom + MARGIN : Math.max(0, anchor.top - MARGIN - box.offsetHeight)}px`;
        box.style.left = `${Math.max(MARGIN, Math.min(anchor.right, clientWidth - MARGIN) - box.offsetWidth)}px`;
    };

    // The sentence that is shown, with the timer that removes it.
    let said = null;
    const unsay = () => {
        if (!said) return;
        clearTimeout(said.timer);
        said.status.textContent = "";
        said = null;
    };
    const say = ({ button, status }, sentence) => {
        unsay();
        status.textContent = sentence;
        place(status, button);
        said = { button, status, timer: setTimeout(unsay, STATUS_MS) };
    };

    const isOpen = (menu) => menu.matches(":popover-open");
    const open = ({ button, menu }, item) => {
        unsay();
        // As the menu's invoker, the button closes it again, instead of counting as a press outside it.
        button.popoverTargetElement = menu;
        menu.showPopover();
        place(menu, button);
        item.focus({ preventScroll: true });
    };
    const close = ({ button, menu }) => {
        menu.hidePopover();
        button.focus({ preventScroll: true });
    };

    const take = async (parts, item) => {
        close(parts);
        const story = { ...parts.menu.dataset };
        if (!story.svg) return say(parts, "The page is still loading. Try again in a moment.");
        try {
            say(parts, await ITEMS[item.dataset.share](story));
        } catch {
            say(parts, "This browser could not make the image. Try Download SVG.");
        }
    };

    // The page's own handler on the menu runs first, and sets the attributes.
    addEventListener("click", (event) => {
        const parts = partsOf(event.target);
        if (!parts) return;
        const item = event.target.closest("[data-share]");
        if (item) {
            take(parts, item);
        } else if (parts.button.contains(event.target)) {
            event.preventDefault();
            if (isOpen(parts.menu)) close(parts);
            else open(parts, parts.items[0]);
        }
    });

    // The keys of an open menu are its own: on a scene, the arrows and Escape also drive the page.
    const press = (event) => {
        // The focus may be outside the menu: a lab takes it from a button that was clicked.
        const button = document.querySelector('.share > [aria-expanded="true"]');
        const parts = button && partsOf(button);
        if (!parts || event.altKey || event.ctrlKey || event.metaKey) return;
        event.stopPropagation();
        const at = parts.items.indexOf(event.target);
        const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
        if (next !== undefined) parts.items.at(next % parts.items.length).focus();
        if (event.key === "Escape" || event.key === "Tab") close(parts);
        if (event.key === "Escape" || next !== undefined) event.preventDefault();
    };
    addEventListener("keydown", press, true);

    const showState = ({ target, newState }) => {
        if (target.matches?.(".share-menu")) partsOf(target).button.setAttribute("aria-expanded", newState === "open");
    };
    addEventListener("beforetoggle", showState, true);

    const followButton = () => {
        const menu = document.querySelector(".share-menu:popover-open");
        if (menu) place(menu, partsOf(menu).button);
        if (said) place(said.status, said.button);
    };
    addEventListener("scroll", followButton, { capture: true, passive: true });
    addEventListener("resize", followButton);
})();
