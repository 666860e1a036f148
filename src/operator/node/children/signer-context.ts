import { FILES, MOUNTS, SIGNER_VARIABLES } from '../../../api/index.ts';
import type { Pod } from '../../../kube/index.ts';

type PodSpec = NonNullable<Pod['spec']>;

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
  const initContainers = spec.initContainers?.map((one) =>
    one.name === 'signer'
      ? {
          ...one,
          env: [...(one.env ?? []), ...env],
          volumeMounts: [
            ...(one.volumeMounts ?? []).filter(({ mountPath }) => mountPath !== MOUNTS.charter),
            { name: 'charter', mountPath: MOUNTS.charter, readOnly: true },
          ],
        }
      : one,
  );
  return { ...spec, ...(initContainers === undefined ? {} : { initContainers }) };
}

/** A pod without the context of its signer, which pods of earlier releases lack and which never replaces one. */
export function withoutSignerContext(spec: PodSpec): PodSpec {
  const added: readonly string[] = Object.values(SIGNER_VARIABLES);
  const initContainers = spec.initContainers?.map((one) => {
    if (one.name !== 'signer') return one;
    const { env = [], volumeMounts = [], ...rest } = one;
    const own = env.filter(({ name }) => !added.includes(name));
    return {
      ...rest,
      ...(own.length === 0 ? {} : { env: own }),
      volumeMounts: volumeMounts.filter(({ mountPath }) => mountPath !== MOUNTS.charter),
    };
  });
  return { ...spec, ...(initContainers === undefined ? {} : { initContainers }) };
}
