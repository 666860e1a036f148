/** The tensors that a Model has so far. Code that could exchange more or fewer keeps these, so that its weights still fit. Pure. */
import type { ModelCode } from '../../api/index.ts';

export interface KnownTensors {
  readonly names: readonly string[];
  /** Whether the Model can never have others. */
  readonly fixed: boolean;
}

interface Named {
  readonly tensors: readonly { readonly name: string }[];
}

export interface TensorSources {
  readonly agreed: ModelCode['tensors'];
  /** The version of `architecture.from`. */
  readonly restored: Named | undefined;
  /** The checkpoint and the newest version. */
  readonly trained: readonly ((Named & { readonly age: number }) | undefined)[];
}

export function knownTensorsOf({ agreed, restored, trained }: TensorSources): KnownTensors {
  const namesOf = (named: Named | undefined): string[] => named?.tensors.map(({ name }) => name) ?? [];
  if (agreed !== undefined) return { names: Object.keys(agreed.shapes), fixed: true };
  if (restored !== undefined) return { names: namesOf(restored), fixed: true };
  const [latest] = trained.filter((one) => one !== undefined).sort((a, b) => b.age - a.age);
  return { names: namesOf(latest), fixed: false };
}
