import { Service } from 'wamp-service';

const router = `${location.hostname}:8080`;
const token = () => sessionStorage.token;
const service = new Service({ address: `ws://${router}/ws`, authid: 'page', token });
const [login, chat, logout] = document.forms;

service.onState((state, refusal) => {
  if (refusal === 'wamp.error.authentication_denied') service.stop({ timeout: 0 });
  login.hidden = state === 'ready' || state === 'connecting';
  chat.hidden = state !== 'ready';
  logout.hidden = state !== 'ready';
  document.querySelector('#offline')?.toggleAttribute('hidden', state !== 'connecting');
});
service.subscribe('com.chat.said', ([user, text]) => show(`${user}: ${text}`));
service.start();

onSubmit(login, async () => {
  const response = await fetch(`http://${router}/realm1/call/com.auth.login`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify([login.user.value, login.password.value]),
  });
  const { error, args } = await response.json();
  if (!response.ok) throw new Error(error);
  sessionStorage.token = args[0];
  sessionStorage.user = login.user.value;
  await reconnect();
});

onSubmit(chat, () => service.call('com.chat.say', [chat.text.value]));

onSubmit(logout, async () => {
  await service.call('com.auth.logout', [token()]);
  delete sessionStorage.token;
  await reconnect();
});

async function reconnect() {
  await service.stop({ timeout: 0 });
  service.start();
}

/**
 * @param {HTMLFormElement} form
 * @param {() => Promise<unknown>} action
 */
function onSubmit(form, action) {
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    action().then(() => form.reset(), (error) => show(`failed: ${error.message}`));
  });
}

/** @param {string} line */
function show(line) {
  document.querySelector('pre')?.append(`${line}\n`);
}
