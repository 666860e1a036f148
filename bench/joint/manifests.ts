import { stringify } from 'yaml';
import { LABELS, withValue } from '../../src/api/index.ts';
import { NODE_PORTS } from './owner.ts';
import { COLUMNS, csvOf, type Digit, INK } from './rows.ts';

export const NETWORK = 'post';
export const MODEL = 'digits';
const apiVersion = 'murmuration.dev/v1alpha1';

/** Apart from the pace, everything about learning, versions and serving has its default. */
export const SPEC = {
  network: NETWORK,
  learning: { pace: 'adaptive' },
  data: {
    partition: 'own',
    // The benchmark has its own test rows, so owners need to hold out next to none.
    split: { testRows: 1 },
    schema: {
      classes: Array.from({ length: 10 }, (_, digit) => String(digit)),
      columns: COLUMNS.map((name) => ({ name, factor: String(1 / INK) })),
    },
  },
} as const;

export interface Variant {
  readonly commonRounds: boolean;
  /** Without it, each owner validates on a single row, and so trains on nearly the same rows as Flower. */
  readonly holdOut: boolean;
}

export function modelManifest({ commonRounds, holdOut }: Variant): string {
  const split = holdOut ? SPEC : withValue(SPEC, 'data.split.validationRows', 1);
  const spec = commonRounds ? withValue(split, 'learning.commonRounds', {}) : split;
  return stringify({ apiVersion, kind: 'Model', metadata: { name: MODEL }, spec });
}

/** One validator with these rows, and a node port for its predictions. */
export function ownerManifest(rows: readonly Digit[]): string {
  const template = { spec: { network: NETWORK, data: { configMap: 'rows' } } };
  const ports = [{ port: 8080, nodePort: NODE_PORTS.http }];
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data: { 'data.csv': csvOf(rows) } },
    { apiVersion, kind: 'ValidatorFleet', metadata: { name: 'flock' }, spec: { replicas: 1, template } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'bench' },
      spec: { type: 'NodePort', selector: { [LABELS.network]: NETWORK }, ports },
    },
  ]
    .map((object) => stringify(object))
    .join('---\n');
}
