import type { BackendName } from '../../ml/learning/index.ts';

const BACKENDS: readonly BackendName[] = ['tensorflow-gpu', 'tensorflow', 'wasm', 'cpu'];

/** The backend that `MURMURATION_BACKEND` names; undefined: the best that loads. @throws RangeError for an unknown name */
export function backendOf(name: string | undefined): BackendName | undefined {
  if (name === undefined || name === '') return undefined;
  const known = BACKENDS.find((backend) => backend === name);
  if (known === undefined) throw new RangeError(`"${name}" is not a backend; the backends are ${BACKENDS.join(', ')}`);
  return known;
}
