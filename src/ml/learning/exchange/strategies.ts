import type { Learning, ModelData } from '../../../api/index.ts';
import { AggregatorRouting } from './aggregator-routing.ts';
import { packFactors, packFloat32, packInt8, packTop2 } from './compression.ts';
import { CurvatureCheck, type Measured } from './curvature.ts';
import { FederatedStrategy } from './federated.ts';
import type { FramePacking } from './frame.ts';
import { GossipStrategy } from './gossip.ts';
import type { GuardOptions } from './guard.ts';
import { OuterStrategy } from './outer.ts';
import { Outliers } from './outliers.ts';
import { PeerRouting } from './peer-routing.ts';
import type { Routing, RoutingOptions } from './routing.ts';
import type { Strategy } from './strategy.ts';

/** The two parts of a strategy: one sees the weights and runs in the worker, the other sees the network. */
interface StrategyFactory {
  readonly strategy: (learning: Learning, size: number) => Strategy;
  readonly routing: (learning: Learning, init: RoutingOptions) => Routing;
}

const amongPeers = (learning: Learning, options: RoutingOptions): Routing => new PeerRouting(learning, options);

/** All strategies of `spec.learning.strategy`. */
const STRATEGIES: Readonly<Record<Learning['strategy'], StrategyFactory>> = {
  gossip: {
    strategy: ({ merge, mergeLimit, compression }) =>
      new GossipStrategy({ kind: merge, limit: mergeLimit }, compression.partitions),
    routing: amongPeers,
  },
  outer: {
    strategy: ({ outer }, size) =>
      new OuterStrategy(size, {
        learningRate: Number(outer?.learningRate ?? 0.7),
        momentum: Number(outer?.momentum ?? 0.3),
        consensus: Number(outer?.consensus ?? 1),
      }),
    routing: amongPeers,
  },
  federated: {
    strategy: (_, size) => new FederatedStrategy(size),
    routing: (learning, init) => new AggregatorRouting(learning.aggregator, () => 1, init),
  },
  grouped: {
    strategy: (_, size) => new FederatedStrategy(size),
    routing: ({ aggregator }, init) =>
      new AggregatorRouting(aggregator, (members) => aggregator?.groups ?? Math.round(Math.sqrt(members)), init),
  },
};

export function createStrategy(learning: Learning, size: number): Strategy {
  return STRATEGIES[learning.strategy].strategy(learning, size);
}

export function createRouting(learning: Learning, options: RoutingOptions): Routing {
  return STRATEGIES[learning.strategy].routing(learning, options);
}

/** How messages are compressed: `spec.learning.compression`. */
export function packingOf({ bits, topK, rank }: Learning['compression']): FramePacking {
  const weights =
    bits === 8 ? ({ codec: 'int8', pack: packInt8 } as const) : ({ codec: 'f32', pack: packFloat32 } as const);
  if (topK !== undefined) return { weights, change: { codec: 'top2', pack: packTop2(Number(topK)) } };
  if (rank !== undefined) return { weights, change: { codec: 'factors', pack: packFactors(rank) } };
  return { weights, change: weights };
}

/** The fields of a Model's spec that decide how received models are judged. */
interface GuardSpec {
  readonly data: Pick<ModelData, 'partition'>;
  readonly learning: Learning;
}

/** How strictly received models are judged, by `spec.learning.clip` and `spec.data.partition`. */
export function guardOptionsOf({ data, learning }: GuardSpec): GuardOptions {
  const isIid = data.partition === 'iid';
  return { isIid, clips: learning.clip === 'ball' || (learning.clip === 'auto' && isIid) };
}

/** Whether training pulls the weights of a validator away from those of the others: there are others, and their data are of other kinds. */
export const isDrifting = (partition: ModelData['partition'], validators: number): boolean =>
  partition !== 'iid' && validators > 1;

/**
 * Outliers count less where validators have different data. Distances can be compared only between whole models of equal peers.
 * The parts of a model differ in how far they are apart, and so do the members and the other groups of an aggregator.
 */
export function outliersOf({ data, learning }: GuardSpec, trainee: Measured): Outliers | undefined {
  const { strategy, clip, compression } = learning;
  const isComparable = STRATEGIES[strategy].routing === amongPeers && (compression.partitions ?? 1) === 1;
  if (data.partition === 'iid' || clip === 'none' || !isComparable) return undefined;
  return new Outliers(trainee, clip === 'curvature' ? new CurvatureCheck(trainee) : undefined);
}
