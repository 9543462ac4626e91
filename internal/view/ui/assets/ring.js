// Draws the callees of a procedure in a circle, in order. An arrow, like a clock's hand, points to the callee of the next call.
import { reducedMotion, setText, shorten, svg } from "./dom.js";

const size = 400, middle = size / 2;
const maxAnimatedRate = 6; // the call rate per second up to which the arrow is animated; above it, the arrow jumps
const fonts = { mark: "600 15px", where: "12px" }; // as the style sheet sets them for these classes
const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));

export function ring() {
  const nodes = svg("g"), track = svg("circle", { class: "track", cx: middle, cy: middle });
  const arrow = svg("path");
  const hand = svg("g", { class: "hand" }, arrow);
  const centerLabel = svg("text", { class: "center", x: middle, y: middle + 5 });
  const node = svg("svg", { class: "ring", viewBox: `0 0 ${size} ${size}`, role: "img" }, track, hand, svg("circle", { class: "hub", cx: middle, cy: middle, r: 44 }), centerLabel, nodes);
  /** @type {Map<number, {angle: number, node: Element}>} maps each callee's session id to its angle in degrees and its node */
  let positions = new Map();
  let angle = 0;
  /** @type {Element | null} */
  let pointed = null;

  /**
   * pointAt points the arrow at the callee with this session id, or hides the arrow if there is none.
   * @param {number} session
   * @param {boolean} smooth
   * @param {boolean} clockwise is true to always turn clockwise, and false to take the shorter way
   */
  function pointAt(session, smooth, clockwise) {
    const to = positions.get(session);
    hand.style.display = to ? "" : "none";
    if (!to) return;
    const way = (((to.angle - angle) % 360) + 360) % 360;
    angle += clockwise || way <= 180 ? way : way - 360;
    hand.style.transition = smooth && !reducedMotion.matches ? "" : "none";
    hand.style.transform = `rotate(${angle}deg)`;
    if (pointed !== to.node) {
      pointed?.classList.remove("next");
      to.node.classList.add("next");
      pointed = to.node;
    }
  }

  return {
    node,
    /**
     * show draws the callees.
     * @param {{session: number, replica: string, name: string, place: number, state: string}[]} callees
     * @param {string | undefined} invoke
     */
    show(callees, invoke) {
      const n = callees.length, small = n > 8;
      const radius = n === 1 ? 0 : small ? 160 : 140, r = small ? 26 : 44;
      track.setAttribute("r", String(radius));
      const edge = middle - radius - r - 4;
      node.setAttribute("viewBox", `0 ${edge} ${size} ${Math.max(radius + 6, n > 1 && n !== 3 ? radius + r + 4 : r + 4) + middle - edge}`);
      const reach = radius - r - 4;
      arrow.setAttribute("d", `M${middle - 5} ${middle} L${middle - 3} ${middle - reach + 12} h-6 L${middle} ${middle - reach} L${middle + 9} ${middle - reach + 12} h-6 L${middle + 5} ${middle} z`);
      positions = new Map();
      nodes.replaceChildren(...callees.map((c, i) => {
        const at = (i / n) * 360, rad = ((at - 90) * Math.PI) / 180;
        const mark = c.state === "gone" ? "✕" : c.state === "active" ? "▶" : String(c.place);
        const g = svg("g", { class: "callee " + c.state, transform: `translate(${middle + radius * Math.cos(rad)} ${middle + radius * Math.sin(rad)})` },
          svg("title", null, `${c.name} at ${c.replica}, session ${c.session}: ${c.state}`),
          svg("circle", { r }),
          !small ? [svg("text", { y: -15, class: "where" }, mark), svg("text", { y: 4, class: "mark" }, fitted(c.name, fonts.mark, 78))] : svg("text", { y: 0, class: "mark" }, mark),
          svg("text", { y: small ? 14 : 21, class: "where" }, small ? fitted(c.name, fonts.where, 36) : "at " + fitted(c.replica, fonts.where, 52)));
        positions.set(c.session, { angle: at, node: g });
        return g;
      }));
      pointed = null;
      const active = callees.find((c) => c.state === "active");
      setText(centerLabel, active ? "calls" : invoke === "random" ? "any" : "next");
      node.classList.toggle("alone", n === 1);
      node.setAttribute("aria-label", `${n} callees` + (active ? `; all calls go to ${active.name}` : ""));
      if (active) pointAt(active.session, true, false);
      else hand.style.display = "none";
    },
    /**
     * point turns the arrow to the callee of the next call. rate is the number of calls per second.
     * @param {number} session
     * @param {number} rate
     */
    point(session, rate) {
      pointAt(session, rate <= maxAnimatedRate, true);
    },
  };
}

/**
 * fitted shortens text to the width that a circle has at the height of that text.
 * @param {string} text
 * @param {string} font is the weight and size
 * @param {number} width is in SVG units
 */
function fitted(text, font, width) {
  ruler.font = `${font} ${getComputedStyle(document.body).fontFamily}`;
  return shorten(text, (candidate) => ruler.measureText(candidate).width <= width);
}
