import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import type { ModelUsers } from '../../../../src/api/index.ts';
import { encodeRows, UserError } from '../../../../src/ml/user-protocol/index.ts';
import {
  decodeSignedCharter,
  generateIdentity,
  type Member,
  memoryCharterStore,
} from '../../../../src/network/membership/index.ts';
import { createOverlay, type Overlay } from '../../../../src/network/overlay/index.ts';
import type { World } from '../../../../src/validator/world.ts';
import { type digits, eventually, Flock } from '../flock.ts';
import {
  ask,
  asked,
  mine,
  modelFor,
  network,
  openUser,
  type Person,
  partOf,
  person,
  row,
  signal,
  withoutNines,
} from './fixtures.ts';

/** Validators that have never trained on a nine, and people who may ask them. What was opened is closed with it. */
class Stage implements AsyncDisposable {
  readonly flock: Flock;
  readonly birds: readonly Awaited<ReturnType<Flock['hatch']>>[];
  readonly model: ReturnType<typeof digits>;
  readonly #opened = new AsyncDisposableStack();

  private constructor(flock: Flock, birds: Stage['birds'], users: Partial<ModelUsers> | undefined, spec: object) {
    this.flock = flock;
    this.birds = birds;
    this.model = modelFor(users, spec);
    this.#opened.defer(() => flock[Symbol.asyncDispose]());
  }

  static async set(
    users: Partial<ModelUsers> | undefined,
    people: readonly Member[],
    {
      size = 2,
      world = {},
      spec = {},
    }: {
      readonly size?: number;
      readonly world?: Partial<World>;
      readonly spec?: object;
    } = {},
  ): Promise<Stage> {
    const flock = await Flock.make();
    const birds = await Promise.all(Array.from({ length: size }, (_, i) => flock.hatch(`flock-${i}`)));
    for (const [i, { folder }] of birds.entries()) await writeFile(path.join(folder, 'own.csv'), withoutNines(i, size));
    const stage = new Stage(flock, birds, users, spec);
    await stage.charter(people);
    await Promise.all(birds.map((bird) => flock.start(bird, world)));
    for (const { name } of birds)
      await eventually(`${name} to learn`, 60, async () => ((await stage.status(name)).age > 0 ? true : undefined));
    return stage;
  }

  charter(people: readonly Member[]): Promise<void> {
    return this.flock.charter([...this.birds.map(({ member }) => member), ...people], [this.model]);
  }

  // biome-ignore lint/suspicious/noExplicitAny: a status is looked at from many sides
  async status(name: string): Promise<any> {
    return (await this.flock.status(name)).models[0] ?? {};
  }

  /** A peer without an address of its own, as a user's process. */
  async enter({ key }: Person): Promise<Overlay> {
    const overlay = createOverlay({
      network,
      identity: key,
      authority: this.flock.authority,
      listen: [],
      charters: memoryCharterStore(decodeSignedCharter(await readFile(this.flock.charterFile))),
      log: pino({ level: 'silent' }),
    });
    this.#opened.defer(() => overlay.stop());
    await overlay.start();
    return overlay;
  }

  /** Share of the nines that nobody was sent which a validator tells. */
  async toldRight(name: string): Promise<number> {
    const { url } = this.flock.birds.get(name)!.running;
    const body = JSON.stringify({ instances: asked.map(row) });
    const answer = await fetch(`${url}/v1/models/digits:predict`, { method: 'POST', body });
    const { predictions } = (await answer.json()) as { predictions: number[][] };
    return predictions.filter((p) => p.indexOf(Math.max(...p)) === 9).length / asked.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#opened.disposeAsync();
  }
}

describe('a user with rows of a class that no validator has', () => {
  it('improves the accuracy of all validators by sending rows to one of them; the rows expire', async () => {
    const ann = await generateIdentity();
    let ahead = 0;
    await using stage = await Stage.set({ retainSeconds: 600 }, [person(ann)], {
      world: { now: () => Date.now() + ahead },
    });
    const accuracy = async () =>
      Math.min(...(await Promise.all(stage.birds.map(async ({ name }) => (await stage.status(name)).accuracy ?? 0))));
    await eventually('the others to be learned', 60, async () => ((await accuracy()) > 0.8 ? true : undefined));
    for (const { name } of stage.birds) expect(await stage.toldRight(name)).toBe(0);
    const before = await accuracy();
    const overlay = await stage.enter(ann);
    const user = await openUser(overlay, 'data');
    const begun = Date.now() / 1000;
    const { sent, rows, found } = await user.round(signal);
    const ended = Date.now() / 1000;
    expect({ sent: sent.map(({ data, refused }) => ({ rows: data?.rows, refused })), rows }).toEqual({
      sent: [{ rows: 120, refused: undefined }],
      rows: 120,
    });
    expect(found).toBeGreaterThan(0);
    const { until } = sent[0]!.data!;
    expect(until).toBeGreaterThanOrEqual(Math.floor(begun) + 600);
    expect(until).toBeLessThanOrEqual(Math.ceil(ended) + 600);
    const { validator: chosen } = sent[0]!;
    const other = stage.birds.find(({ name }) => name !== chosen)!.name;
    expect([(await stage.status(chosen)).userRows, (await stage.status(other)).userRows]).toEqual([120, 0]);
    for (const { name } of stage.birds)
      await eventually(`${name} to tell nines`, 60, async () =>
        (await stage.toldRight(name)) > 0.8 ? true : undefined,
      );
    await eventually('accuracy to rise', 30, async () => ((await accuracy()) > before + 0.05 ? true : undefined));

    // Somebody who is no member gets no answer.
    const stranger = await stage.enter(await generateIdentity());
    const asking = ask(stranger, sent[0]!.peerId, { v: 1, k: 'offer', model: stage.model.uid });
    await expect(asking).rejects.toMatchObject({ kind: 'unreachable' });
    const unheard = await openUser(stranger, 'data', { patienceMilliseconds: 0 });
    await expect(unheard.round(signal)).rejects.toThrow(UserError);

    // The rows lie sealed on its volume alone, are there after a restart, and are gone when their time is over.
    const folder = path.join(stage.birds.find(({ name }) => name === chosen)!.folder, 'state', 'users');
    const [file] = await readdir(folder);
    const kept = await readFile(path.join(folder, file!));
    const plain = Buffer.from(encodeRows(partOf(mine)));
    for (let at = 0; at + 64 < plain.byteLength; at += 997)
      expect(kept.includes(plain.subarray(at, at + 64)) && plain.subarray(at, at + 64).some(Boolean)).toBe(false);
    const bird = stage.flock.birds.get(chosen)!;
    await stage.flock.stop(chosen);
    await stage.flock.start(bird, { now: () => Date.now() + ahead });
    await eventually('the rows to be there again', 60, async () =>
      (await stage.status(chosen)).userRows === 120 ? true : undefined,
    );
    ahead = 700_000;
    await eventually('the rows to expire', 20, async () =>
      (await stage.status(chosen)).userRows === 0 ? true : undefined,
    );
    await expect.poll(() => readdir(folder)).toEqual([]);
  });
});

describe('validators that learn by another strategy than gossip', () => {
  it('learn from the rows that one of them received, and pause when all have reached the target', async () => {
    const ann = await generateIdentity();
    // Beyond what those who know no nine can come to, and well below what all come to.
    const target = { metric: 'accuracy', value: '0.93' };
    const spec = {
      learning: { strategy: 'grouped', waitMilliseconds: 50, target, stopAtTarget: true },
      versions: { everyAge: 200, minimumVoters: 2 },
    };
    await using stage = await Stage.set({ retainSeconds: 600 }, [person(ann)], { size: 3, spec });
    const overlay = await stage.enter(ann);
    await (await openUser(overlay, 'data')).round(signal);
    const seen = () => Promise.all(stage.birds.map(({ name }) => stage.status(name)));
    await eventually('all to be at the target', 90, async () =>
      (await seen()).every(({ accuracy }) => accuracy >= 0.93) ? true : undefined,
    );
    for (const { name } of stage.birds) expect(await stage.toldRight(name)).toBeGreaterThan(0.3);
    await eventually('all to rest', 120, async () => {
      const before = await seen();
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      const after = await seen();
      return after.every(({ age }, at) => age === before[at].age) ? true : undefined;
    });
  });
});
