/** Checks whether this machine has enough memory and CPU for a fleet in an embedded cluster. */
import { availableParallelism, loadavg, platform } from 'node:os';
import { plural } from '../../client/numbers.ts';
import type { ManifestObject } from './manifest.ts';

const mebibyte = 1024 * 1024;
/** Memory of the cluster with the operator, and of each validator with its signer. */
const BASE_BYTES = 300 * mebibyte;
const BYTES_PER_VALIDATOR = 250 * mebibyte;

/** Free memory and load of the machine. */
export interface Machine {
  /** Available memory in bytes, undefined if the system does not report it. */
  readonly free: number | undefined;
  readonly processors: number;
  /** Load average over the last minute. */
  readonly load: number;
}

const thisMachine = (): Machine => ({
  // macOS reports reclaimable memory as used.
  free: platform() === 'linux' ? process.availableMemory() : undefined,
  processors: availableParallelism(),
  load: loadavg()[0] ?? 0,
});

/** A warning if memory or CPU is short, else undefined. */
export function resourceWarning(objects: readonly ManifestObject[], machine = thisMachine()): string | undefined {
  const validators = objects.map(validatorsOf).reduce((sum, one) => sum + one, 0);
  const needed = BASE_BYTES + validators * BYTES_PER_VALIDATOR;
  const { free, processors, load } = machine;
  const mib = (bytes: number): string => `${Math.round(bytes / mebibyte)} MiB`;
  if (free !== undefined && free < needed) {
    return `low on memory: ${mib(free)} free, but ${plural(validators, 'validator')} need about ${mib(needed)}. Close other programs, or lower spec.replicas`;
  }
  if (load > processors * 2) {
    return `this machine is busy (load ${Math.round(load)} on ${plural(processors, 'processor')}), so this takes longer`;
  }
  return undefined;
}

function validatorsOf({ kind, spec }: ManifestObject): number {
  if (kind === 'ValidatorNode') return 1;
  if (kind !== 'ValidatorFleet') return 0;
  const { replicas } = (spec ?? {}) as { readonly replicas?: unknown };
  return typeof replicas === 'number' ? replicas : 1;
}
