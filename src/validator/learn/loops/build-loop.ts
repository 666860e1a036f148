import type { Logger } from 'pino';
import { trainsInRounds, weighsByRows } from '../../../api/index.ts';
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
import { codeLoop } from './code-rounds/code-loop.ts';
import { roundLearner } from './code-rounds/round-learner.ts';
import type { RoundLoopOptions } from './code-rounds/round-loop.ts';
import type { Message } from './code-rounds/round-mail.ts';
import { DeadlineLoop } from './deadline-rounds/deadline-loop.ts';
import type { Deliveries } from './deliveries.ts';
import { ExchangeLoop, type ExchangeLoopOptions } from './gossip/exchange-loop.ts';
import type { RoundFiles } from './round-files.ts';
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
    round?: number,
  ) => Promise<void>;
  /** For Models with `code`: the same for the weights of a round. @returns the number of bytes that it has sent */
  readonly sendRound?: (
    peer: string,
    model: TrainingModel,
    sent: { readonly message: Message; readonly rows: number | undefined },
    signal: AbortSignal,
  ) => Promise<number>;
  /** Where the weights of those rounds wait. */
  readonly roundFiles: (model: TrainingModel) => RoundFiles;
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
  /** For Models with `code`: what one of them reports. */
  readonly reportOf?: (peer: string, uid: string) => ModelReport | undefined;
  /** For them too: the topology, if the network is joint. */
  readonly joint?: RoundLoopOptions['joint'];
  readonly metrics: ValidatorMetrics;
}

/** Called as one model is exchanged and trained. */
export interface ExchangeEvents extends Pick<RoundLoopOptions, 'firstAge' | 'onSettled'> {
  readonly deliveries: Pick<Deliveries, 'taken' | 'failed'>;
  readonly log: Logger;
  /** A neighbour's model was merged. */
  readonly merged: (outcome: Pick<MergeOutcome, 'distance'> & { readonly age?: number }) => void;
  /** The local model was trained. */
  readonly updated: (age: number) => void;
}

/** Frees the room that a loop has left in use after a crash. To be called before the data are loaded, which can take any time. */
export async function clearLoopFiles(
  model: TrainingModel,
  options: Pick<NeighbourOptions, 'roundFiles'>,
): Promise<void> {
  if (model.spec.code !== undefined) await options.roundFiles(model).clear();
}

/** The loop that trains a model and exchanges it with neighbours, as its spec says; counted in the metrics. */
export function buildLoop(
  model: TrainingModel,
  learner: Learner,
  options: NeighbourOptions,
  events: ExchangeEvents,
): TrainingLoop {
  if (learner.code !== undefined) return buildCodeLoop(model, learner, options, events);
  const common = loopOptionsOf(model, learner, options, events);
  if (!trainsInRounds(model.spec)) return new ExchangeLoop(common);
  return new DeadlineLoop({
    ...common,
    fanout: model.spec.learning.fanout,
    send: (peer, message, signal, round) =>
      options.send(peer, model, message, signal, common.rowWeights?.claimTo(peer), round),
    onGossip(reason) {
      if (reason === undefined) events.log.info('trains in rounds again');
      else if (reason !== 'paused') events.log.info({ reason }, 'gossips instead of training in rounds');
    },
  });
}

function buildCodeLoop(
  model: TrainingModel,
  learner: Learner,
  options: NeighbourOptions,
  events: ExchangeEvents,
): TrainingLoop {
  const files = options.roundFiles(model);
  // Other owners open heights by the age in reports. It must grow only once a round has settled.
  const merged: ExchangeEvents['merged'] = ({ distance }) => events.merged({ distance });
  const common = loopOptionsOf(model, learner, options, { ...events, merged });
  const ofRounds: RoundLoopOptions = {
    ...common,
    learner: roundLearner(learner, { metered: common.learner, files, random: options.random, log: events.log }),
    send: async (peer, message, signal) =>
      options.sendRound?.(peer, model, { message, rows: common.rowWeights?.claimTo(peer) }, signal) ?? 0,
    joint: () => options.joint?.(),
    provenAge: () => options.seat?.provenAge(model.uid) ?? 0,
    model,
    self: options.self,
    firstAge: events.firstAge,
    onSettled: events.onSettled,
    plannedRounds: learner.code?.rounds,
    reportOf(peer) {
      const report = options.reportOf?.(peer, model.uid);
      if (report === undefined) return undefined;
      // Generations differ between owners, and the rounds are those of the agreement whatever another owner says.
      if (options.seat?.ownerOf(peer) !== undefined) return { ...report, rounds: model.spec.code?.rounds ?? 0 };
      return (report.generation ?? 0) >= model.generation ? report : undefined;
    },
  };
  return codeLoop(ofRounds, files, learner.maxMessageBytes);
}

function loopOptionsOf(
  model: TrainingModel,
  learner: Learner,
  options: NeighbourOptions,
  { deliveries, log, merged, updated }: ExchangeEvents,
): ExchangeLoopOptions {
  const { self, ages, seat, gate, random, send, judged, metrics } = options;
  const { uid, name } = model;
  const { learning } = model.spec;
  const { waitMilliseconds, tokens, fanout } = learning;
  const rowWeights = weighsByRows(model.spec)
    ? new RowWeights({ members: options.members, isForeign: (peer) => seat?.ownerOf(peer) !== undefined })
    : undefined;
  return {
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
        else if (model.spec.code !== undefined)
          log.warn({ peer, reason: outcome.reason }, "left a validator's weights out of the round");
        // A few percent of honest models are refused as well, so this is not logged as a warning. Metrics show the reputation of each peer.
        else log.debug({ peer, reason: outcome.reason }, "refused a neighbour's model");
      },
      updated: ({ age, milliseconds }) => {
        metrics.updateSeconds.observe({ model: name }, milliseconds / 1000);
        updated(age);
      },
    },
  };
}
