/** Finds what belongs to validators and networks, and must therefore stay out of training pods. */
import { keySecretName, LABELS } from '../../api/index.ts';
import { type KubeObject, PersistentVolumeClaim, Secret, type Stores } from '../../lib/kube/index.ts';
import { AUTHORITY_SECRET } from '../../network/membership/index.ts';
import { Network, ValidatorNode } from '../kinds.ts';
import { names } from '../labels.ts';
import { serviceAccountsIn } from './runtime.ts';
import type { Protected } from './world.ts';

export function protectedIn(stores: Stores, namespace: string): Protected {
  const nodes = stores.of(ValidatorNode).list(namespace);
  const keys = nodes.flatMap((node) => [keySecretName(node, 'identity'), keySecretName(node, 'stake')]);
  const networks = stores.of(Network).list(namespace);
  const gasAccounts = networks.flatMap(({ spec }) => spec.chain?.gasAccount.secretRef.name ?? []);
  const volumes = nodes.map(({ metadata }) => names.volume(metadata.name));
  const accounts = nodes.flatMap(({ spec }) => serviceAccountsIn(spec.podTemplate?.spec));
  return {
    secrets: new Set([AUTHORITY_SECRET, ...keys, ...gasAccounts, ...ofValidators(stores.of(Secret).list(namespace))]),
    claims: new Set([...volumes, ...ofValidators(stores.of(PersistentVolumeClaim).list(namespace))]),
    // A pod that names no account has this one too.
    serviceAccounts: new Set(accounts.filter((name) => name !== 'default')),
  };
}

/** Keys and volumes keep the label of their validator when that is deleted. */
const ofValidators = (objects: readonly KubeObject[]): readonly string[] =>
  objects.flatMap(({ metadata }) => (metadata.labels?.[LABELS.node] === undefined ? [] : metadata.name));
