// Shows the parts of the page that the server sends, and sends it the commands of the buttons.
const RECONNECT_MS = 1000;
const offline = document.getElementById('offline');
let socket;

function connect() {
  socket = new WebSocket(`ws://${location.host}${location.pathname}socket`);
  socket.addEventListener('open', () => (offline.hidden = true));
  socket.addEventListener('message', (event) => show(JSON.parse(event.data)));
  socket.addEventListener('close', () => {
    offline.hidden = false;
    setTimeout(connect, RECONNECT_MS);
  });
}

function nameOf(summary) {
  return summary.id || summary.textContent;
}

// What was open or closed stays so, and what was scrolled stays where it was.
function replace(part, html) {
  const opened = new Map([...part.querySelectorAll('summary')].map((summary) => [nameOf(summary), summary.parentElement.open]));
  const scrolled = part.querySelector('#tree')?.scrollLeft;
  part.innerHTML = html;
  for (const summary of part.querySelectorAll('summary')) {
    summary.parentElement.open = opened.get(nameOf(summary)) ?? summary.parentElement.open;
  }
  if (scrolled) part.querySelector('#tree').scrollLeft = scrolled;
}

function show(parts) {
  const focused = document.activeElement;
  for (const [id, html] of Object.entries(parts)) replace(document.getElementById(id), html);
  if (!focused.isConnected) {
    (document.getElementById(focused.id) ?? document.getElementById('result')).focus({ preventScroll: true });
  }
  if ('body' in parts) followLatestStep();
}

function followLatestStep() {
  const playing = document.getElementById('playing');
  if (playing) playing.scrollTop = playing.scrollHeight;
  // A manual run is followed only where its buttons stay in view, and returns to the verdict at its end.
  const controls = document.querySelector('.test-controls[aria-busy="false"]');
  if (controls && getComputedStyle(controls).position === 'sticky') {
    const hasEnded = !document.querySelector('[data-verdict="manual"]');
    document.querySelector(hasEnded ? '#status' : '#body :is(.run-timeline, [aria-current])')?.scrollIntoView({ block: 'nearest' });
  }
}

function closeMenus(except) {
  for (const menu of document.querySelectorAll('.dash-menu[open]')) {
    if (menu === except) continue;
    if (menu.contains(document.activeElement)) menu.querySelector('summary').focus();
    menu.open = false;
  }
}

async function copyFile(button) {
  const status = button.previousElementSibling;
  await navigator.clipboard.writeText(button.closest('.recipe-file').querySelector('pre').textContent);
  status.textContent = status.dataset.copied;
}

document.addEventListener('click', (event) => {
  if (event.target.matches('[data-copy]')) void copyFile(event.target);
  const command = event.target.closest('[data-command]')?.dataset.command;
  closeMenus(command ? null : event.target.closest('.dash-menu'));
  if (command && socket.readyState === WebSocket.OPEN) socket.send(command);
});
document.addEventListener('keydown', (event) => event.key === 'Escape' && closeMenus(null));
connect();
