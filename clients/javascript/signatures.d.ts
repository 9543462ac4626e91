// The types that read an Api. The package does not export them.
import type { CallOptions, Match, Received, Schema, Service } from './index.js';

/** Any string for a Service without an Api, and otherwise never. */
export type AnyUri<Api> = string extends keyof Api ? string : never;
export type ArgsOf<Signature> = Signature extends (...args: infer Args) => unknown ? Args : never;
export type ReturnOf<Signature> = Signature extends (...args: any) => infer Value ? Awaited<Value> : never;
/** The arguments may be left out if the procedure needs none. */
export type Request<Signature, Options = CallOptions> = [] extends ArgsOf<Signature>
  ? [args?: Readonly<ArgsOf<Signature>>, options?: Options]
  : [args: Readonly<ArgsOf<Signature>>, options?: Options];
export type AnswerOf<Value> =
  unknown extends Value ? unknown
  : [Value] extends [AsyncIterable<infer Item>] ? AsyncIterable<Item> | Generator<Item> | PromiseLike<AsyncIterable<Item>>
  : Value | PromiseLike<Value>;
export type ResultOf<Value> = Value extends AsyncIterable<infer Item> ? Received<Item>[] : Received<Value>;
export type ItemOf<Value> = Value extends AsyncIterable<infer Item> ? Received<Item> : Received<Value>;
/** Without an Api, each URI has this signature. */
export type SignatureOf<Api, Name> = string extends keyof Api ? (...args: any[]) => any : Api[Name & keyof Api];
export type ArgsSchema<Signature> = Schema<Readonly<ArgsOf<Signature>>> | undefined;
/** The arguments that a handler gets. Only a schema can turn a string back into a Date. */
export type HandlerArgs<Signature, Check> = Extract<undefined extends Check ? Received<ArgsOf<Signature>> : ArgsOf<Signature>, any[]>;
// The compiler cannot infer Api from a subclass of Service<Api>, so register reads it from a tag in the options of procedure. A new member
// of Service would change `keyof Service`, and break test fakes.
declare const API: unique symbol;
export interface ApiTag<Api> {
  readonly [API]?: Api;
}
/** A Service<Api>, or an instance of a subclass. */
export type AnyService<Api> = Pick<Service, 'instance' | 'stopping'> & {
  procedure(uri: never, handler: never, options?: { match?: Match } & ApiTag<Api>): unknown; // match makes an untagged override fit too
};

/** The URIs that an Api maps to a tuple. */
type Topics<Api> = string extends keyof Api ? never
  : keyof { [Name in keyof Api as unknown extends Api[Name] ? never : Api[Name] extends readonly unknown[] ? Name : never]: true } & string;
/** An Api without topics allows any. */
export type TopicOf<Api> = [Topics<Api>] extends [never] ? string : Topics<Api>;
/** The arguments that the handler of a topic gets. Args is their type if the Api has no topics. */
export type EventArgs<Api, Topic, Args extends any[]> = [Topics<Api>] extends [never] ? Args
  : Extract<Received<Api[Topic & keyof Api]>, any[]>;
/** The arguments of publish behind the topic. */
export type Publication<Api, Topic, Options> = [Topics<Api>] extends [never] ? [args?: readonly any[], options?: Options]
  : Request<(...args: Extract<Api[Topic & keyof Api], readonly unknown[]>) => void, Options>;
/** The option that makes a topic a pattern, which need not be in the Api. */
export interface Pattern {
  match: 'prefix' | 'wildcard';
}

export {};
