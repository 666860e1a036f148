import { FILES, MOUNTS, SIGNER_VARIABLES } from '../../../api/index.ts';
import type { Pod } from '../../../lib/kube/index.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

/** The pod with a change to the container of its signer. */
export function changeSigner(spec: PodSpec, change: (signer: Container) => Container): PodSpec {
  const initContainers = spec.initContainers?.map((one) => (one.name === 'signer' ? change(one) : one));
  return initContainers === undefined ? spec : { ...spec, initContainers };
}

/** What a signer must not learn from its validator. */
export interface SignerContext {
  /** Peer id of the key that signs charters. */
  readonly authority: string;
  /** `namespace/network`. */
  readonly network: string;
  /** uid of the PersistentVolumeClaim; undefined while it is being created. */
  readonly volume: string | undefined;
}

/**
 * Mounts the charter into the signer, and tells it how to verify it and which volume it has. It uses variables, since older images would
 * refuse unknown flags.
 */
export function withSignerContext(spec: PodSpec, { authority, network, volume }: SignerContext): PodSpec {
  const env = [
    { name: SIGNER_VARIABLES.charter, value: FILES.charter },
    { name: SIGNER_VARIABLES.authority, value: authority },
    { name: SIGNER_VARIABLES.network, value: network },
    { name: SIGNER_VARIABLES.pod, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.uid' } } },
    ...(volume === undefined ? [] : [{ name: SIGNER_VARIABLES.volume, value: volume }]),
  ];
  return changeSigner(spec, (signer) => ({
    ...signer,
    env: [...(signer.env ?? []), ...env],
    volumeMounts: [
      ...(signer.volumeMounts ?? []).filter(({ mountPath }) => mountPath !== MOUNTS.charter),
      { name: 'charter', mountPath: MOUNTS.charter, readOnly: true },
    ],
  }));
}

/** A pod without the context of its signer, which pods of earlier releases lack and which never replaces one. */
export function withoutSignerContext(spec: PodSpec): PodSpec {
  const added: readonly string[] = Object.values(SIGNER_VARIABLES);
  return changeSigner(spec, ({ env = [], volumeMounts = [], ...rest }) => {
    const own = env.filter(({ name }) => !added.includes(name));
    return {
      ...rest,
      ...(own.length === 0 ? {} : { env: own }),
      volumeMounts: volumeMounts.filter(({ mountPath }) => mountPath !== MOUNTS.charter),
    };
  });
}
