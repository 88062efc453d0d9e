// Ignores the second click of a double click on a form's button. The browser would show only the
// answer to that one, which says that nothing was left to do.
"use strict";
document.addEventListener("click", (event) => {
  if (event.detail > 1 && event.target.closest("form[method=post] button")) event.preventDefault();
});
