import { KubeConfig } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { Client } from '../../../src/lib/kube/index.ts';
import { History } from './history.ts';
import { Milestones } from './milestones.ts';
import { type Replay, replay } from './replay.ts';
import { SCENARIO } from './scenario.ts';

/** The writes after which the operator is killed here. `npm run test:crash` tests all of them. */
const SAMPLE = [7, 31, 73, 127, 181];

let client: Client;
let history: History;
let undisturbed: Promise<Replay>;
const replays = new Map<number, Promise<Replay>>();

beforeAll(async () => {
  const access = inject('apiServer');
  const config = new KubeConfig();
  config.loadFromFile(access.kubeconfig);
  client = Client.from(config);
  history = await History.begin(client);
  // Run in parallel, each in its own namespace, since they mostly wait.
  const milestones = new Milestones();
  undisturbed = replay({ access, history, scenario: SCENARIO, milestones });
  for (const killAfter of SAMPLE) {
    replays.set(killAfter, replay({ access, history, scenario: SCENARIO, killAfter, milestones }));
  }
});

afterAll(async () => {
  await Promise.all([undisturbed, ...replays.values()]);
  await history.end();
  await client.close();
});

describe('an operator that is killed and replaced by another one', () => {
  it('without a kill, all steps complete and no invariant is violated', async () => {
    const { problems, after, writes } = await undisturbed;
    expect(problems).toEqual([]);
    expect(writes).toBeGreaterThan(Math.max(...SAMPLE));
    const kept = [...after.at(-1)!.keys()].filter((name) => !name.startsWith('own ')).sort();
    expect(kept).toEqual(['PersistentVolumeClaim solo-data', 'Secret solo-identity', 'Secret solo-stake']);
  });

  it.each(SAMPLE)('after write %i: all steps end in the same state', async (killAfter) => {
    const { problems, killedIn } = await replays.get(killAfter)!;
    expect(problems).toEqual([]);
    expect(killedIn).toBeDefined();
  });
});
