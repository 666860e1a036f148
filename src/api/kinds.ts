import type { z } from 'zod';
import { violatedRules } from './cel.ts';
import { Model, modelTransitions } from './model/model.ts';
import { ModelShard, shardTransitions } from './model-shard.ts';
import { API_VERSION } from './names.ts';
import { Network, networkTransitions } from './network.ts';
import type { Transition } from './rules.ts';
import { reservationTransitions, StakeKeyReservation } from './stake-key-reservation.ts';
import { fleetObjectTransitions, fleetTransitions, ValidatorFleet } from './validator-fleet.ts';
import { nodeObjectTransitions, nodeTransitions, ValidatorNode } from './validator-node.ts';

/** The parts of an object that rules for changes read. */
interface Stored {
  readonly spec?: unknown;
  readonly status?: unknown;
}

/** Names, scope, schema and rules of a kind. */
export interface Kind<S extends z.ZodType = z.ZodType> {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: string;
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly namespaced: boolean;
  /** Validates a whole object and fills in its defaults. */
  readonly schema: S;
  /** The rules for changes that an update violates. Both objects must have their defaults. */
  violatedTransitions(after: Stored, before: Stored): readonly Transition[];
}

const kind = <S extends z.ZodType>(
  name: string,
  shortName: string,
  namespaced: boolean,
  schema: S,
  specTransitions: readonly Transition[],
  objectTransitions: readonly Transition[] = [],
): Kind<S> => ({
  apiVersion: API_VERSION,
  kind: name,
  plural: `${name.toLowerCase()}s`,
  singular: name.toLowerCase(),
  shortNames: [shortName],
  namespaced,
  schema,
  violatedTransitions: (after, before) => [
    ...violatedRules(specTransitions, after.spec, before.spec),
    ...violatedRules(objectTransitions, after, before),
  ],
});

/** Every kind of the group. */
export const KINDS = {
  ValidatorNode: kind('ValidatorNode', 'vn', true, ValidatorNode, nodeTransitions, nodeObjectTransitions),
  ValidatorFleet: kind('ValidatorFleet', 'vf', true, ValidatorFleet, fleetTransitions, fleetObjectTransitions),
  Model: kind('Model', 'mdl', true, Model, modelTransitions),
  ModelShard: kind('ModelShard', 'ms', true, ModelShard, shardTransitions),
  Network: kind('Network', 'net', true, Network, networkTransitions),
  StakeKeyReservation: kind('StakeKeyReservation', 'skr', false, StakeKeyReservation, reservationTransitions),
} as const;
export type KindName = keyof typeof KINDS;
