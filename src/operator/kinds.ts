import {
  GROUP,
  KINDS,
  type KindName,
  type Model as ModelObject,
  type ModelShard as ModelShardObject,
  type Network as NetworkObject,
  type StakeKeyReservation as StakeKeyReservationObject,
  type ValidatorFleet as ValidatorFleetObject,
  type ValidatorNode as ValidatorNodeObject,
  VERSION,
} from '../api/index.ts';
import { defineKind, type Kind, type KubeObject } from '../lib/kube/index.ts';

/**
 * Declares one of our kinds for the controller runtime. Objects from the API server have their defaults, so they are not
 * parsed again.
 */
const ours = <T extends KubeObject>(name: KindName): Kind<T> =>
  defineKind<T>({
    group: GROUP,
    version: VERSION,
    kind: name,
    plural: KINDS[name].plural,
    namespaced: KINDS[name].namespaced,
  });

export type ValidatorNode = ValidatorNodeObject;
export type ValidatorFleet = ValidatorFleetObject;
export type Model = ModelObject;
export type ModelShard = ModelShardObject;
export type Network = NetworkObject;
export type StakeKeyReservation = StakeKeyReservationObject;

export const ValidatorNode = ours<ValidatorNode>('ValidatorNode');
export const ValidatorFleet = ours<ValidatorFleet>('ValidatorFleet');
export const Model = ours<Model>('Model');
export const ModelShard = ours<ModelShard>('ModelShard');
export const Network = ours<Network>('Network');
export const StakeKeyReservation = ours<StakeKeyReservation>('StakeKeyReservation');
