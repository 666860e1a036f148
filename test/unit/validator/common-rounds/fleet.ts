import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { Flock } from '../flock.ts';
import { quickClock } from '../joint/consortium.ts';
import { type Bird, giveRows, shownBy, sleep, type Validators } from './members.ts';

/** The validators of one owner, each of which holds all chunks. */
export class Fleet implements Validators, AsyncDisposable {
  readonly flock: Flock;
  readonly birds: Bird[] = [];
  /** Is added to the clocks of all. */
  skippedMs = 0;
  readonly #clock = quickClock();
  #model: TrainingModel;
  #hatched = 0;

  private constructor(flock: Flock, model: TrainingModel) {
    this.flock = flock;
    this.#model = model;
  }

  /** @param files the own rows of the validators */
  static async of(size: number, model: TrainingModel, files: readonly string[] = []): Promise<Fleet> {
    const fleet = new Fleet(await Flock.make(), model);
    await fleet.grow(size, files);
    return fleet;
  }

  async grow(more: number, files: readonly string[] = []): Promise<void> {
    await this.#noteVersion();
    const added = await Promise.all(Array.from({ length: more }, () => this.flock.hatch(`flock-${this.#hatched++}`)));
    await Promise.all(files.map((rows, at) => giveRows(added[at]!, rows)));
    this.birds.push(...added);
    await this.charter();
    await this.start(added);
  }

  /** Removes the oldest validator. */
  async shrink(): Promise<void> {
    await this.#noteVersion();
    await this.flock.stop(this.birds.shift()!.name);
    await this.charter();
  }

  async edit({ spec }: TrainingModel): Promise<void> {
    await this.#noteVersion();
    await this.charter({ spec, generation: this.#model.generation + 1 });
  }

  charter(changes: Partial<TrainingModel> = {}): Promise<void> {
    this.#model = { ...this.#model, ...changes };
    const members = this.birds.map(({ member }) => member);
    const placement = { model: this.#model.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) };
    return this.flock.charter(members, [this.#model], [placement]);
  }

  async start(birds = this.birds): Promise<void> {
    for (const bird of birds) await this.flock.start(bird, { sleep, monotonic: () => this.#clock() + this.skippedMs });
  }

  async stop(): Promise<void> {
    await this.#noteVersion();
    await Promise.all(this.birds.map(({ name }) => this.flock.stop(name)));
    await this.charter();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.flock[Symbol.asyncDispose]();
  }

  /** An operator names the newest version in each charter. */
  async #noteVersion(): Promise<void> {
    const { certified } = (await shownBy([this]))[0] ?? {};
    if (certified) this.#model = { ...this.#model, certified: { version: certified.cid, age: certified.age } };
  }
}
