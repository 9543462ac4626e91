// Types of the JSON that this package's server sends to the page, for the type check of assets/. The corresponding Go types
// document the fields.

type Severity = "error" | "warning" | "risk" | "notice";
type Child = Node | string | null | undefined | false;

interface Key {
  realm: string;
  match: string;
  uri: string;
}

interface Subject {
  realm?: string;
  service?: string;
  uri?: string;
  match?: string;
}

interface Command {
  purpose: string;
  line: string;
}

interface ProblemView {
  title: string;
  text: string;
  severity: Severity;
  since?: string;
  last?: string;
  procedure?: Key;
  service?: string;
  commands?: Command[];
  calls?: boolean;
}

interface RouterView {
  name: string;
  place?: string;
  state: string;
  why?: string;
  heard: boolean;
  version?: string;
  sessions: number;
  callees: number;
  links?: { to: string; up: boolean; via?: string }[];
}

interface Headline {
  kind: "error" | "warning" | "idle" | "fine";
  title: string;
  text?: string;
  last?: string;
}

interface ClusterView {
  name: string;
  serving: "Served" | "NotServed" | "NotKnown";
  headline: Headline;
  replicas: number;
  problems: ProblemView[];
  risks: ProblemView[];
  notices: ProblemView[];
  undeclared?: number;
  realms?: string[];
  routers: RouterView[];
  known: boolean;
  loaded: boolean;
}

interface Callee {
  stamp: number;
  replica: string;
  session: number;
  instance?: string;
  authid?: string;
  address?: string;
  traffic?: string;
}

interface CalleeView extends Callee {
  role: string;
  ejectionIgnored?: boolean;
}

interface InstanceView extends CalleeView {
  holder?: boolean;
  procedures?: number;
  lacks?: number;
}

interface ServiceDetail {
  exclusive: boolean;
  instances: InstanceView[];
  entries: Key[];
  missing?: string[];
  missingCount: number;
  traffic?: { instances: string; percent: number }[];
  commands?: Command[];
}

interface ServiceView {
  service: string;
  realm: string;
  invoke: string;
  severity?: Severity;
  state: string;
  procedures: number;
  instances: number;
  holder?: string;
  term?: number;
  lease?: "Held" | "Recalled";
  awaitsLease?: boolean;
  detail?: ServiceDetail;
}

interface ProcedureView extends Key {
  awaitsLease?: boolean;
  invoke?: string;
  registration?: number;
  callees: CalleeView[];
  declared?: string;
  note?: string;
  severity?: Severity;
  rule?: string;
  service?: string;
  active?: number;
  scaledToZero?: boolean;
}

interface CallFigures {
  calls: number;
  errors: number;
  p99?: number;
  running?: number;
  waiting?: number;
  known?: boolean;
}

interface ProcedureFigures extends Key, CallFigures {
  loadUnknown?: boolean;
  callees?: (CallFigures & { session: number })[];
  traffic?: EntryFigures[];
}

interface EntryFigures extends CallFigures {
  instances: string;
}

interface RotationView {
  last: number;
  count: number;
  rate: number;
  owner: string;
}

/** JournalEvent is a change of a procedure's callees or of a router's reachability. It mirrors the Go type Event. */
interface JournalEvent {
  id: number;
  at: number;
  kind: "lost" | "back" | "joined" | "left" | "takeover";
  procedure?: Key;
  replica: string;
  callee?: Callee;
  from?: Callee;
  cause?: string;
}

/** ProcedureWindow is a query that selects undeclared procedures. */
interface ProcedureWindow {
  realm?: string;
  text?: string;
  limit?: number;
  uri?: string;
}

interface Message {
  page?: string;
  cluster?: ClusterView;
  services?: ServiceView[];
  history?: HistoryView;
  all?: boolean;
  procedures?: ProcedureView[];
  window?: ProcedureWindow & { matching: number };
  activity?: { replicas: Record<string, { calls: number; errors: number }>; rotations?: Record<number, RotationView> };
  events?: JournalEvent[];
  figures?: ProcedureFigures[];
}

interface ProcedureDetails {
  callees: { callees?: Callee[]; sessions?: Principal[] };
  events: JournalEvent[];
}

interface Principal {
  authid?: string;
  authrole?: string;
}

interface CallGroup {
  cause: string;
  realm: string;
  uri?: string;
  error?: string;
  role?: string;
  declared?: Subject;
  count: number;
  last: string;
  failed: boolean;
  hint?: string;
  resolved?: boolean;
  latest: EndedCall[];
}

interface EndedCall {
  caller: string;
  instance?: string;
  waitedSeconds: number;
  ranSeconds: number;
  tookSeconds?: number;
  traceId?: string;
  timedOutWaiting?: boolean;
}

interface EndedCalls {
  groups: CallGroup[];
  routers: number;
  since?: string;
  wholeHour?: boolean;
}

interface Incident {
  began: string;
  ended: string;
  severity: "failure" | "routine";
  summary: string;
  title: string;
  clauses: string[];
  subjects?: Subject[];
  callers: { calls: number; failed: number; retried?: boolean; waitedSeconds: number };
  uncounted?: string[];
  events: (Subject & { at: string; kind: string; text: string; id?: string; isolated?: boolean })[];
  omitted?: number;
}

interface HistoryView {
  since?: string;
  incidents: Incident[];
}

interface Point {
  at: number;
  calls: number;
  errors?: number;
  p99?: number;
}

interface SeriesView {
  step: number;
  length: number;
  points: Point[];
  routers: Record<string, { latest: number; points?: Point[]; memoryBytes?: number; cpu?: number }>;
  recent: (Subject & Point)[];
  recentSeconds: number;
}

interface Session {
  session: number;
  replica: string;
  authid?: string;
  authrole?: string;
  instance?: string;
  address?: string;
  joined?: number;
}

interface Topic {
  topic: string;
  match: string;
  subscribers: number;
}

interface Realm {
  sessions?: Session[];
  sessionCount: number;
  topics?: Topic[];
  topicCount: number;
}

// The following types are used only within the page; the server does not send them.

/** Changed says which parts of the store a message from the server has changed. */
interface Changed {
  live?: boolean;
  cluster?: boolean;
  services?: boolean;
  history?: boolean;
  /** set is true if procedures were added or removed. */
  set?: boolean;
  procedures?: Set<string>;
  activity?: boolean;
  figures?: boolean;
  events?: JournalEvent[];
}

/** Wanted lists the data that a view displays. The server polls the routers only for that data. */
interface Wanted {
  procedures: ProcedureView[];
  callees?: boolean;
  service?: string;
  ranked?: boolean;
  /** window selects the undeclared procedures to fetch. The server sends no other undeclared procedures. */
  window?: ProcedureWindow;
}

/** ViewMemory is the state of a view that a reload or the Back button restores. */
interface ViewMemory {
  scroll: number;
  values: Record<string, object | undefined>;
}

interface View {
  node: HTMLElement;
  update(changed: Changed): void;
  wanted?(): Wanted;
  close?(): void;
}

interface Column<Row> {
  title: string;
  cell(row: Row): Child | Child[];
  /** order returns the row's sort key for this column. Numbers are sorted with the largest first. */
  order?(row: Row): string | number;
  class?: string;
  /** label is shown after the cell's value on narrow screens, where the column headers are hidden. */
  label?: string;
  /** singular replaces label after the value 1. */
  singular?: string;
}
