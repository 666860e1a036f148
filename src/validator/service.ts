import type { FastifyInstance } from 'fastify';
import type { Charter, CharterModel } from '../network/membership/index.ts';
import type { ModelReport, Report } from '../network/overlay/index.ts';
import type { LearnerHooks, WeightsCheck } from './hooks.ts';
import type { TrainingGate } from './training-gate.ts';
import type { Wakeup } from './wakeup.ts';

/** Work that goes on while the validator runs. `until` is aborted when it stops. */
export interface Loop {
  /** For the log, as it reads after "could not". */
  readonly what: string;
  /** The pause before each call, which is longer while the validator is idle. Without it, `run` is called once and keeps its own pace. */
  readonly everyMs?: number;
  /** The pause while the validator is idle, for costly work that can then wait longer than other loops. */
  readonly idleEveryMs?: number;
  /** Ends the pause early. */
  readonly wakeup?: Wakeup;
  readonly run: (until: AbortSignal) => unknown;
}

/**
 * A component of a validator, as the rest of the process sees it. start/services.ts builds all of them before any starts. So the function
 * that builds one can register protocols and topics with the overlay, and metrics with the registry, and misses nothing.
 */
export interface Service {
  /** Called in the order of the list. @throws StartError */
  start?(): Promise<unknown>;
  /**
   * Called with each charter, in the order of the list, from when all services have started until `stop` of this one is called. After a
   * restart, the first call brings the stored charter, before any loop begins.
   *
   * No peer is answered until all services have been called, so do at once what decides about peers. A returned promise is not awaited:
   * the next charter, or `stop`, can come before it has settled. An error is logged, and the other services still get the charter.
   */
  onCharter?(charter: Charter): void | Promise<void>;
  /** They begin when all services have started. */
  readonly loops?: readonly Loop[];
  /** Lets clients move to other validators, while all loops still run. */
  drain?(): Promise<unknown>;
  /** Called in the reverse order when all loops have ended. After a failed start it is called too, whether or not `start` was. */
  stop?(): Promise<unknown>;

  routes?(http: FastifyInstance): void;
  /** For the server that only a port forward reaches, since HTTP does not encrypt. */
  gatewayRoutes?(gateway: FastifyInstance): void;
  /** Sets gauges, before the metrics are read. */
  refreshMetrics?(): void;
  /** Fetches what the next report needs. The report itself waits for nothing, so that all of it is about one charter. */
  prepareReport?(): Promise<void>;
  /** Fields of the report to other members. Here and below, those of a later service replace those of an earlier one. */
  report?(): Partial<Report>;
  modelReport?(model: CharterModel): Partial<ModelReport>;
  /** Fields of a model in `GET /status`. */
  modelStatus?(model: CharterModel): object;
  /** CIDs of blocks that must not be deleted. Undefined while that is not known: then none is. */
  blocksInUse?(): Iterable<string> | undefined;

  /** Whether the run of a Model must not be reported as ended yet, although it is trained. */
  holdsEnd?(uid: string): boolean;

  readonly gate?: TrainingGate;
  readonly learnerHooks?: LearnerHooks;
  readonly checkWeights?: WeightsCheck;
}

/** Services by name, in the order in which they start. Those that a role lacks are undefined. */
export type Services = Readonly<Record<string, Service | undefined>>;
