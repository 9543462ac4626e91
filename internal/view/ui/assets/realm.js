// The view of a realm's sessions and topics. It polls the server every few seconds while it is visible.
import { ago, count, el, nameText, setText } from "./dom.js";
import { searchField } from "./memory.js";
import { fetchJSON } from "./store.js";
import { table } from "./table.js";

const pollInterval = 2000;
let lastRealm = ""; // the realm that was chosen last
/** @type {string[] | undefined} holds the selector's realms from a choice until the next view takes over the selector's focus */
let handedOver;

/**
 * @param {string[]} path
 * @returns {View}
 */
export function realmView([named]) {
  const select = el("select", { "aria-label": "Realm", onchange: choose });
  const search = searchField("Search sessions and topics", "Search principal, instance, address or topic", read);
  const statusLine = el("p", { class: "quiet", role: "status" });
  const sessions = sessionsTable();
  const topics = topicsTable();
  const tables = el("div", { hidden: true }, sessions.node, topics.node);
  const node = el("div", { class: "realm" }, el("div", { class: "tools" }, select, search), statusLine, tables);
  let timer = 0;
  let latestRequest = 0;

  /** @param {string[]} realms */
  const offer = (realms) => select.replaceChildren(...realms.map((r) => el("option", { value: r }, r)));
  const offered = () => [...select.options].map((o) => o.value);

  if (handedOver) {
    offer(handedOver);
    select.value = named;
    queueMicrotask(() => select.focus()); // after the view has entered the document
    handedOver = undefined;
  }

  function choose() {
    handedOver = offered();
    location.hash = "#/realm/" + encodeURIComponent(select.value);
  }

  async function read() {
    clearTimeout(timer);
    const request = ++latestRequest;
    try {
      if (!document.hidden) await refresh(request);
    } catch (thrown) {
      if (request !== latestRequest) return;
      const error = /** @type {Error} */ (thrown);
      tables.hidden = true;
      setText(statusLine, error.message);
    }
    if (request === latestRequest) timer = setTimeout(read, pollInterval);
  }

  /** @param {number} request */
  async function refresh(request) {
    /** @type {{realms: string[]}} */
    const { realms } = await fetchJSON("realms", {});
    if (request !== latestRequest) return;
    if (realms.join("\n") !== offered().join("\n")) offer(realms);
    const realm = named || (realms.includes(lastRealm) ? lastRealm : realms[0]);
    select.value = realm;
    if (!realms.includes(realm)) {
      tables.hidden = true;
      setText(statusLine, realms.length ? `The routers serve no realm “${realm}”. Choose one from the list.` : "No realm is served.");
      return;
    }
    lastRealm = realm;
    /** @type {Realm} */
    const got = await fetchJSON("realm", { realm, match: search.value.trim() });
    if (request !== latestRequest) return;
    tables.hidden = false;
    setText(statusLine, "");
    sessions.show(got.sessions ?? [], got.sessionCount);
    topics.show(got.topics ?? [], got.topicCount);
  }

  read();
  return {
    node,
    update() {},
    close() {
      latestRequest++;
      clearTimeout(timer);
    },
  };
}

function sessionsTable() {
  return table({
    title: "Sessions",
    class: "sessions",
    folded: 15,
    key: (/** @type {Session} */ session) => String(session.session),
    columns: [
      { title: "Principal", class: "uri", order: (session) => session.authid ?? "", cell: (session) => session.authid },
      { title: "Role", order: (session) => session.authrole ?? "", cell: (session) => nameText(session.authrole) },
      { title: "Instance", class: "instance", order: (session) => session.instance ?? "", cell: (session) => nameText(session.instance) },
      { title: "Address", class: "address", order: (session) => session.address ?? "", cell: (session) => session.address },
      { title: "Router", class: "where", order: (session) => session.replica, cell: (session) => session.replica },
      { title: "Age", label: "old", class: "number", order: (session) => -(session.joined ?? 0), cell: (session) => (session.joined ? ago(session.joined * 1000) : "") },
      { title: "Session", class: "number wide", cell: (session) => String(session.session) },
    ],
  });
}

function topicsTable() {
  return table({
    title: "Topics",
    class: "topics",
    folded: 15,
    key: (/** @type {Topic} */ topic) => `${topic.match}\n${topic.topic}`,
    columns: [
      { title: "Topic", class: "uri", order: (topic) => topic.topic, cell: (topic) => topic.topic || "(all topics)" },
      { title: "Match", order: (topic) => topic.match, cell: (topic) => topic.match },
      { title: "Subscribers", label: "subscribers", singular: "subscriber", class: "number", order: (topic) => topic.subscribers, cell: (topic) => count(topic.subscribers) },
    ],
  });
}
