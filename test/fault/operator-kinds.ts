import { type AnyKind, ConfigMap, PersistentVolumeClaim, Pod, Secret, Service } from '../../src/lib/kube/index.ts';
import { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';

/** Namespaced kinds that the operator creates or changes, owners first. */
export const NAMESPACED: readonly AnyKind[] = [
  ValidatorFleet,
  ValidatorNode,
  Model,
  ModelShard,
  Pod,
  Service,
  Secret,
  PersistentVolumeClaim,
  ConfigMap,
];
