import { randomUUID } from 'node:crypto';
import { peftFiles } from '../../learning/index.ts';
import type { TrainedWeights } from '../types.ts';
import type { VllmClient } from './client.ts';
import type { SharedFolder } from './shared-folder.ts';

/** The adapters of one vLLM process. A name is never used twice, since vLLM keys cached prefixes by it. */
export class Adapters {
  readonly #client: VllmClient;
  readonly #folder: SharedFolder;
  readonly #entries = new Map<TrainedWeights, { readonly name: string; readonly loaded: Promise<void> }>();

  constructor(client: VllmClient, folder: SharedFolder) {
    this.#client = client;
    this.#folder = folder;
  }

  /** Loads an adapter if necessary. @throws the errors of client and folder */
  async nameOf(trained: TrainedWeights): Promise<string> {
    const name = randomUUID();
    const entry = this.#entries.get(trained) ?? { name, loaded: this.#load(name, trained) };
    this.#entries.set(trained, entry);
    try {
      await entry.loaded;
      return entry.name;
    } catch (error) {
      this.#entries.delete(trained);
      throw error;
    }
  }

  /** Removes the others, also those from before a restart of the validator. @param loaded the names that vLLM lists */
  async keepOnly(used: readonly (TrainedWeights | undefined)[], loaded: readonly string[]): Promise<void> {
    for (const trained of this.#entries.keys()) if (!used.includes(trained)) this.#entries.delete(trained);
    const isUnused = (name: string): boolean => ![...this.#entries.values()].some((entry) => entry.name === name);
    for (const name of loaded.filter(isUnused)) await this.#client.unloadAdapter(name);
    await this.#folder.removeAdapters(isUnused);
  }

  async #load(name: string, { description, tensors }: TrainedWeights): Promise<void> {
    await this.#client.loadAdapter(name, await this.#folder.addAdapter(name, peftFiles(description, tensors, {})));
  }
}
