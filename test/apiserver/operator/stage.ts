import { KubeConfig } from '@kubernetes/client-node';
import { pino } from 'pino';
import { FLEET_CONDITIONS, findCondition } from '../../../src/api/index.ts';
import { Client, type Existing, type Kind, type KubeObject, type ObjectKey, Pod } from '../../../src/lib/kube/index.ts';
import { type OperatorOptions, type RunningOperator, startOperator } from '../../../src/operator/index.ts';
import { ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { limit } from '../../time-limits.ts';
import { apiServer, type TestApi } from '../harness.ts';
import { operatorAccount } from './account.ts';
import { FakeKubelet, POD_STOPS_WITHIN_MS } from './kubelet.ts';
import { ScriptedOverlays } from './overlay.ts';

/** A namespace with an operator, a simulated kubelet, and validators whose reports the test controls. */
export interface Stage {
  readonly api: TestApi;
  readonly client: Client;
  readonly namespace: string;
  readonly kubelet: FakeKubelet;
  readonly overlays: ScriptedOverlays;
  /** Namespace of the operator. */
  readonly system: string;
  operator: RunningOperator;
  /** Restarts the operator, as after a crash or an upgrade. */
  restart(change?: Partial<OperatorOptions>): Promise<void>;
  /** Starts another operator. */
  another(change: Partial<OperatorOptions>): Promise<RunningOperator>;
  key(name: string): ObjectKey;
  get<T extends KubeObject>(kind: Kind<T>, name: string): Promise<Existing<T> | undefined>;
  apply(object: object): Promise<void>;
  /** Waits until `check` returns a value. Fails after `ms`, or later on a slow machine, with `what` in the message. */
  until<R>(what: string, check: () => Promise<R | undefined | false>, ms?: number): Promise<R>;
  end(): Promise<void>;
}

export const LIMIT_MS = 30_000;

/**
 * Creates two namespaces and starts an operator with its usual permissions.
 * @param api closed by {@link Stage.end}. Default: the API server of this test run
 */
export async function setStage(
  change: Partial<OperatorOptions> = {},
  api: TestApi = apiServer(),
  through = (account: KubeConfig): KubeConfig => account,
): Promise<Stage> {
  const config = new KubeConfig();
  config.loadFromFile(api.kubeconfig);
  const client = Client.from(config);
  const [namespace, system] = [await api.namespace('op'), await api.namespace('system')];
  const overlays = new ScriptedOverlays();
  const kubelet = new FakeKubelet(client, namespace);
  kubelet.onRunning = ({ metadata }) => {
    for (const overlay of overlays.all()) overlay.report(metadata.name, {});
  };
  const account = await operatorAccount(api, system, [namespace]);
  const start = (more: Partial<OperatorOptions>): Promise<RunningOperator> =>
    startOperator({
      kubeConfig: through(account),
      namespace: system,
      podName: 'operator-0',
      watchNamespaces: [namespace],
      leaderElect: false,
      image: 'murmuration:test',
      metricsAddress: '127.0.0.1:0',
      healthAddress: '127.0.0.1:0',
      log: pino({ level: process.env.LOG_LEVEL ?? 'silent' }),
      signal: new AbortController().signal,
      createOverlay: overlays.create,
      podStopsWithinMs: POD_STOPS_WITHIN_MS,
      ...change,
      ...more,
    });
  const until: Stage['until'] = async (what, check, ms = LIMIT_MS) => {
    const isOver = limit(ms);
    for (let pauseMs = 50; ; pauseMs = Math.min(pauseMs * 1.05, 500)) {
      const found = await check();
      if (found !== undefined && found !== false) return found as never;
      if (isOver()) throw new Error(`timed out after ${ms / 1000} s waiting until ${what}`);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  };
  const stage: Stage = {
    api,
    client,
    namespace,
    kubelet,
    overlays,
    system,
    operator: await start({}),
    restart: async (more = {}) => {
      await stage.operator.stop();
      stage.operator = await start(more);
    },
    another: start,
    key: (name) => ({ namespace, name }),
    get: (kind, name) => client.find(kind, { namespace: kind.namespaced ? namespace : '', name }),
    apply: async (object) => {
      const { apiVersion, kind, metadata } = object as KubeObject;
      const plural = `${kind.toLowerCase()}s`;
      const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
      const path = `${root}/namespaces/${namespace}/${plural}/${metadata.name}?fieldManager=person&force=true`;
      const { code, body } = await api.call('PATCH', path, object, 'application/apply-patch+yaml');
      if (code >= 300) throw new Error(`apply ${kind} ${metadata.name}: ${code} ${body?.message}`);
    },
    until,
    end: async () => {
      await stage.operator.stop();
      await kubelet.stop();
      await client.close();
      await api.close();
    },
  };
  return stage;
}

/** A ValidatorFleet as a user would write it. */
export const fleet = (name: string, replicas: number, spec: object = {}, updateStrategy?: object): object => ({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'ValidatorFleet',
  metadata: { name },
  spec: { replicas, template: { spec }, ...(updateStrategy === undefined ? {} : { updateStrategy }) },
});

export const node = (name: string, spec: object = {}): object => ({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'ValidatorNode',
  metadata: { name },
  spec,
});

export const model = (name: string, spec: object = {}): object => ({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'Model',
  metadata: { name },
  spec: { data: { source: { builtin: 'digits' }, classes: 10 }, ...spec },
});

/** Whether the condition has this status and reason for the current generation. */
export const has = (
  object: KubeObject & { readonly status?: { readonly conditions?: never[] } | object | undefined },
  type: string,
  status: string,
  reason?: string,
): boolean => {
  const condition = findCondition(object as never, type);
  return (
    condition?.status === status &&
    (reason === undefined || condition.reason === reason) &&
    condition.observedGeneration === object.metadata.generation
  );
};

/** Waits until the fleet is Ready and Converged in its current generation. */
export async function untilSettled(stage: Stage, name: string, replicas: number): Promise<Existing<ValidatorFleet>> {
  return stage.until(`fleet ${name} is settled with ${replicas}`, async () => {
    const found = await stage.get(ValidatorFleet, name);
    const settled =
      found !== undefined &&
      found.status?.replicas === replicas &&
      has(found, FLEET_CONDITIONS.Ready, 'True') &&
      has(found, FLEET_CONDITIONS.Converged, 'True');
    return settled ? found : undefined;
  });
}

/** An object as text, without what each heartbeat changes. */
export const withoutHeartbeat = (object: object): string =>
  JSON.stringify(object, (key, value) =>
    ['heartbeat', 'resourceVersion', 'managedFields'].includes(key) ? undefined : value,
  );

/** All objects that the operator manages in the namespace, to detect changes. */
export async function versions(stage: Stage, kinds: readonly Kind[]): Promise<ReadonlyMap<string, string>> {
  const out = new Map<string, string>();
  for (const kind of kinds) {
    const { items } = await stage.client.list(kind, { namespace: stage.namespace });
    for (const one of items) out.set(`${kind.kind} ${one.metadata.name}`, withoutHeartbeat(one));
  }
  return out;
}

export { Pod, ValidatorNode };
