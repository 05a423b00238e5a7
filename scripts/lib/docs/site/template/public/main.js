/* global document, location */

// A page at an old address forwards to the new place of the heading that was asked for.
if (document.body.dataset.layout === "moved") {
    const section = document.getElementById(location.hash.slice(1))?.querySelector("a");
    const page = document.querySelector("h1")?.querySelector("a");
    location.replace(section?.href ?? `${page?.href}${location.hash}`);
}

export default {};
