// Shows the copy buttons, which need a script. Without one, a click selects the line.
"use strict";
document.documentElement.classList.add("scripted");
document.addEventListener("click", async (event) => {
  const button = event.target.closest("button.copy-button");
  if (!button) return;
  const line = button.previousElementSibling;
  let copied = true;
  try {
    await navigator.clipboard.writeText(line.textContent);
  } catch { // the clipboard API needs HTTPS
    getSelection().selectAllChildren(line);
    copied = document.execCommand("copy");
  }
  button.textContent = copied ? "Copied" : "Selected";
  setTimeout(() => { button.textContent = "Copy"; }, 2000);
});
