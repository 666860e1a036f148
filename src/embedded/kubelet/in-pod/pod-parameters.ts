/** Parameters for the module in main.ts, passed in the query of its URL. */
export interface PodParameters {
  /** Address of the pod. */
  readonly address: string;
  readonly namespace: string;
  readonly container: string;
  /** Folder with the files of the pod network. */
  readonly network: string;
  /** `own`: the system has the pod's address. `mapped`: its ports are free ports of 127.0.0.1. */
  readonly ports: 'own' | 'mapped';
}

/** File descriptor of a pipe to the kubelet. It closes when the kubelet ends, even if that was killed. */
export const KUBELET_PIPE_FD = 3;

const parameters = ['address', 'namespace', 'container', 'network', 'ports'] as const;

export function preloadUrl(module: URL, pod: PodParameters): string {
  const url = new URL(module);
  for (const name of parameters) url.searchParams.set(name, pod[name]);
  return url.href;
}

export function readPodParameters(url: string): PodParameters {
  const { searchParams } = new URL(url);
  const text = (name: (typeof parameters)[number]): string => searchParams.get(name) ?? '';
  return {
    address: text('address'),
    namespace: text('namespace'),
    container: text('container'),
    network: text('network'),
    ports: text('ports') === 'mapped' ? 'mapped' : 'own',
  };
}
