import type { Logger } from 'pino';
import { weighsByRows } from '../../../api/index.ts';
import {
  createRouting,
  type Learner,
  type MergeOutcome,
  OwnerTurns,
  type SeatView,
  STEADY,
  TokenAccount,
} from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';
import type { ValidatorMetrics } from '../../context/metrics.ts';
import type { TrainingGate } from '../../training-gate.ts';
import type { World } from '../../world.ts';
import type { Deliveries } from './deliveries.ts';
import { ExchangeLoop, type ExchangeLoopOptions } from './gossip/exchange-loop.ts';
import { RowWeights } from './row-weights.ts';
import type { TrainingLoop } from './training-loop.ts';

/** What an exchange of models with neighbours needs; the same for all models of a validator. */
export interface NeighbourOptions
  extends Pick<ExchangeLoopOptions, 'members' | 'neighbours' | 'trust' | 'isConvicted'>,
    Pick<World, 'random' | 'sleep' | 'monotonic' | 'now'> {
  /** This validator's peer id. */
  readonly self: string;
  /** What the other validators report of a model's age, to check that of a sender. */
  readonly ages: (uid: string, sender: string) => readonly number[];
  /** For the case that this validator is a seat of a joint network; see ExchangeLoopOptions. */
  readonly seat?: {
    readonly view: () => SeatView | undefined;
    readonly ownerOf: (peer: string) => string | undefined;
    readonly provenAge: (uid: string) => number;
  };
  readonly send: (
    peer: string,
    model: TrainingModel,
    message: Uint8Array,
    signal: AbortSignal,
    rows?: number,
  ) => Promise<void>;
  /** A neighbour's model was scored on the reference set. */
  readonly judged: (peer: string, gain: number) => void;
  /** It was merged, or refused for what it would do to the local model. */
  readonly onVerdict?: (uid: string, peer: string, isAccepted: boolean) => void;
  /** Absent: all models are trained, but those with `learning.privacy` take no step, since their learners get no lease. */
  readonly gate?: TrainingGate;
  /** Absent: all models have a fixed pace. */
  readonly pace?: (model: TrainingModel) => ExchangeLoopOptions['pace'];
  /** What the other validators report of a model. */
  readonly reports: (uid: string) => readonly ModelReport[];
  /** What one of them reports. */
  readonly reportOf?: (peer: string, uid: string) => ModelReport | undefined;
  readonly metrics: ValidatorMetrics;
}

/** Called as one model is exchanged and trained. */
export interface ExchangeEvents {
  readonly deliveries: Pick<Deliveries, 'taken' | 'failed'>;
  readonly log: Logger;
  /** A neighbour's model was merged. */
  readonly merged: (outcome: Pick<MergeOutcome, 'distance' | 'age'>) => void;
  /** The local model was trained. */
  readonly updated: (age: number) => void;
}

/** The loop that trains a model and gossips it; counted in the metrics. */
export function buildLoop(
  model: TrainingModel,
  learner: Learner,
  options: NeighbourOptions,
  { deliveries, log, merged, updated }: ExchangeEvents,
): TrainingLoop {
  const { self, ages, seat, gate, random, send, judged, metrics } = options;
  const { uid, name } = model;
  const { learning } = model.spec;
  const { waitMilliseconds, tokens, fanout } = learning;
  const rowWeights = weighsByRows(model.spec)
    ? new RowWeights({ members: options.members, isForeign: (peer) => seat?.ownerOf(peer) !== undefined })
    : undefined;
  return new ExchangeLoop({
    ...options,
    learner: gate?.meter?.(model, learner) ?? learner,
    routing: createRouting(learning, { self, uid, random, waitMilliseconds }),
    sendPolicy: tokens === undefined ? STEADY : new TokenAccount(tokens, random),
    waitMilliseconds,
    pace: options.pace?.(model),
    rowWeights,
    isPaused: gate && (() => gate.state(uid) !== 'train'),
    ages: (sender) => ages(uid, sender),
    seat: seat && {
      turns: new OwnerTurns(seat.view, fanout, random),
      ownerOf: seat.ownerOf,
      provenAge: () => seat.provenAge(uid),
    },
    send: (peer, message, signal) => send(peer, model, message, signal, rowWeights?.claimTo(peer)),
    on: {
      sent: (peer, bytes, error) => {
        if (error === undefined) deliveries.taken();
        else deliveries.failed(error);
        metrics.exchanges.inc({ model: name, direction: 'out', outcome: error === undefined ? 'ok' : 'failed' });
        metrics.exchangeBytes.inc({ model: name, direction: 'out' }, bytes);
        if (error !== undefined) log.debug({ peer, err: error }, 'could not send the model to a neighbour');
      },
      merged: (peer, bytes, outcome) => {
        metrics.exchanges.inc({ model: name, direction: 'in', outcome: outcome.accepted ? 'ok' : 'refused' });
        metrics.exchangeBytes.inc({ model: name, direction: 'in' }, bytes);
        // Refused models count too: they are what lowers the reputation of an attacker.
        if (!Number.isNaN(outcome.gain)) judged(peer, outcome.gain);
        if (outcome.accepted || !Number.isNaN(outcome.gain)) options.onVerdict?.(uid, peer, outcome.accepted);
        if (outcome.accepted) merged(outcome);
        // A few percent of honest models are refused as well, so this is not logged as a warning. Metrics show the reputation of each peer.
        else log.debug({ peer, reason: outcome.reason }, "refused a neighbour's model");
      },
      updated: ({ age, milliseconds }) => {
        metrics.updateSeconds.observe({ model: name }, milliseconds / 1000);
        updated(age);
      },
    },
  });
}
