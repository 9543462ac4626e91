// A page whose views subscribe and register in effects. StrictMode runs each effect, its clean-up, and the effect again.
import { StrictMode, useEffect, useState, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { Service, register } from 'wamp-service';

let ticket = 'expired';
const address = new URLSearchParams(location.search).getAll('address');
const service = new Service({ address, spread: false, authid: 'ann', token: () => ticket });

const onState = (listener) => service.onState(listener);

function App() {
  useEffect(() => {
    service.start();
    return () => void service.stop();
  }, []);
  const state = useSyncExternalStore(onState, () => service.state);
  const [open, setOpen] = useState({ first: true, second: false });
  const [lines, setLines] = useState([]);
  const [show] = useState(() => (line) => setLines((earlier) => [...earlier, line]));
  return (
    <>
      <p id="state">{state === 'connecting' ? 'offline' : state}</p>
      {state === 'refused' && <LogIn />}
      {Object.keys(open).map((name) => (
        <section key={name}>
          <button value={name} onClick={() => setOpen({ ...open, [name]: !open[name] })}>{name}</button>
          {open[name] && <View name={name} ready={state === 'ready'} show={show} />}
        </section>
      ))}
      <ol>{lines.map((line, i) => <li key={i}>{line}</li>)}</ol>
    </>
  );
}

function LogIn() {
  function submit(event) {
    event.preventDefault();
    ticket = event.target.ticket.value;
  }
  return (
    <form onSubmit={submit}>
      <span>{service.refusal}</span>
      <input name="ticket" type="password" />
      <button value="login">Log in</button>
    </form>
  );
}

function View({ name, ready, show }) {
  const [greeting, setGreeting] = useState('');
  useEffect(() => service.subscribe('com.news', ([text]) => show(`${name} ${text}`), {
    resume: true,
    onGap: () => show(`${name} gap`),
  }), [name, show]);
  useEffect(() => {
    const registration = register(service, `com.view.${name}`, () => name);
    return () => registration.unregister();
  }, [name]);
  useEffect(() => {
    if (!ready) return undefined;
    const abort = new AbortController();
    service.call('com.greet', [name], { signal: abort.signal, idempotent: true })
      .then(setGreeting, (error) => abort.signal.aborted || setGreeting(error.message));
    return () => abort.abort();
  }, [name, ready]);
  return <h2>{greeting}</h2>;
}

createRoot(document.querySelector('#root')).render(<StrictMode><App /></StrictMode>);
