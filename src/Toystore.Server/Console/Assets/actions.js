// One click is one action, for every button and form of the console. Pages need do nothing for it.
//
// - A button or form is held from its use until the node has finished its handler, and for half a second at least. Meanwhile it ignores clicks
//   and Enter. A new label ("Scan" becomes "Stop") or newly typed text makes it another action, which need not wait for the first.
// - After a click, a shield lies under the pointer for that half second, because another row or a dialog may move there. It is raised
//   again when the handler has finished, which is when the rows of a slow node move.
(() => {
  const repeatMilliseconds = 500, settleMilliseconds = 300;
  const clickable = 'button, a[href], summary, label:has([type=checkbox], [type=radio]), [type=checkbox], [type=radio]';
  const pause = milliseconds => new Promise(done => setTimeout(done, milliseconds));
  const swallow = event => {
    event.preventDefault();
    event.stopImmediatePropagation();
  };

  // Blazor has no public way to tell when a handler has finished. But its call that delivers an event ends with the handler.
  const handlers = new WeakMap(), { prototype } = DotNet.DotNetObject, invoke = prototype.invokeMethodAsync;
  prototype.invokeMethodAsync = function (method, ...parameters) {
    const call = invoke.call(this, method, ...parameters);
    if (method === 'DispatchEventAsync') handlers.get(window.event)?.push(call);
    return call;
  };

  async function handled(event) {
    const calls = [];
    handlers.set(event, calls);
    await pause(0); // the event has reached Blazor by then
    await Promise.allSettled(calls);
  }

  const held = new Map(); // for each button or form, the buttons that show that it is held

  function release(control) {
    held.get(control)?.forEach(button => button.removeAttribute('aria-disabled'));
    held.delete(control);
  }

  async function hold(control, buttons, action) {
    const labels = () => buttons.map(button => button.textContent).join(), before = labels();
    let isUnderWay = true;
    action.then(() => isUnderWay = false);
    held.set(control, buttons);
    buttons.forEach(button => button.setAttribute('aria-disabled', 'true'));
    await pause(repeatMilliseconds);
    while (isUnderWay && labels() === before && held.get(control) === buttons) await Promise.race([action, pause(100)]);
    if (held.get(control) === buttons) release(control);
  }

  function begin(event, control, buttons, click) {
    if (held.has(control)) return swallow(event);
    const action = handled(event);
    hold(control, buttons, action);
    if (click) action.then(() => raiseShield(click, settleMilliseconds));
  }

  function raiseShield({ clientX, clientY }, milliseconds) {
    const shield = document.body.appendChild(document.createElement('div'));
    shield.className = 'shield';
    shield.style.left = `${clientX}px`;
    shield.style.top = `${clientY}px`;
    for (const type of ['pointerdown', 'mousedown', 'click']) shield.addEventListener(type, swallow);
    setTimeout(() => shield.remove(), milliseconds);
  }

  let submitting = null; // the click whose form is about to be submitted

  addEventListener('click', event => {
    const target = event.target.closest?.(clickable);
    if (event.target.closest?.('[data-step]')) release(event.target.closest('form')); // it recalls a command without an input event
    if (!target || target.closest('.mud-input-numeric-spin, [data-step]')) return; // arrows are meant to be clicked quickly
    if (event.detail === 2) return swallow(event); // the system may allow a double click more time than the shield does
    const click = event.detail > 0 ? event : null; // the keyboard clicks without a pointer
    if (click) raiseShield(click, repeatMilliseconds);
    if (!target.matches('button')) return;
    if (target.type !== 'submit' || !target.form) begin(event, target, [target], click);
    else if (held.has(target.form)) swallow(event);
    else submitting = click;
  }, true);

  addEventListener('submit', event => {
    begin(event, event.target, [...event.target.querySelectorAll('[type=submit]')], submitting);
    submitting = null;
  }, true);
  addEventListener('input', ({ target }) => release(target.form), true);

  addEventListener('keydown', event => {
    const { key, target } = event;
    if (key === 'Enter' && event.repeat && !target.matches('textarea')) swallow(event);
    if (key === 'ArrowUp' || key === 'ArrowDown') release(target.form); // they recall a command without an input event
    if (key === 'Escape' && !target.closest('.mud-dialog')) document.querySelector('.mud-dialog [data-dismiss]')?.click();
  }, true);

  // The calls on a broken connection never end.
  document.getElementById('components-reconnect-modal').addEventListener('components-reconnect-state-changed', () => [...held.keys()].forEach(release));
})();
