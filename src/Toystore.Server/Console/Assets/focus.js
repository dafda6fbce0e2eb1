// The keyboard keeps its place, on every page. When the element that has the focus is removed or disabled, the focus goes to the nearest thing
// around it, and returns if the element does. It never goes to another button, which a repeated Enter would press.
(() => {
  let onPage = [], inDialog = []; // the element that was focused last, and its ancestors
  let parked = null; // the ancestor that holds the focus meanwhile
  const isUsable = element => element.isConnected && !element.disabled;

  addEventListener('focusin', ({ target }) => {
    if (target === parked) return;
    const dialog = target.closest('.mud-dialog'), places = [];
    for (let place = target; place && place !== (dialog?.parentElement ?? document.body); place = place.parentElement) places.push(place);
    if (dialog) inDialog = places;
    else onPage = places;
  });

  // A visitor who puts the focus nowhere, as to hide a telephone's keyboard, does not want it back.
  addEventListener('focusout', ({ target }) => setTimeout(() => {
    if (document.activeElement === document.body && isUsable(target)) onPage = inDialog = [];
  }));

  new MutationObserver(() => {
    const focused = document.activeElement;
    if (focused !== document.body && focused !== parked && !focused?.disabled) return;
    const places = inDialog.some(isUsable) ? inDialog : onPage, place = places.find(isUsable);
    if (!place || place === focused) return;
    parked = place === places[0] ? null : place;
    if (place.tabIndex < 0) place.tabIndex = -1;
    place.focus({ preventScroll: true });
  }).observe(document.body, { subtree: true, childList: true, attributeFilter: ['disabled'] });
})();
