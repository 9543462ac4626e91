// What the server of this package sends to the page, for the type check of assets/. The Go types of the same names
// describe the fields.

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

interface ClusterView {
  name: string;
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
  detail?: ServiceDetail;
}

interface ProcedureView extends Key {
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

interface Turns {
  last: number;
  count: number;
  rate: number;
  owner: string;
}

/** JournalEvent is the Go type Event. */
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

/** ProcedureWindow is the Go type window. */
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
  activity?: { replicas: Record<string, { calls: number; errors: number }>; rotations?: Record<number, Turns> };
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
  latest: { caller: string; instance?: string; waitedSeconds: number; ranSeconds: number; traceId?: string; timedOutWaiting?: boolean }[];
}

interface EndedCalls {
  groups: CallGroup[];
  total: number;
  routers: number;
}

interface Incident {
  began: string;
  ended: string;
  severity: "failure" | "routine";
  summary: string;
  title: string;
  clauses: string[];
  subjects?: Subject[];
  callers: { calls: number; failed: number; waitedSeconds: number };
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

// The rest belongs to the page alone.

/** Changed is what a message has changed in the store. */
interface Changed {
  live?: boolean;
  cluster?: boolean;
  services?: boolean;
  history?: boolean;
  /** set reports that procedures were added or removed. */
  set?: boolean;
  procedures?: Set<string>;
  activity?: boolean;
  figures?: boolean;
  events?: JournalEvent[];
}

/** Wanted is what a view shows. The server asks the routers for nothing else. */
interface Wanted {
  procedures: ProcedureView[];
  callees?: boolean;
  service?: string;
  ranked?: boolean;
  /** window selects undeclared procedures, of which the page has no others. */
  window?: ProcedureWindow;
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
  /** order returns what the column is sorted by. Numbers are sorted with the largest first. */
  order?(row: Row): string | number;
  class?: string;
  /** label follows the value where a narrow window has no heads of columns. */
  label?: string;
  /** singular replaces label after the value 1. */
  singular?: string;
}
