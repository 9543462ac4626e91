/** Tests the handlers and jobs of a Service in the process, without a router. */
import type { CallOptions, Handler, Kwargs, Lease, PublishOptions, Service } from './index.js';
import type {
  AnswerOf, AnyService, AnyUri, HandlerArgs, ItemOf, Publication, Request, ResultOf, ReturnOf, SignatureOf, TopicOf,
} from './signatures.js';

/** A disclosed caller or publisher. */
export interface Identity {
  /** The client's authid. */
  authid?: string;
  /** The client's role. */
  authrole?: string;
  /** The client's verified attributes. */
  attributes?: Record<string, string>;
}

/** The options of `TestClient.call` and `TestClient.stream`. */
export interface TestCallOptions extends CallOptions {
  /** Who makes the call. */
  caller?: Identity;
  /** The call's fencing token. The default is the latest term of `startJobs` or `takeOver`, or 1. */
  term?: number;
}

/** The options of `TestClient.standIn`. */
export interface StandInOptions {
  /** Stand-ins with different names are the workers of a pool. A call that names none goes to the latest. */
  instance?: string;
}

/** The options of `TestClient.deliver`. */
export interface DeliverOptions extends Pick<PublishOptions, 'eligibleAttributes' | 'excludeAttributes' | 'custom'> {
  /** The event's keyword arguments. */
  kwargs?: Kwargs;
  /** Who publishes the event. */
  publisher?: Identity;
}

/** An event that the Service has published, as a subscriber would get it. */
export interface Published {
  /** The topic's URI. */
  topic: string;
  /** The positional arguments. */
  args: any[];
  /** The keyword arguments. */
  kwargs: Kwargs;
  /** The publication's options, with WAMP's names, such as `eligible_authid`. */
  options: Kwargs;
}

/** The jobs of a Service, which run once under a lease that the test ends. */
export interface RunningJobs {
  /** The lease that the jobs have received. */
  readonly lease: Lease;
  /** Resolves when a job reads a topic with `Service.events`, so that `deliver` waits for that job. */
  reading(topic: string): Promise<void>;
  /** Tells the jobs to return, as a switchover does, and waits for them. It rejects with the error of a job. */
  finish(): Promise<void>;
  /** Takes the lease away, and waits for the jobs. It rejects with the error of a job. */
  lose(): Promise<void>;
}

/** The settings of a TestClient. */
export interface TestClientOptions {
  /**
   * Calls beyond the concurrency of their procedure wait. The Service's own events reach its reading jobs, and with
   * excludeMe: false its handlers. The steps of onSession run before the first call, stream, deliver or settle.
   */
  realistic?: boolean;
  /** The attributes of the Service's own log-in. It gets an event only if eligibleAttributes and excludeAttributes admit them. */
  serviceAttributes?: Record<string, string>;
}

/**
 * Simulates the routers for a Service under test. Values are encoded and checked as for a real call. The client has the Api of its
 * Service. To send what that Api refuses, create a `TestClient<any>`.
 */
// @ts-ignore: as for Service
export class TestClient<out Api = any> {
  /** The Service must have its procedures and jobs, and must not be started. */
  constructor(service: AnyService<Api>, options?: TestClientOptions);
  /** The events that the Service has published, oldest first. */
  readonly published: Published[];
  /** The value of `Service.active`, true at first. A change follows earlier events, and does not affect calls, jobs and state. */
  active: boolean;

  /** Answers the Service's calls of a procedure. Other calls reach its own handlers, or fail with no_such_procedure. */
  standIn(uri: AnyUri<Api>, handler: Handler, options?: StandInOptions): void;
  standIn<Name extends keyof Api & string>(
    uri: Name,
    handler: Handler<HandlerArgs<SignatureOf<Api, Name>, undefined>, Kwargs, AnswerOf<ReturnOf<SignatureOf<Api, Name>>>> & Function,
    options?: StandInOptions,
  ): void;
  /** Calls a handler of the Service, or rejects with CallError. */
  call<T = any>(uri: AnyUri<Api>, args?: readonly any[], options?: TestCallOptions): Promise<T>;
  call<Name extends keyof Api & string>(
    uri: Name,
    ...request: Request<SignatureOf<Api, Name>, TestCallOptions>
  ): Promise<ResultOf<ReturnOf<SignatureOf<Api, Name>>>>;
  /** Reads a stream of the Service, like `Service.stream`. */
  stream<T = any>(uri: AnyUri<Api>, args?: readonly any[], options?: TestCallOptions): AsyncGenerator<T, void>;
  stream<Name extends keyof Api & string>(
    uri: Name,
    ...request: Request<SignatureOf<Api, Name>, TestCallOptions>
  ): AsyncGenerator<ItemOf<ReturnOf<SignatureOf<Api, Name>>>, void>;
  /**
   * Passes an event to the Service's handlers and reading jobs, and waits for them. It resolves with the event's position,
   * or rejects with the error of a handler.
   */
  deliver<Topic extends TopicOf<Api>>(topic: Topic, ...event: Publication<Api, Topic, DeliverOptions>): Promise<string>;
  /** With realistic: waits for the steps of onSession and for the Service's own events. It rejects with their errors. */
  settle(): Promise<void>;
  /**
   * Makes the Service active, after the load of `whileActive`, and rejects with its error. The first call, event or job
   * does so by itself.
   */
  takeOver(options?: { term?: number }): Promise<void>;
  /** Makes the Service a standby, and runs the save of `whileActive`. It rejects with the error of the save. */
  handOver(): Promise<void>;
  /** Makes the Service a standby without a save, as a failover does. */
  losePlace(): Promise<void>;
  /** Starts the jobs. The following calls carry their term, which is 1 at first. */
  startJobs(options?: { term?: number }): RunningJobs;
  /** Finishes the jobs and handlers, and saves the state. The Service can then be started, or get another TestClient. */
  close(): Promise<void>;
}
