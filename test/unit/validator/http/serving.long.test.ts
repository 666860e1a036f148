import { Agent, request } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createLearner } from '../../../../src/ml/learning/index.ts';
import { apiKeyDigestOf, type TrainingModel } from '../../../../src/network/membership/index.ts';
import type { World } from '../../../../src/validator/world.ts';
import { digits, eventually, Flock } from '../flock.ts';

const KEY = 'sesame';
const BODY = JSON.stringify({ instances: [Array.from({ length: 64 }, (_, i) => i % 16)] });
const learning = { waitMilliseconds: 200 };
const versions = { everyAge: 100, minimumVoters: 3, keep: 100 };
const best = digits({ learning, versions, serving: { version: 'best', apiKeySecretRef: { name: 'keys' } } });
const models: readonly TrainingModel[] = [
  { ...best, apiKeyDigest: apiKeyDigestOf(best.uid, KEY) },
  // It has no versions, so a validator without a learner cannot answer for it.
  { ...digits({ learning, versions: { everyAge: 1_000_000 } }), name: 'fresh', uid: best.uid.replace(/1$/, '2') },
];

interface Answer {
  readonly status: number;
  readonly predictions?: number[][];
  readonly version?: { readonly cid?: string; readonly age: number };
}

/** Like a Service: each new connection goes to the next endpoint, and open connections stay where they are. */
class Service extends Agent {
  readonly ports = new Set<number>();
  #next = 0;

  constructor() {
    super({ keepAlive: true, scheduling: 'fifo' });
  }

  override createConnection() {
    return connect([...this.ports][this.#next++ % this.ports.size]!, '127.0.0.1');
  }

  /** Makes clients connect again. */
  closeIdle(): void {
    for (const socket of Object.values(this.freeSockets).flat()) socket?.destroy();
  }

  ask(model: string): Promise<Answer> {
    const options = { agent: this, method: 'POST', headers: { 'x-api-key': KEY } };
    return new Promise((resolve, reject) => {
      request(`http://127.0.0.1/v1/models/${model}:predict`, options, (response) => {
        response
          .toArray()
          .then((parts) => resolve({ status: response.statusCode, ...JSON.parse(parts.join('')) }), reject);
      })
        .on('error', reject)
        .end(BODY);
    });
  }
}

describe('three validators that serve', () => {
  let flock: Flock;
  let birds: Awaited<ReturnType<Flock['hatch']>>[];
  const urlOf = (name: string) => flock.birds.get(name)!.running.url;
  const portOf = (name: string) => Number(new URL(urlOf(name)).port);
  const ask = async (name: string, path: string, key = KEY): Promise<Answer> => {
    const init = { method: 'POST', body: BODY, headers: { authorization: `Bearer ${key}` } };
    const response = await fetch(`${urlOf(name)}/v1/models/${path}:predict`, init);
    return { status: response.status, ...((await response.json()) as object) };
  };

  beforeAll(async () => {
    flock = await Flock.make();
    birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
    const members = birds.map(({ member }) => member);
    // No validator holds all chunks.
    const placements = members.map((_, index) => ({
      model: best.uid,
      index,
      of: 3,
      holders: members.filter((_member, at) => at !== index).map(({ peerId }) => peerId),
    }));
    await flock.charter(members, models, placements);
    await Promise.all(birds.map((bird) => flock.start(bird)));
  });
  afterAll(() => flock[Symbol.asyncDispose]());

  it('give the same answer for a certified version, and only for the API key', async () => {
    const first = await eventually('a certified version to answer', 90, async () => {
      const answer = await ask('flock-0', 'digits');
      return answer.version?.cid === undefined ? undefined : answer;
    });
    for (const { name } of birds) {
      const answer = await eventually(`${name} to know the version`, 30, async () => {
        const seen = await ask(name, `digits/versions/${first.version?.age}`);
        return seen.version?.cid === first.version?.cid ? seen : undefined;
      });
      expect(answer).toEqual(first);
      expect((await ask(name, 'digits', 'wrong')).status).toBe(401);
    }
  });

  it('lose no request while one after another is restarted', async () => {
    const hasLearners = async (name: string) =>
      (await flock.status(name)).models.filter((model: { startedFrom?: string }) => model.startedFrom).length === 2 ||
      undefined;
    for (const { name } of birds) await eventually(`${name} to train`, 60, () => hasLearners(name));
    const service = new Service();
    for (const { name } of birds) service.ports.add(portOf(name));
    const failures: unknown[] = [];
    let isRunning = true;
    const clients = ['digits', 'fresh', 'digits', 'fresh', 'digits', 'fresh'].map(async (model) => {
      while (isRunning) {
        const answer = await service.ask(model).catch((error: unknown) => ({ status: 0, error }));
        if (answer.status !== 200) failures.push({ model, ...answer });
        // Limits the load, which shares this thread with the validators.
        await delay(20);
      }
    });
    const answersOf = async (name: string): Promise<number> => {
      const metrics = await (await fetch(`${urlOf(name)}/metrics`)).text();
      return Number(/prediction_seconds_count\{model="fresh",code="200"\} (\d+)/.exec(metrics)?.[1] ?? 0);
    };

    try {
      for (const bird of birds) {
        const { name } = bird;
        const [before, port] = [await answersOf(name), portOf(name)];
        await eventually(`${name} to be asked`, 30, async () => {
          if ((await answersOf(name)) > before + 3) return true;
          service.closeIdle();
          return undefined;
        });
        const stopped = flock.stop(name);
        // The endpoint is removed only after the pod has begun to stop.
        expect((await ask(name, 'fresh')).status).toBe(200);
        expect((await fetch(`${urlOf(name)}/readyz`)).status).toBe(503);
        service.ports.delete(port);
        await stopped;

        const mayLoad = Promise.withResolvers<void>();
        const slowLearner: World['createLearner'] = (init) => {
          const learner = createLearner(init);
          const ready = learner.ready.bind(learner);
          return Object.assign(learner, { ready: () => mayLoad.promise.then(ready) });
        };
        await flock.start(bird, { createLearner: slowLearner });
        try {
          await eventually(
            `${name} to be ready`,
            30,
            async () => (await fetch(`${urlOf(name)}/readyz`)).ok || undefined,
          );
          // All new connections go to it, so that it gets requests while it has no learner.
          const others = [...service.ports];
          service.ports.clear();
          service.ports.add(portOf(name));
          await eventually(`${name} to forward`, 30, async () => {
            service.closeIdle();
            return (await answersOf(name)) > 3 || undefined;
          });
          for (const other of others) service.ports.add(other);
        } finally {
          mayLoad.resolve();
        }
        await eventually(`${name} to train`, 60, () => hasLearners(name));
      }
    } finally {
      isRunning = false;
      await Promise.all(clients);
      service.destroy();
    }
    expect(failures).toEqual([]);
  });
});
