// The table of routers, with the state, links and load of each.
import { count, el, rate, setText, svg } from "./dom.js";
import { linePath } from "./charts.js";
import { badge } from "./problems.js";
import { store } from "./store.js";
import { table } from "./table.js";

const spark = { width: 120, height: 24 };
const unknown = "–";

export function routersTable() {
  /** @type {SeriesView["routers"]} */
  let resources = {};
  /** @type {Map<string, string>} */
  let sparks = new Map(); // maps each router's name to the SVG path of its sparkline

  /**
   * numberColumn returns a numeric column. The cell of a router that does not answer is empty.
   * @param {string} title
   * @param {string} label
   * @param {(router: RouterView) => number | undefined} of
   * @param {(value: number) => string} format
   * @returns {Column<RouterView>}
   */
  function numberColumn(title, label, of, format) {
    return {
      title,
      label,
      class: "number",
      order: (router) => of(router) ?? -1,
      cell(router) {
        const value = router.heard ? of(router) : undefined;
        return value === undefined ? "" : format(value);
      },
    };
  }

  const routers = table({
    title: "Routers",
    class: "replicas",
    key: (/** @type {RouterView} */ router) => router.name,
    text: (router) => [router.name, router.place, router.state, router.version].join(" "),
    columns: [
      { title: "Router", order: (router) => router.name, cell: (router) => [router.name, router.place && el("small", null, router.place)] },
      { title: "State", order: (router) => router.state, cell: state },
      { title: "Version", class: "version", order: (router) => router.version ?? "", cell: (router) => router.version },
      { title: "Links", label: "links", class: "number", cell: links },
      { ...numberColumn("Sessions", "sessions", (router) => router.sessions, count), singular: "session" },
      { ...numberColumn("Registrations", "registrations", (router) => router.callees, count), singular: "registration" },
      numberColumn("Memory", "memory", (router) => resources[router.name]?.memoryBytes, (bytes) => `${count(Math.round(bytes / 2 ** 20))} MiB`),
      numberColumn("CPU", "CPU", (router) => resources[router.name]?.cpu, (processors) => `${rate(100 * processors)}%`),
      numberColumn("Calls/s", "calls/s", (router) => store.replicas[router.name]?.calls, rate),
      numberColumn("Errors/s", "errors/s", (router) => store.replicas[router.name]?.errors, rate),
      {
        title: "Calls",
        class: "wide",
        cell: (router) => svg("svg", { class: "spark", viewBox: `0 0 ${spark.width} ${spark.height}`, "aria-hidden": "true" }, svg("path", { d: sparks.get(router.name) })),
      },
    ],
  });

  const sparkHeading = /** @type {HTMLElement} */ (routers.node.querySelector("thead .wide"));
  const show = () => routers.show(store.cluster?.routers ?? []);

  return {
    node: routers.node,
    show,
    /** @param {SeriesView} series its length is the time span of the sparklines */
    showSeries(series) {
      resources = series.routers;
      const lines = Object.entries(resources).map(([name, { latest, points = [] }]) => {
        const samples = points.map((point) => ({ x: spark.width * (1 - (latest - point.at) / series.length), value: point.calls }));
        return { name, samples: samples.filter((sample) => sample.x >= 0) };
      });
      const top = Math.max(1, ...lines.flatMap((line) => line.samples.map((sample) => sample.value)));
      sparks = new Map(lines.map(({ name, samples }) => [name, linePath(samples, spark.height, top)]));
      setText(sparkHeading, `Calls, ${series.length / 60} min`);
      show();
    },
  };
}

/** @param {RouterView} router */
function state(router) {
  const transient = ["draining", "starting", "connecting"].includes(router.state);
  const node = badge(router.state === "ready" ? "good" : transient ? "idle" : "error", router.state);
  node.title = router.why ?? "";
  return node;
}

/**
 * links returns a cell that shows how many of the other routers this router can send calls to. Its tooltip names them.
 * @param {RouterView} router
 */
function links(router) {
  if (!router.heard) return "";
  const others = (store.cluster?.replicas ?? 1) - 1;
  if (others < 1) return unknown;
  const up = (router.links ?? []).filter((link) => link.up);
  const title = up.map((link) => (link.via ? `${link.to} through ${link.via}` : link.to)).join(", ");
  return el("span", { class: up.length < others && "warning", title }, `${up.length}/${others}`);
}
