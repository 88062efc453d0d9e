// Keeps a page current: on each event or timer it fetches the page again and replaces <main>.
"use strict";
(() => {
  const script = document.currentScript;
  let busy = false, due = false, timer = 0, every = Number(script.dataset.every || 0);
  let shown = document.querySelector("main")?.innerHTML;
  // Sections come and go, so the user's choice to fold one is stored by name.
  const chosen = new Map();
  const nameOf = (details) => details.firstElementChild.querySelector("a")?.href ?? details.closest("[id]")?.id + details.firstElementChild.textContent;
  document.addEventListener("click", (event) => {
    const details = event.target.closest("summary")?.parentElement;
    if (details) chosen.set(nameOf(details), !details.open);
  });
  const show = (now) => {
    const before = document.querySelector("main");
    if (now.innerHTML === shown) return; // keeps the user's selection
    shown = now.innerHTML;
    const scrolled = [...before.querySelectorAll(".wide")].map((e) => e.scrollLeft);
    const forms = [...before.querySelectorAll(".filter, .typed")], focused = document.activeElement;
    before.replaceWith(document.adoptNode(now));
    now.querySelectorAll(".filter, .typed").forEach((form) => { // keeps what the user is typing
      form.replaceWith(forms.find((old) => old.getAttribute("action") === form.getAttribute("action")) ?? form);
    });
    now.querySelectorAll(".wide").forEach((e, i) => { e.scrollLeft = scrolled[i] || 0; });
    now.querySelectorAll("details").forEach((e) => { e.open = chosen.get(nameOf(e)) ?? e.open; });
    if (now.contains(focused)) focused.focus({ preventScroll: true });
  };
  const refresh = async () => {
    if (busy) { due = true; return; }
    busy = true;
    do {
      due = false;
      try {
        const answer = await fetch(location.href, { credentials: "same-origin", redirect: "error" });
        // A refusal is shown, so that an expired sign-in does not look like a stalled run.
        if (!answer.ok && answer.status !== 401 && answer.status !== 403) continue;
        const page = new DOMParser().parseFromString(await answer.text(), "text/html");
        every = Number(page.querySelector("script[data-every]")?.dataset.every || 0);
        const now = page.querySelector("main");
        if (now) show(now);
      } catch { /* the next update, or the end, fetches it again */ }
    } while (due);
    busy = false;
    later();
  };
  const later = () => {
    clearTimeout(timer);
    if (every) timer = setTimeout(refresh, 1000 * every);
  };
  if (script.dataset.events) {
    const source = new EventSource(script.dataset.events);
    source.addEventListener("progress", refresh);
    source.addEventListener("end", () => { source.close(); refresh(); });
  }
  later();
})();
