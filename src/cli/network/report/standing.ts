/** The sentences that the page and the terminal share. Pure. */
import { hasCommonRounds, MAX_HARMFUL_ROUNDS } from '../../../api/index.ts';
import { plural } from '../../../client/numbers.ts';
import type { StudiedModel, Study } from './study.ts';

/** It follows the name of a version. */
export const earlierSettingsText = (agreement: number): string =>
  `was trained with the settings of agreement ${agreement}. No version has those of the last agreement yet.`;

/** Undefined unless the counts of rounds may lack an owner. */
export const uncountedText = ({ uncounted }: Pick<StudiedModel, 'uncounted'>): string | undefined =>
  uncounted.length === 0
    ? undefined
    : `The signed counts lack these earlier owners, whose rows may have shaped the weights too: ${uncounted.join(', ')}.`;

/** How far a Model is. */
export function standingText({ spec, result, isNamedBest, rounds, measured, trainedUnder }: StudiedModel): string {
  if (result === undefined) return 'This report has no certified version of it, so it shows no finished run.';
  if (spec === undefined) return `Version ${result.number} is certified. Only a later release can read its settings.`;
  if (trainedUnder !== undefined) return `Version ${result.number} ${earlierSettingsText(trainedUnder)}`;
  if (!hasCommonRounds(spec) || rounds === undefined) {
    const chosen = isNamedBest
      ? 'is the best one that was certified'
      : 'is the certified one that this site has chosen';
    return `It has no common rounds, so the owners have agreed on no end of training. Version ${result.number} ${chosen}.`;
  }
  const after = plural(rounds.rounds, 'round');
  if (rounds.summed?.stoppedForHarm)
    return `The run was stopped after ${after}, since ${MAX_HARMFUL_ROUNDS} results in a row did harm at a majority of the sites. Version ${result.number} is the best one from before.`;
  if (measured?.isFinished) return `The run has finished after ${after}. Its result is version ${result.number}.`;
  return rounds.hasEnded
    ? `The run had ended after ${after} with version ${result.number}, but this site does not call that final. New rows or settings can make a run go on.`
    : `The run has not finished. After ${after}, the best version so far is ${result.number}.`;
}

/** What no check of a report can show. */
export const notProvenIn = ({ models }: Pick<Study, 'models'>): readonly string[] => [
  'That the keys belong to the institutions that the names suggest. Ask each owner for its authority key, and compare.',
  'That no later agreement or version exists, and that no version was left out.',
  `The results${models.some(({ isSummed }) => isSummed) ? ' (except those of a secure sum)' : ''}, curves, ranges of rounds and bytes, any epsilon that is spent, the date, and who wrote the report. Nobody has signed these, so whoever has the file can write others. Ask the site for the digest of its report, and compare.`,
  'That the owners have trained honestly, or have told the truth about their rows and losses.',
  ...(models.some(({ isSummed }) => isSummed)
    ? [
        'That the figures which each owner has put into a secure sum are true. Only the sum is signed, and it hides who has added what.',
      ]
    : []),
];
