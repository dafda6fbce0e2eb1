// The little that a browser must do by itself: remember the colours, draw the ring, and go on elsewhere when the node that drew the page is gone.
window.toystore = (() => {
  const slots = 16384, turnSlots = 256, turns = slots / turnSlots, hole = 0.36;
  const colourOf = member => `hsl(${(member * 137.508) % 360} ${member % 2 === 0 ? 70 : 55}% ${[50, 60, 42][member % 3]}%)`;

  // The slots lie on a spiral, so that each is large enough to be seen: 256 on each turn, the first one outermost and on top.
  const geometry = canvas => {
    const middle = canvas.clientWidth / 2, outer = middle - 4, height = outer * (1 - hole) / turns;
    return { middle, height, radiusOf: slot => outer - height * (slot / turnSlots + 0.5), angleOf: slot => (slot % turnSlots) / turnSlots * 2 * Math.PI - Math.PI / 2 };
  };

  // shown.picture: { members, ranges: [[first slot, owner, owner, ...], ...], moves: { range: [owner, ...] } }, owners by their number among the members.
  // shown.marked: a slot to point at, or null. shown.chosen: a member whose slots alone have a colour, or null for all, each in that of its first owner.
  function draw(canvas, { picture, marked, chosen }) {
    const { middle, height, radiusOf, angleOf } = geometry(canvas), scale = window.devicePixelRatio || 1;
    canvas.width = canvas.height = canvas.clientWidth * scale;
    const pen = canvas.getContext('2d'), cells = new Map(), width = 2 * Math.PI / turnSlots;
    pen.scale(scale, scale);
    const add = (colour, slot, from, to) => {
      if (!cells.has(colour)) cells.set(colour, []);
      cells.get(colour).push([slot, from, to]);
    };

    picture.ranges.forEach(([first, ...owners], range) => {
      const copy = owners.indexOf(chosen), colour = chosen === null ? colourOf(owners[0]) : copy < 0 ? '#8883' : copy === 0 ? colourOf(chosen) : colourOf(chosen).replace(')', ' / .45)');
      const gained = picture.moves[range]?.find(owner => !owners.includes(owner));
      for (let slot = first; slot < firstOf(picture, range + 1); slot++) {
        add(colour, slot, 0.08, gained === undefined ? 0.92 : 0.4);
        if (gained !== undefined) add(colourOf(gained), slot, 0.4, 0.92); // a slot that moves has both colours
      }
    });

    pen.lineWidth = height * 0.82;
    for (const [colour, parts] of cells) {
      pen.beginPath();
      for (const [slot, from, to] of parts) {
        const radius = radiusOf(slot), angle = angleOf(slot);
        pen.moveTo(middle + Math.cos(angle + from * width) * radius, middle + Math.sin(angle + from * width) * radius);
        pen.arc(middle, middle, radius, angle + from * width, angle + to * width);
      }
      pen.strokeStyle = colour;
      pen.stroke();
    }

    if (marked !== null) {
      const angle = angleOf(marked) + width / 2, radius = radiusOf(marked);
      pen.beginPath();
      pen.arc(middle + Math.cos(angle) * radius, middle + Math.sin(angle) * radius, 7, 0, 2 * Math.PI);
      pen.strokeStyle = getComputedStyle(canvas).color;
      pen.lineWidth = 3;
      pen.stroke();
    }
  }

  const firstOf = (picture, range) => range < picture.ranges.length ? picture.ranges[range][0] : slots;

  function rangeOf(picture, slot) {
    let low = 0, high = picture.ranges.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (picture.ranges[middle][0] <= slot) low = middle; else high = middle - 1;
    }
    return low;
  }

  // The slot under the pointer, or null.
  function slotAt(canvas, event) {
    const box = canvas.getBoundingClientRect(), { middle, height } = geometry(canvas);
    const x = event.clientX - box.left - middle, y = event.clientY - box.top - middle;
    const part = ((Math.atan2(y, x) + Math.PI / 2) / (2 * Math.PI) + 1) % 1;
    const turn = Math.floor((middle - 4 - Math.hypot(x, y)) / height - part);
    return turn < 0 || turn >= turns ? null : turn * turnSlots + Math.floor(part * turnSlots);
  }

  const ring = {
    // Draws the ring, and again when its size changes. What is under the pointer is said in the element after the canvas; the page is told which slot was clicked.
    show(canvas, shown, page) {
      const isNew = !canvas.shown;
      if (!isNew && shown.chosen !== canvas.shown.chosen) canvas.scrollIntoView({ block: 'nearest' }); // on a telephone the colours to choose from are below it
      canvas.shown = shown;
      draw(canvas, shown);
      if (!isNew) return;
      new ResizeObserver(() => draw(canvas, canvas.shown)).observe(canvas);
      const text = canvas.nextElementSibling, usual = text.textContent;
      const say = event => {
        const { picture } = canvas.shown, slot = slotAt(canvas, event);
        if (slot === null) return usual;
        const range = rangeOf(picture, slot), names = numbers => numbers.map(number => picture.members[number]).join(', ');
        return `slot ${slot}\n${names(picture.ranges[range].slice(1))}` + (picture.moves[range] ? `\nmoving to ${names(picture.moves[range])}` : '');
      };
      canvas.addEventListener('mousemove', event => text.textContent = say(event));
      canvas.addEventListener('mouseleave', () => text.textContent = usual);
      canvas.addEventListener('click', event => {
        const slot = slotAt(canvas, event);
        if (slot !== null) page.invokeMethodAsync('PickAsync', slot);
      });
    },
  };

  // The slider of a chart follows the pointer; a browser itself moves it with fingers and keys, but does not focus it for a finger, so that it would not notice one elsewhere.
  addEventListener('pointerdown', ({ target }) => target.matches?.('.plot input') && target.focus());
  addEventListener('pointermove', ({ target, offsetX, buttons }) => {
    if (buttons || !target.matches?.('.plot input')) return;
    const slot = Math.round(Math.min(1, Math.max(0, offsetX / target.clientWidth)) * target.max);
    if (slot === target.valueAsNumber) return;
    target.valueAsNumber = slot;
    target.dispatchEvent(new Event('input', { bubbles: true }));
  });

  // A text travels to the node twice in one message, which has 1 MiB at most (ConsoleExtensions.cs). A longer one would break the connection,
  // and the node would save the text before it.
  const textBytesMax = 500000, isText = target => target.matches?.('textarea, input[type=text]');
  addEventListener('beforeinput', ({ target }) => isText(target) && (target.valueBefore = target.value), true);
  addEventListener('input', event => {
    const { target } = event;
    if (!isText(target) || new Blob([JSON.stringify(target.value)]).size <= textBytesMax) return;
    event.stopImmediatePropagation();
    target.value = target.valueBefore ?? '';
    alert('The console takes texts of up to 500 KB, so this one was not entered. Write larger values with "toystore put" or a Redis client.');
  }, true);

  // In an element's editor, Enter saves, Shift+Enter adds a line, and Escape cancels.
  addEventListener('keydown', event => {
    const form = event.target.closest?.('form.editor');
    if (!form || event.isComposing) return;
    if (event.key === 'Escape') form.querySelector('[data-cancel]').click();
    if (event.key === 'Enter' && !event.shiftKey && event.target.matches('textarea')) {
      event.preventDefault();
      form.requestSubmit();
    }
  });

  // Focuses the button with this label, or its container if there is none.
  const focusIn = (box, label) => box && ([...box.querySelectorAll('button')].find(button => button.ariaLabel === label) ?? box).focus();

  // The browser owns the command line's text, so typing never waits for the node. The history is not stored: logging out discards it.
  const history = [], historyMax = 100;
  function commandLine(form, page) {
    const input = form.querySelector('input'), output = form.previousElementSibling;
    let back = 0, draft = '', running = Promise.resolve();
    const recall = step => {
      if (back === 0) draft = input.value;
      back = Math.min(history.length, Math.max(0, back - step));
      input.value = back === 0 ? draft : history.at(-back);
    };
    const run = async line => {
      const mayKeep = await page.invokeMethodAsync('RunAsync', line).catch(() => false);
      if (!mayKeep && history.includes(line)) history.splice(history.lastIndexOf(line), 1);
      if (document.activeElement.tabIndex < 0) input.focus(); // no control has the focus
    };

    input.addEventListener('keydown', event => {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      if (!step || event.isComposing) return;
      event.preventDefault();
      recall(step);
    });
    form.querySelectorAll('[data-step]').forEach(button => button.addEventListener('click', () => recall(Number(button.dataset.step))));
    form.addEventListener('submit', event => {
      event.preventDefault();
      const line = input.value;
      if (!line.trim()) return;
      if (history.at(-1) !== line) history.push(line);
      if (history.length > historyMax) history.shift();
      back = 0;
      input.value = '';
      input.focus();
      running = running.then(() => run(line));
    });
    new MutationObserver(() => output.scrollTop = output.scrollHeight).observe(output, { childList: true, subtree: true });
    input.focus();
  }

  // Blazor shows this element while the connection with the node is broken, and tells it how that goes.
  addEventListener('DOMContentLoaded', () => {
    const box = document.getElementById('components-reconnect-modal');
    const self = box.dataset.self ?? 'The node that served this page';
    const others = box.dataset.others.split(' ').filter(node => node).map(node => node.split('='));

    // A proxy in front of this node answers for it with an error. Of other hosts no status can be seen, which reads as 0.
    const answers = url => fetch(url, { mode: 'no-cors', signal: AbortSignal.timeout(2000) }).then(({ status }) => status < 500, () => false);
    const pause = time => new Promise(done => setTimeout(done, time));
    let isBroken = false, hasGivenUp = false;

    async function goOn() {
      box.textContent = `${self} does not answer. ${others.length > 0 ? 'Looking for another node …' : 'This page resumes when it is back.'}`;
      await pause(1500); // a node that was only busy is back by then
      while (isBroken) {
        for (const [id, address] of others) {
          if (isBroken && await answers(`${location.protocol}//${address}/health/live`)) {
            box.textContent = `${self} does not answer. Going on through ${id} …`;
            await pause(1000);
            const there = new URL(`${location.protocol}//${address}${location.pathname}${location.search}`);
            there.searchParams.set('gone', self);
            if (isBroken) location.assign(there);
            return;
          }
        }
        if (hasGivenUp && await answers('/health/live')) return location.reload();
        box.textContent = `${self} does not answer, and ${others.length > 0 ? 'no other node can be reached from here' : 'it is the only one'}. This page resumes when one is back.`;
        await pause(1000);
      }
    }

    box.addEventListener('components-reconnect-state-changed', ({ detail: { state } }) => {
      const wasBroken = isBroken;
      isBroken = state !== 'hide';
      hasGivenUp = isBroken && (hasGivenUp || state === 'failed'); // Blazor tries for some minutes only
      if (state === 'rejected') location.reload(); // the node is back, and has forgotten the page
      else if (isBroken && !wasBroken) goOn();
    });
  });

  return {
    theme: () => localStorage.getItem('toystore-theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'),
    setTheme: theme => localStorage.setItem('toystore-theme', theme),
    ring,
    focusIn,
    showAnchor: () => document.getElementById(decodeURIComponent(location.hash.slice(1)))?.scrollIntoView(),
    commandLine,
  };
})();
