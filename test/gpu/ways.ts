import { readFile } from 'node:fs/promises';
import { parseAllDocuments } from 'yaml';
import type { Cluster } from '../e2e/cluster.ts';

/** A way to request a GPU. */
export interface Way {
  readonly name: string;
  readonly namespace: string;
  /** `spec.resources.gpu` of a validator. */
  readonly gpu: object;
  /** Objects that it needs. */
  readonly objects: readonly object[];
  /** The GPU that a running validator was given. */
  readonly gpuOf: (cluster: Cluster, validator: string) => Promise<string>;
}

const page = await readFile('docs/operations/gpu.md', 'utf8');
const documents = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)].flatMap(([, text]) =>
  parseAllDocuments(text ?? '').map((document) => document.toJS()),
);
/** `spec.resources.gpu` of a fleet in docs/operations/gpu.md. */
const gpuOfFleet = (name: string): object =>
  documents.find(({ metadata }) => metadata?.name === name).spec.template.spec.resources.gpu;

const devicePlugin: Way = {
  name: 'device plugin',
  namespace: 'device-plugin',
  gpu: gpuOfFleet('flock'),
  objects: [],
  gpuOf: async (cluster, validator) =>
    (
      await cluster.kubectl('exec', validator, '-c', 'validator', '--', 'sh', '-c', 'echo $NVIDIA_VISIBLE_DEVICES')
    ).trim(),
};

const claims: Way = {
  name: 'dynamic resource allocation',
  namespace: 'dynamic-resource-allocation',
  gpu: gpuOfFleet('flock-dra'),
  objects: documents.filter(({ kind }) => kind === 'ResourceClaimTemplate'),
  gpuOf: async (cluster, validator) => {
    const claim = (await cluster.list('resourceclaim')).find(({ status }) =>
      status?.reservedFor?.some(({ name }: { name: string }) => name === validator),
    );
    return claim?.status.allocation.devices.results[0].device ?? 'none';
  },
};

export const WAYS: readonly Way[] = [devicePlugin, claims];
