// The state of the cluster as the server reports it, kept current by its stream of events.

/** @param {Key} p */
export const keyOf = (p) => `${p.realm}\n${p.match}\n${p.uri}`;

export const store = {
  /** @type {ClusterView | null} */
  cluster: null,
  /** @type {ServiceView[] | null} null until the server has sent the services */
  services: null,
  /** @type {HistoryView | null} */
  history: null,
  /** @type {Map<string, ProcedureView>} maps keyOf(procedure) to the procedure */
  procedures: new Map(),
  loaded: false,
  /** @type {Record<string, {calls: number, errors: number} | undefined>} each router's calls and errors per second, by name */
  replicas: {},
  /** @type {Record<number, RotationView | undefined>} maps a registration id to the state of its round-robin rotation */
  rotations: {},
  /** @type {Message["window"]} the last query for undeclared procedures that the server answered, with the number of matches */
  window: undefined,
  /** @type {Map<string, ProcedureFigures>} maps keyOf(procedure) to the recent call statistics of a declared procedure */
  figures: new Map(),
  /** @type {JournalEvent[]} recent changes of callees and routers, oldest first */
  events: [],
  /** live is true while the server's messages arrive. */
  live: false,
  /** heardAt is when the server's last message arrived, in milliseconds since 1970. */
  heardAt: 0,
};

const keptEvents = 1000;
// The server sends a message at least every second. After silenceLimit without one, the page is not live. The stream is replaced
// only after reopenAfter, so that a large message can still arrive over a slow connection. All times are in ms.
const silenceLimit = 3000;
const reopenAfter = 30000;
const retryAfter = 1000;
const requestTimeout = 15000;
let page = "";
let lastReport = "";
/** @type {Wanted} */
let wanted = { procedures: [] };
/** @type {(changed: Changed) => void} */
let listener = () => {};

/**
 * connect opens the server's event stream, and reopens it if it fails or stays silent. It applies each message to the store, and then
 * calls the callback with the parts of the store that have changed.
 * @param {(changed: Changed) => void} changed
 */
export function connect(changed) {
  listener = changed;
  openStream();
  document.addEventListener("visibilitychange", report);
}

function openStream() {
  const source = new EventSource("events");
  let silenceTimer = 0;
  let reopenTimer = setTimeout(reopen, reopenAfter);

  function stopTimers() {
    clearTimeout(silenceTimer);
    clearTimeout(reopenTimer);
  }

  function reopen() {
    stopTimers();
    source.close();
    markNotLive();
    setTimeout(openStream, retryAfter);
  }

  source.onerror = reopen;
  source.onmessage = (m) => {
    stopTimers();
    silenceTimer = setTimeout(markNotLive, silenceLimit);
    reopenTimer = setTimeout(reopen, reopenAfter);
    applyMessage(JSON.parse(m.data));
  };
}

// markNotLive drops the rates, which describe the present. The rest of the store remains as the last known state.
function markNotLive() {
  if (!store.live) return;
  Object.assign(store, { live: false, replicas: {}, rotations: {}, figures: new Map() });
  listener({ live: true, cluster: true, activity: true, figures: true });
}

/** @param {Message} m */
function applyMessage(m) {
  /** @type {Changed} */
  const changed = {};
  store.heardAt = Date.now();
  if (!store.live) {
    store.live = true;
    changed.live = true;
    changed.cluster = true;
  }
  if (m.page) {
    page = m.page;
    lastReport = "";
    report();
  }
  if (m.cluster) {
    store.cluster = m.cluster;
    changed.cluster = true;
  }
  if (m.services) {
    store.services = m.services;
    changed.services = true;
  }
  if (m.history) {
    store.history = m.history;
    changed.history = true;
  }
  if (m.all) {
    store.procedures.clear();
    store.loaded = changed.set = true;
  }
  if (m.all || m.procedures) {
    changed.procedures = new Set();
    for (const p of m.procedures ?? []) {
      const key = keyOf(p);
      changed.procedures.add(key);
      p.callees ??= [];
      if (p.callees.length || p.declared) {
        changed.set ||= !store.procedures.has(key);
        store.procedures.set(key, p);
      } else {
        changed.set = store.procedures.delete(key) || changed.set;
      }
    }
  }
  if (m.window) {
    store.window = m.window;
    changed.set = true;
  }
  if (m.activity) {
    store.replicas = m.activity.replicas;
    store.rotations = m.activity.rotations ?? {};
    changed.activity = true;
  }
  if (m.figures) {
    store.figures = new Map(m.figures.map((f) => [keyOf(f), f]));
    changed.activity = true;
    changed.figures = true;
  }
  if (m.events) {
    changed.events = [];
    for (const e of m.events) {
      if (!store.events.some((known) => isSameEvent(known, e))) store.events.push(e); // the server resends events after a reconnect
      changed.events.push(e);
    }
    store.events.splice(0, store.events.length - keptEvents);
  }
  listener(changed);
}

/**
 * isSameEvent compares the times too, because a restarted server numbers its events from 1 again.
 * @param {JournalEvent} a
 * @param {JournalEvent} b
 */
export const isSameEvent = (a, b) => a.id === b.id && a.at === b.at;

/**
 * watch tells the server which data the current view displays. The server polls the routers only for that data.
 * @param {Wanted} [next]
 */
export function watch(next = { procedures: [] }) {
  wanted = next;
  report();
}

// Requests to /watch are chained. Sent in parallel, an older request could arrive last and override the newer one.
let reported = Promise.resolve();

function report() {
  const visible = document.hidden ? [] : wanted.procedures.slice(0, 200);
  const next = JSON.stringify({
    page,
    hidden: document.hidden,
    registrations: visible.filter((p) => hasOneRotation(p)).map((p) => p.registration),
    procedures: visible.filter((p) => p.declared).map(({ realm, match, uri }) => ({ realm, match, uri })),
    callees: wanted.callees,
    service: wanted.service,
    ranked: wanted.ranked,
    window: wanted.window,
  });
  if (!page || next === lastReport) return;
  lastReport = next;
  reported = reported.then(() => sendReport(next));
}

/** @param {string} body */
async function sendReport(body) {
  try {
    await fetch("watch", { method: "POST", body, signal: AbortSignal.timeout(requestTimeout) });
  } catch {
    lastReport = ""; // send the request again when the event stream has reconnected
  }
}

/**
 * fetchJSON fetches JSON from the server. If that fails, it throws an Error whose message is a sentence for the user.
 * @param {string} path
 * @param {object} query
 */
export async function fetchJSON(path, query) {
  let refusal;
  try {
    const answer = await fetch(`${path}?${new URLSearchParams(Object.entries(query))}`, { signal: AbortSignal.timeout(requestTimeout) });
    if (answer.ok) return await answer.json();
    refusal = await answer.text();
  } catch (cause) {
    throw new Error("The server of this page does not answer.", { cause });
  }
  throw new Error(`The routers cannot be read: ${refusal.trim()}.`);
}

/** @param {string} invoke */
export const sharesCalls = (invoke) => invoke === "roundrobin" || invoke === "random";

/**
 * hasOneRotation reports whether all callees of p share one round-robin rotation. With spec.traffic, each group has its own.
 * @param {ProcedureView} p
 */
export const hasOneRotation = (p) => p.invoke === "roundrobin" && !p.rule && p.callees.length > 0 && !p.callees.some((c) => c.traffic);

/** @param {ProcedureView} p */
export const rotationOf = (p) => store.rotations[p.registration ?? 0];

/**
 * nextOf returns the index of the callee that gets the next call under round-robin, or -1 when that is not known.
 * @param {ProcedureView} p
 */
export function nextOf(p) {
  const rotation = rotationOf(p);
  if (!rotation || !hasOneRotation(p)) return -1;
  const getsCalls = (/** @type {CalleeView} */ c) => c.role === "serving" || (c.role === "ejected" && c.ejectionIgnored);
  const at = p.callees.findIndex((c) => getsCalls(c) && c.stamp > rotation.last);
  return at < 0 ? p.callees.findIndex(getsCalls) : at;
}

/**
 * activeOf returns the index of the callee that gets all calls, or -1 if no callee is active.
 * @param {ProcedureView} p
 */
export function activeOf(p) {
  return p.rule ? -1 : p.callees.findIndex((c) => c.stamp === p.active);
}

/**
 * nameOf returns a callee's instance name, or else its authid and address. Anonymous authids are random, so they are left out.
 * @param {Callee} c
 */
export function nameOf(c) {
  return c.instance || [c.authid?.startsWith("anonymous-") ? "" : c.authid, c.address].filter(Boolean).join("@") || `session ${c.session}`;
}

// briefNameOf is like nameOf, but omits the address if the callee has an authid that is not anonymous.
/** @type {(c: Callee) => string} */
export const briefNameOf = (c) => c.instance || (!c.authid?.startsWith("anonymous-") && c.authid) || nameOf(c);

// stale reports whether the displayed data is outdated, because the server or all routers are unreachable.
export const stale = () => !!store.cluster && (!store.live || (store.cluster.loaded && !store.cluster.routers.some((r) => r.heard)));

/** serving returns the server's verdict on the cluster, which holds only while the page is live. */
export const serving = () => (store.live && store.cluster ? store.cluster.serving : "NotKnown");
