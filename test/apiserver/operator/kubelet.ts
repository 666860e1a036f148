import {
  type Client,
  Conflict,
  ConnectionFailed,
  Node,
  NotFound,
  PersistentVolumeClaim,
  Pod,
} from '../../../src/lib/kube/index.ts';

/** What happens to a pod: it runs, its image cannot be pulled, or it stays pending. */
export type Fate = 'runs' | 'cannot-pull' | 'waits';

/** How long a deleted pod of the simulated kubelet can still run. ms */
export const POD_STOPS_WITHIN_MS = 1_000;

/**
 * Simulates scheduler, kubelet, garbage collector and volume protection for pods of validators in one namespace: binds
 * pods, sets their status, and removes deleted ones.
 */
export class FakeKubelet {
  /** Decides what happens to each pod. Can be changed at any time. */
  fate: (pod: Pod) => Fate = () => 'runs';
  /** Address of the n-th pod. */
  podIP: (index: number) => string = (index) => `10.9.0.${index + 1}`;
  /** Node of the n-th pod. Nodes are cluster-wide, so each test uses its own. */
  machine: (index: number) => string = (index) => `${this.#namespace}-${index % 3}`;
  /** Called for each running pod in every round. */
  onRunning: (pod: Pod) => void = () => undefined;
  /** If true, deleted pods stay, as on a lost node. */
  lost = false;
  readonly #client: Client;
  readonly #namespace: string;
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;
  /** Names of pods in the order in which they became ready. A replaced pod is listed again. */
  readonly started: string[] = [];
  /** Names of pods in the order in which they were first seen, which determines node and address. */
  readonly #seen: string[] = [];

  constructor(client: Client, namespace: string) {
    this.#client = client;
    this.#namespace = namespace;
    this.#ended = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const begun = performance.now();
      await this.#round().catch((error: unknown) => {
        // Wait if the API server is unreachable, as a kubelet does.
        if (this.#stop.signal.aborted || error instanceof ConnectionFailed) return;
        console.error('fake kubelet:', error);
      });
      // A dozen kubelets that poll a busy server at full rate would take most of its time.
      const pauseMs = Math.min(Math.max(100, 4 * (performance.now() - begun)), 500);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  async #round(): Promise<void> {
    const namespace = this.#namespace;
    const [pods, volumes] = await Promise.all([
      this.#client.list(Pod, { namespace }),
      this.#client.list(PersistentVolumeClaim, { namespace }),
    ]);
    for (const pod of pods.items) await this.#look(pod, this.#numberOf(pod.metadata.name)).catch(ignoreGone);
    for (const { metadata } of volumes.items) {
      if (metadata.deletionTimestamp === undefined || metadata.finalizers === undefined) continue;
      await this.#client
        .patch(PersistentVolumeClaim, { namespace, name: metadata.name }, { metadata: { finalizers: null } })
        .catch(ignoreGone);
    }
  }

  #numberOf(pod: string): number {
    const known = this.#seen.indexOf(pod);
    return known === -1 ? this.#seen.push(pod) - 1 : known;
  }

  async #look(pod: Awaited<ReturnType<Client['get']>> & Pod, index: number): Promise<void> {
    const key = { namespace: this.#namespace, name: pod.metadata.name };
    if (pod.metadata.deletionTimestamp !== undefined) {
      if (this.lost) return;
      // As a kubelet does: first it reports that all containers have stopped.
      await this.#client.patchStatus(Pod, key, { phase: 'Succeeded' });
      await this.#client.delete(Pod, key, { gracePeriodSeconds: 0, uid: pod.metadata.uid });
      return;
    }
    if (pod.spec?.schedulingGates?.length) return;
    const fate = this.fate(pod);
    const names = ['signer', 'validator'];
    const image = pod.spec?.containers[0]?.image ?? '';
    if (fate === 'cannot-pull') {
      if (pod.status?.containerStatuses?.[0]?.state?.waiting !== undefined) return;
      const waiting = { reason: 'ImagePullBackOff', message: `Back-off pulling image "${image}"` };
      await this.#client.patchStatus(Pod, key, {
        phase: 'Pending',
        containerStatuses: [
          { name: 'validator', image, imageID: '', ready: false, restartCount: 0, state: { waiting } },
        ],
      });
      return;
    }
    if (fate === 'waits') return;
    if (pod.status?.phase === 'Running') {
      this.onRunning(pod);
      return;
    }
    if (pod.spec?.nodeName === undefined) {
      await this.#bind(key.name, this.machine(index));
      return;
    }
    const now = new Date().toISOString().replace(/\.\d+Z$/, 'Z');
    await this.#client.patchStatus(Pod, key, {
      phase: 'Running',
      podIP: this.podIP(index),
      podIPs: [{ ip: this.podIP(index) }],
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: now }],
      containerStatuses: names.slice(1).map((name) => ({
        name,
        image,
        imageID: image,
        ready: true,
        restartCount: 0,
        state: { running: { startedAt: now } },
      })),
    });
    this.started.push(key.name);
  }

  async #bind(pod: string, machine: string): Promise<void> {
    const namespace = this.#namespace;
    await this.#client
      .create(Node, { apiVersion: 'v1', kind: 'Node', metadata: { name: machine } })
      .catch(() => undefined);
    const binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: pod, namespace },
      target: { apiVersion: 'v1', kind: 'Node', name: machine },
    };
    const kind = { group: '', version: 'v1', kind: 'Binding', plural: `pods/${pod}/binding`, namespaced: true };
    await this.#client.create(kind, binding).catch(ignoreGone);
  }
}

/** Ignores errors for pods that were deleted, bound or replaced meanwhile. */
function ignoreGone(error: unknown): void {
  if (!(error instanceof NotFound || error instanceof Conflict)) throw error;
}
