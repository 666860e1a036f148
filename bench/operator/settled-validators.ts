import { setTimeout as sleep } from 'node:timers/promises';
import type { Existing } from '../../src/lib/kube/index.ts';
import { ValidatorNode } from '../../src/operator/kinds.ts';
import type { NodeWatch } from './node-watch.ts';
import type { OperatorProcess } from './operator.ts';
import { Stage } from './stage.ts';

export const NAMESPACE = 'herd';
/** Number of validators per network. */
const NETWORK_SIZE = 500;
const LIMIT_MS = 300_000;
/** After 30 s without reports the operator updates all statuses. Wait until that is done. ms */
const SILENCE_MS = 33_000;

/** Validators without a fleet, for measuring how the operator handles changes. */
export interface SettledValidators {
  readonly stage: Stage;
  readonly watch: NodeWatch;
  readonly operator: OperatorProcess;
  readonly names: readonly string[];
  close(): Promise<void>;
}

export async function settledValidators(count: number): Promise<SettledValidators> {
  const stage = await Stage.open([NAMESPACE]);
  const watch = stage.watch(NAMESPACE);
  try {
    const operator = stage.operator('operator-0', [NAMESPACE]);
    await operator.untilIdle();
    const networks = Math.max(1, Math.ceil(count / NETWORK_SIZE));
    const size = Math.ceil(count / networks);
    for (let at = 0; at < networks; at += 1) {
      const network = `network-${at}`;
      await stage.write({ do: 'create', namespace: NAMESPACE, network, prefix: network, count: size });
    }
    await watch.untilReady(networks * size, LIMIT_MS);
    await operator.untilIdle(200, LIMIT_MS);
    await sleep(SILENCE_MS);
    await operator.untilIdle(200, LIMIT_MS);
    const names = Array.from(
      { length: networks * size },
      (_, at) => `network-${at % networks}-${Math.floor(at / networks)}`,
    );
    return {
      stage,
      watch,
      operator,
      names,
      close: async () => {
        await watch.stop();
        await stage.close();
      },
    };
  } catch (error) {
    await watch.stop();
    await stage.close();
    throw error;
  }
}

/** The changed field. A change leads to a new status and nothing else. */
export type Retain = ValidatorNode['spec']['storage']['retain'];

/** Changes a spec as a user would. */
export const change = ({ stage }: SettledValidators, name: string, retain: Retain): Promise<Existing<ValidatorNode>> =>
  stage.client.patch(ValidatorNode, { namespace: NAMESPACE, name }, { spec: { storage: { retain } } });

/** Whether the status refers to this generation or a later one. */
export const answers = (node: Existing<ValidatorNode>, generation: number): boolean =>
  (node.status?.observedGeneration ?? 0) >= generation;
