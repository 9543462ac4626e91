// Passes W3C Trace Context from a handler to its calls, and records spans if the program uses OpenTelemetry.
'use strict';
const { ApplicationError, text } = require('./errors');
const { scopes } = require('./scope');

/** @import { Context, Span, Tracer } from '@opentelemetry/api' */
/** @import { Kwargs } from '..' */
/** @import { Scope } from './scope' */
/** @typedef {{_traceparent: string, _tracestate?: string}} TraceOptions */
/** @typedef {'CLIENT' | 'SERVER' | 'PRODUCER' | 'CONSUMER'} Kind */

/**
 * The kind of a span, and the connection whose address it records.
 * @typedef {object} Source
 * @property {Kind} kind
 * @property {{address: string | undefined}} connection
 * @property {(error: unknown) => string} [errorUri] returns the URI that the caller gets for the error of a handler
 */

const NAME = 'wamp-service';
const STATUS_CODE = 'rpc.response.status_code';
const OPERATIONS = { PRODUCER: 'publish', CONSUMER: 'process' };
const TRACEPARENT = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;

// The global in which all copies of OpenTelemetry's API 1.x keep the registered providers.
const PROVIDERS = Symbol.for('opentelemetry.js.api.1');

/** @type {typeof import('@opentelemetry/api')} */
let api;
let triedToLoad = false;

/** Loads OpenTelemetry's API once the program has registered a provider. Many programs have it installed, and never use it. */
function loadApiIfUsed() {
  if (triedToLoad || !(PROVIDERS in globalThis)) return;
  triedToLoad = true;
  try {
    api = require('@opentelemetry/api');
  } catch {
    // OpenTelemetry is an optional dependency.
  }
}

/**
 * Returns the program's tracer, or undefined if it has registered no provider.
 * @returns {Tracer | undefined}
 */
function findTracer() {
  loadApiIfUsed();
  /** @type {any} */
  const provider = api?.trace?.getTracerProvider();
  return provider?.getDelegateTracer ? provider.getDelegateTracer(NAME) : provider?.getTracer(NAME);
}

/**
 * Calls send with the trace options for a call or publication, inside a span if the program has a tracer.
 * @template T
 * @param {string} uri
 * @param {Source} source
 * @param {(trace: TraceOptions | undefined) => Promise<T>} send
 */
function sending(uri, source, send) {
  const inherited = scopes.getStore()?.trace;
  const tracer = findTracer();
  if (!tracer) return send(inherited);
  const active = api.context.active();
  const parent = api.trace.getSpan(active) ? active : withParent(active, inherited);
  return inSpan(tracer, uri, source, parent, (span) => send(toOptions(span) ?? inherited));
}

/**
 * Runs a handler with scope as its async context, inside a span if the program has a tracer.
 * @param {string} uri as it is registered or subscribed, so that a pattern has one span name for all its URIs
 * @param {Source} source
 * @param {Kwargs} details of the INVOCATION or EVENT
 * @param {Scope} scope
 * @param {() => unknown} handle
 */
function handling(uri, source, details, scope, handle) {
  const parent = details._traceparent ?? details.traceparent;
  const state = details._tracestate ?? details.tracestate;
  if (typeof parent === 'string') scope.trace = { _traceparent: parent, _tracestate: typeof state === 'string' ? state : undefined };
  const tracer = findTracer();
  // Skip an empty scope, because each run of an AsyncLocalStorage copies the async context.
  if (!tracer) return scope.owner || scope.trace ? scopes.run(scope, handle) : handle();
  return inSpan(tracer, uri, source, withParent(api.ROOT_CONTEXT, scope.trace), (span) => {
    const actual = details.procedure ?? details.topic;
    if (actual) span.setAttribute(source.kind === 'SERVER' ? 'rpc.method' : 'messaging.destination.name', actual);
    scope.trace = toOptions(span) ?? scope.trace;
    return scopes.run(scope, handle);
  });
}

/**
 * @template T
 * @param {Tracer} tracer
 * @param {string} uri
 * @param {Source} source
 * @param {Context} parent
 * @param {(span: Span) => T} action
 * @returns {Promise<Awaited<T>>}
 */
async function inSpan(tracer, uri, { kind, connection, errorUri }, parent, action) {
  const isCall = kind === 'CLIENT' || kind === 'SERVER';
  /** @type {Record<string, string>} */
  const attributes = isCall
    ? { 'rpc.system.name': 'wamp', 'rpc.method': uri }
    : { 'messaging.system': 'wamp', 'messaging.destination.name': uri, 'messaging.operation.name': OPERATIONS[kind] };
  if (connection.address) attributes['server.address'] = new URL(connection.address).hostname.replace(/^\[|\]$/g, '');
  const span = tracer.startSpan(uri, { kind: api.SpanKind[kind], attributes }, parent);
  try {
    const result = await api.context.with(api.trace.setSpan(parent, span), () => action(span));
    if (isCall) span.setAttribute(STATUS_CODE, 'OK');
    return result;
  } catch (/** @type {any} */ error) {
    if (errorUri) span.setAttribute(STATUS_CODE, errorUri(error));
    else if (isCall && error instanceof ApplicationError) span.setAttribute(STATUS_CODE, error.error);
    span.setAttribute('error.type', error instanceof ApplicationError ? error.error : (error?.name ?? '_OTHER'));
    span.setStatus({ code: api.SpanStatusCode.ERROR, message: text(error) });
    throw error;
  } finally {
    span.end();
  }
}

/**
 * Returns a span's W3C Trace Context as WAMP options. Routers read this format, whichever propagator the program uses for HTTP.
 * @param {Span} span
 * @returns {TraceOptions | undefined}
 */
function toOptions(span) {
  const context = span.spanContext();
  if (!api.isSpanContextValid(context)) return undefined;
  const flags = context.traceFlags.toString(16).padStart(2, '0');
  return { _traceparent: `00-${context.traceId}-${context.spanId}-${flags}`, _tracestate: context.traceState?.serialize() || undefined };
}

/**
 * @param {Context} context
 * @param {TraceOptions | undefined} trace
 */
function withParent(context, trace) {
  const [, traceId, spanId, flags] = TRACEPARENT.exec(trace?._traceparent ?? '') ?? [];
  if (!traceId) return context;
  const traceState = trace?._tracestate ? api.createTraceState(trace._tracestate) : undefined;
  return api.trace.setSpanContext(context, { traceId, spanId, traceFlags: parseInt(flags, 16), traceState, isRemote: true });
}

module.exports = { handling, sending };
