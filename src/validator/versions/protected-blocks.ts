import { dropOldest } from '../../lib/base/index.ts';

/**
 * Maximum number of heights per model with protected blocks, more than can be open. Nothing reports that a vote was given
 * up, so the oldest ones are dropped.
 */
const MAX_AGES = 8;

/** Blocks of versions that are being built, evaluated or fetched and have no certificate yet. They must not be deleted. */
export class ProtectedBlocks {
  /** model -> age -> blocks; the age that was used last comes last. */
  readonly #models = new Map<string, Map<number, ReadonlySet<string>>>();

  /** Protects these blocks until the vote on this age is decided, or several other votes have begun. */
  protect(model: string, age: number, blocks: readonly string[]): void {
    const heights = this.#models.get(model) ?? new Map<number, ReadonlySet<string>>();
    const known = heights.get(age) ?? [];
    heights.delete(age);
    heights.set(age, new Set([...known, ...blocks]));
    dropOldest(heights, MAX_AGES);
    this.#models.set(model, heights);
  }

  /** A version of this age is certified: its blocks and older ones need no protection any more. */
  decided(model: string, age: number): void {
    const heights = this.#models.get(model);
    for (const height of heights?.keys() ?? []) if (height <= age) heights?.delete(height);
    if (heights?.size === 0) this.#models.delete(model);
  }

  /** Drops all other models. */
  keepOnly(models: ReadonlySet<string>): void {
    for (const model of this.#models.keys()) if (!models.has(model)) this.#models.delete(model);
  }

  blocks(): ReadonlySet<string> {
    return new Set([...this.#models.values()].flatMap((heights) => [...heights.values()].flatMap((set) => [...set])));
  }
}
