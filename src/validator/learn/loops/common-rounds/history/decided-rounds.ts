/** What the manifest of a version says about the rounds. Its certificate covers all of that. Pure. */
import { type CommonRoundsStatus, TrainingSpec } from '../../../../../api/index.ts';
import type { Manifest } from '../../../../../network/chunks/index.ts';
import { claimOf } from '../certified.ts';
import { figureOf, hasEnded, type Participation, trainedRounds } from '../rules/state.ts';
import { rulesOf } from '../settings.ts';
import { summedOf } from '../status.ts';

export interface DecidedRounds {
  readonly rounds: number;
  /** Whether the run had ended by the rules of the spec. New rows or another spec can make it go on. */
  readonly hasEnded: boolean;
  /** The round that gave the best weights, who counted in it, and their common validation loss or metric of `code.best`. */
  readonly best?: { readonly round: number; readonly members: readonly string[]; readonly figure?: number };
  readonly members: readonly Participation[];
  /** The rounds that were over when a member last said that it had new rows. Absent if none has since the start. */
  readonly newRowsAfter?: number;
  /** With `learning.secureSum`. */
  readonly summed?: NonNullable<CommonRoundsStatus['summed']>;
}

/** Undefined without common rounds, and for a spec that this release cannot read. */
export function decidedRoundsOf(manifest: Manifest, spec: unknown): DecidedRounds | undefined {
  const [state, parsed] = [claimOf(manifest)?.state, TrainingSpec.safeParse(spec).data];
  if (state === undefined || parsed === undefined) return undefined;
  const ofSpec = rulesOf(parsed, { network: manifest.network, own: [], seats: [] });
  const rules = { ...ofSpec, steps: state.steps || ofSpec.steps };
  const { best, members } = state;
  const figure = best && figureOf(best, rules.best);
  return {
    rounds: trainedRounds(state, rules),
    hasEnded: hasEnded(state, rules),
    ...(best && {
      best: {
        round: trainedRounds({ ...state, result: best }, rules),
        members: best.members,
        ...(figure !== undefined && { figure }),
      },
    }),
    members,
    ...(state.rowsAge > state.firstAge && {
      newRowsAfter: trainedRounds({ ...state, result: { ...state.result, age: state.rowsAge } }, rules),
    }),
    ...(rules.masks && { summed: summedOf(state) }),
  };
}
