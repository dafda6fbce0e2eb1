// The browser's part of the pages about keys: pasted lines, a card that opens in view, and the way back to where one was.
window.toystoreKeys = (() => {
  const textBytesMax = 500000; // a longer message to the node would break the connection
  const fits = value => new Blob([JSON.stringify(value)]).size <= textBytesMax;
  const lineEnd = /\r\n|\r|\n/;

  // A one-line box would join the lines of a text. This calls take(text) instead of inserting the text, if wants(text) is true.
  function intercept(box, wants, take) {
    const offer = (event, text) => {
      if (!text || !event.target.matches?.('input[type=text]') || !wants(text, event.target)) return;
      event.preventDefault();
      event.target.focus();
      take(text, event.target);
    };
    box.addEventListener('paste', event => offer(event, event.clipboardData.getData('text/plain')));
    box.addEventListener('drop', event => offer(event, event.dataTransfer.getData('text/plain')));
    box.addEventListener('beforeinput', event => lineEnd.test(event.data) && offer(event, event.data));
  }

  // Inserting by this command keeps the undo history, and fires the events of typing.
  const type = text => document.execCommand('insertText', false, text);

  // In a box that takes escapes, a line break inside the text becomes one.
  intercept(window, (text, input) => lineEnd.test(text) && input.closest('[data-escapes]'),
    text => type(text.replace(/[\r\n]+$/, '').replaceAll('\r', '\\x0d').replaceAll('\n', '\\x0a')));

  // On the command line, each line is a command of its own. The page asks before it runs several.
  function takeLines(form, page) {
    let ended = null; // the text of the box, if it was pasted with a line end
    const followsLineEnd = input => input.value === ended && input.selectionStart === ended.length;
    form.addEventListener('submit', () => ended = null);
    intercept(form, (text, input) => lineEnd.test(text) || followsLineEnd(input), async (text, input) => {
      const before = input.value.slice(0, input.selectionStart) + (followsLineEnd(input) ? '\n' : '');
      const whole = before + text + input.value.slice(input.selectionEnd), lines = whole.split(lineEnd).filter(line => line.trim());
      if (!fits(lines)) {
        alert('The console takes texts of up to 500 KB, so this one was not entered. Use redis-cli.');
      } else if (lines.length <= 1) {
        input.value = lines[0] ?? '';
        ended = /[\r\n]\s*$/.test(whole) ? input.value : null;
      } else {
        if (await page.invokeMethodAsync('RunLinesAsync', lines)) input.value = '';
        input.focus();
      }
    });
  }

  function revealCard() {
    const card = document.querySelector('.key-card');
    if (!card) return;
    card.scrollIntoView({ block: card.offsetHeight < innerHeight - 80 ? 'nearest' : 'start' });
    card.querySelector('h2').focus({ preventScroll: true });
  }

  // For the last addresses: the link by which each was left, its place in the window, and the typed texts. Logging out discards them.
  const places = new Map(), placesMax = 50, kept = new Map();
  const boxes = () => [...document.querySelectorAll('[data-remembers] input[type=text]')];
  let isReturning = false, waiting = null;

  addEventListener('popstate', () => isReturning = true);
  addEventListener('click', ({ target }) => {
    const link = target.closest?.('a[href]');
    if (!link) return;
    waiting?.disconnect();
    isReturning = link.matches('[data-returns]');
    if (link.href === location.href) return revealCard();
    const place = { href: link.href, top: link.getBoundingClientRect().top, texts: boxes().map(box => box.value) };
    places.delete(location.href);
    places.set(location.href, place);
    if (link.closest('table.keys') && document.querySelector('.key-card')) places.set(document.querySelector('[data-returns]').href, place);
    if (places.size > placesMax) places.delete(places.keys().next().value);
  }, true);

  // A page calls this when it has drawn another address.
  function arrive() {
    const place = isReturning && places.get(location.href);
    isReturning = false;
    waiting?.disconnect();
    if (!place) return;
    boxes().forEach((box, index) => {
      if (box.value === (place.texts[index] ?? box.value)) return;
      box.value = place.texts[index];
      box.dispatchEvent(new Event('input', { bubbles: true }));
    });
    if (document.querySelector('.key-card')) return;

    // The link appears only when its list has been read.
    const observer = waiting = new MutationObserver(scrollToLink);
    observer.observe(document.querySelector('main'), { childList: true, subtree: true });
    setTimeout(() => observer.disconnect(), 10000);
    scrollToLink();

    function scrollToLink() {
      const link = [...document.querySelectorAll('main table a')].find(each => each.href === place.href);
      if (!link) return;
      observer.disconnect();
      scrollBy(0, link.getBoundingClientRect().top - place.top);
      link.focus({ preventScroll: true });
    }
  }

  // Holds a result while other pages are open.
  const keep = (name, value) => { kept.set(name, fits(value) ? value : null); };
  const recall = name => kept.get(name) ?? null;

  return { takeLines, revealCard, arrive, keep, recall };
})();
