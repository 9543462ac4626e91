// Charts of the calls in the last 15 minutes. The routers store the series, so the charts are complete as soon as the page opens.
import { duration, el, rate, setText, svg } from "./dom.js";
import { fetchJSON } from "./store.js";

const width = 360;
const height = 60;
const readEvery = 5000;
const spans = [1, 5, 15]; // the time spans that the user can choose, in minutes
let chosenSpan = 0; // the time span that the user has chosen for all charts, or 0 to choose automatically
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });

/**
 * @typedef {object} Measure
 * @property {string} title
 * @property {string} class
 * @property {(point: Point, seconds: number) => number} of
 * @property {(value: number) => string} format
 */

/** @type {Record<"calls" | "errors" | "latency", Measure>} */
export const measures = {
  calls: { title: "Calls/s", class: "calls", of: (point, seconds) => point.calls / seconds, format: rate },
  errors: { title: "Errors/s", class: "errors", of: (point, seconds) => (point.errors ?? 0) / seconds, format: rate },
  latency: { title: "Latency, p99", class: "latency", of: (point) => point.p99 ?? 0, format: (ms) => (ms ? duration(ms) : "–") },
};

/**
 * followSeries polls the call statistics of a service or procedure, as a time series, while the page is visible.
 * It returns a function that stops the polling.
 * @param {Subject} subject is empty for the whole cluster
 * @param {(series: SeriesView) => void} onSeries
 */
export function followSeries(subject, onSeries) {
  let timer = 0;
  let stopped = false;
  let answered = false;

  async function read() {
    if (!document.hidden) {
      /** @type {SeriesView | null} */
      const series = await fetchJSON("series", subject).catch(() => null); // ignore errors: the page's header shows a lost connection
      if (stopped) return;
      answered ||= !!series?.points.length;
      if (series?.points.length) onSeries(series);
    }
    timer = setTimeout(read, answered ? readEvery : readEvery / 5);
  }

  read();
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}

/**
 * charts returns a section with a chart for each given metric, such as calls, errors or latency.
 * @param {Measure[]} shown
 * @param {(series: SeriesView) => void} [onDraw] receives each series as it is drawn, with the length of the current time span
 */
export function charts(shown, onDraw) {
  const all = shown.map(chart);
  const title = el("h2");
  const buttons = spans.map((minutes) => el("button", { type: "button", onclick: () => choose(minutes) }, `${minutes} min`));
  const choice = el("div", { class: "orders", role: "group", "aria-label": "Time span" }, buttons);
  const node = el("section", { class: "charts-section", hidden: true },
    el("div", { class: "heading" }, title, choice), el("div", { class: "charts" }, all.map((one) => one.node)));
  /** @type {{series: SeriesView, failures: Incident[]} | undefined} */
  let latest;

  /** @param {number} minutes */
  function choose(minutes) {
    chosenSpan = minutes;
    draw();
  }

  function draw() {
    if (!latest) return;
    const minutes = chosenSpan || fittingSpan(latest.series);
    setText(title, minutes === 1 ? "Last minute" : `Last ${minutes} minutes`);
    buttons.forEach((button, i) => button.setAttribute("aria-pressed", String(spans[i] === minutes)));
    const series = lastMinutes(latest.series, minutes);
    for (const one of all) one.show(series, latest.failures);
    onDraw?.(series);
  }

  return {
    node,
    /**
     * @param {SeriesView} series
     * @param {Incident[]} incidents each failure among them is marked on the time axis
     */
    show(series, incidents) {
      node.hidden = false;
      latest = { series, failures: incidents.filter((incident) => incident.severity === "failure") };
      draw();
    },
  };
}

/**
 * fittingSpan returns the shortest selectable time span that shows all calls of a series, in minutes.
 * @param {SeriesView} series
 */
function fittingSpan({ points }) {
  const first = points.find((point) => point.calls > 0) ?? points[0];
  const seconds = points[points.length - 1].at - first.at;
  return spans.find((minutes) => seconds < 60 * minutes) ?? Math.max(...spans);
}

/**
 * lastMinutes returns a copy of series with only the points of the last minutes.
 * @param {SeriesView} series
 * @param {number} minutes
 * @returns {SeriesView}
 */
function lastMinutes(series, minutes) {
  const length = 60 * minutes;
  const start = series.points[series.points.length - 1].at - length;
  return { ...series, length, points: series.points.filter((point) => point.at > start) };
}

/** @param {Measure} measure */
function chart(measure) {
  const value = el("strong");
  const remark = el("span", { class: "quiet" });
  const start = el("span");
  const area = svg("path", { class: "area" });
  const line = svg("path", { class: "line" });
  const marks = svg("g");
  const cursor = svg("line", { class: "cursor", y2: height, visibility: "hidden" });
  const plot = svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img", onpointermove: showHoveredSample, onpointerleave: summarize }, area, line, marks, cursor);
  const node = el("figure", { class: `chart ${measure.class}` },
    el("figcaption", null, el("span", null, measure.title), value, remark), plot,
    el("div", { class: "axis", "aria-hidden": "true" }, start, el("span", null, "now")));
  /** @type {{at: number, x: number, value: number}[]} */
  let samples = [];

  function summarize() {
    const peak = Math.max(0, ...samples.map((sample) => sample.value));
    cursor.setAttribute("visibility", "hidden");
    setText(value, measure.format(samples.at(-1)?.value ?? 0));
    setText(remark, peak ? `peak ${measure.format(peak)}` : "");
    node.classList.toggle("flat", !peak);
    plot.setAttribute("aria-label", `${measure.title} since ${start.textContent}: now ${value.textContent}, at most ${measure.format(peak)}`);
  }

  /** @param {PointerEvent} event */
  function showHoveredSample(event) {
    const box = plot.getBoundingClientRect();
    const x = ((event.clientX - box.left) / box.width) * width;
    const sample = samples.find((other) => other.x >= x) ?? samples.at(-1);
    if (!sample) return;
    cursor.setAttribute("transform", `translate(${sample.x} 0)`);
    cursor.setAttribute("visibility", "visible");
    setText(value, measure.format(sample.value));
    setText(remark, `at ${clock.format(sample.at * 1000)}`);
  }

  return {
    node,
    /**
     * @param {SeriesView} series
     * @param {Incident[]} failures
     */
    show(series, failures) {
      setText(start, `${series.length / 60} min ago`);
      const end = series.points[series.points.length - 1].at;
      /** @param {number} at */
      const xOf = (at) => Math.min(width, width * (1 - (end - at) / series.length));
      samples = series.points.map((one) => ({ at: one.at, x: xOf(one.at), value: measure.of(one, series.step) }));
      const path = linePath([{ x: xOf(samples[0].at - series.step), value: samples[0].value }, ...samples], height);
      line.setAttribute("d", path);
      area.setAttribute("d", `${path} V${height} H${xOf(samples[0].at - series.step)} z`);
      const markPositions = failures.map((incident) => xOf(Date.parse(incident.began) / 1000)).filter((x) => x >= 0);
      marks.replaceChildren(...markPositions.map((x) => svg("line", { class: "mark", x1: x, x2: x, y2: height })));
      summarize();
    },
  };
}

/**
 * linePath returns the SVG path through samples.
 * @param {{x: number, value: number}[]} samples
 * @param {number} plotHeight is the height of the drawing, in SVG units
 * @param {number} [top] is the value at the top edge; by default the largest sample
 */
export function linePath(samples, plotHeight, top = Math.max(...samples.map((sample) => sample.value))) {
  const margin = 2;
  return samples.map(({ x, value }, i) => {
    const y = plotHeight - margin / 2 - (top ? ((plotHeight - 2 * margin) * value) / top : 0);
    return `${i ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(1)}`;
  }).join("");
}
