// Shows the parts of the page that the server sends, and sends it the commands of the buttons.
const RECONNECT_MS = 2000;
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

function show(parts) {
  const focused = document.activeElement;
  const opened = [...document.querySelectorAll('details[open] summary')].map((summary) => summary.textContent);
  for (const [id, html] of Object.entries(parts)) document.getElementById(id).innerHTML = html;
  if (!('body' in parts)) return;
  for (const summary of document.querySelectorAll('summary')) {
    summary.parentElement.open = opened.includes(summary.textContent);
  }
  if (!focused.isConnected) {
    (document.getElementById(focused.id) ?? document.getElementById('result')).focus({ preventScroll: true });
  }
  // Follow the latest step only where the buttons stay in view, and return to the verdict at the end.
  const controls = document.querySelector('.test-controls[aria-busy="false"]');
  if (controls && getComputedStyle(controls).position === 'sticky') {
    const hasEnded = !document.querySelector('[data-verdict="manual"]');
    document.querySelector(hasEnded ? '#status' : '[aria-current]')?.scrollIntoView({ block: 'nearest' });
  }
}

document.addEventListener('click', (event) => {
  const command = event.target.closest('[data-command]')?.dataset.command;
  if (command && socket.readyState === WebSocket.OPEN) socket.send(command);
});
connect();
