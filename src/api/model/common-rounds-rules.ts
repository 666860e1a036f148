/** What `learning.commonRounds` needs of the other fields. Its pairs with other features are in features.ts. */
import { has, isOn, type Rule, type Transition } from '../rules.ts';
import { withCommonRounds } from './common-rounds.ts';
import { IS_TRAINED } from './data.ts';
import { refuse } from './pretrained-rules.ts';

const FIELD = 'learning.commonRounds';
const BITS = 'learning.compression.bits';
const ASYNCHRONOUS = `${FIELD}.asynchronous`;
const IS_SUMMED = isOn('learning.secureSum');
const WITH_ROUNDS = { cel: has(FIELD), words: `with ${FIELD}` };

const needs = (cel: string, says: string): Rule => ({
  cel: `!${has(FIELD)} || ${cel}`,
  says: `${FIELD} ${says}`,
  at: `.${FIELD}`,
});

export const commonRoundsRules: readonly Rule[] = [
  needs(IS_TRAINED, 'needs data or code to train with: remove it.'),
  needs(
    "!has(self.learning.strategy) || self.learning.strategy == 'gossip'",
    'can only be used with strategy: gossip: remove it, or remove learning.strategy.',
  ),
  needs(
    "!has(self.learning.clip) || self.learning.clip != 'curvature'",
    'cannot be used with learning.clip: curvature, by which each validator judges alone: remove one of them.',
  ),
  {
    cel: `!${IS_SUMMED} || ${withCommonRounds()}`,
    says: `learning.secureSum needs ${FIELD}: set it to {}.`,
    at: '.learning.secureSum',
  },
  {
    cel: `!${has(BITS)} || self.${BITS} != 4 || (${withCommonRounds()} && !${IS_SUMMED})`,
    says: `${BITS} can be 4 only in common rounds without learning.secureSum: remove it.`,
    at: `.${BITS}`,
  },
  {
    cel: `!${isOn(ASYNCHRONOUS)} || !${IS_SUMMED}`,
    says: `${ASYNCHRONOUS} cannot be used with learning.secureSum, since a repeated change could be told from the sums: remove one of them.`,
    at: `.${ASYNCHRONOUS}`,
  },
  {
    cel: `!${isOn(ASYNCHRONOUS)} || !${has('learning.privacy')}`,
    says: `${ASYNCHRONOUS} cannot be used with learning.privacy, since being late would reveal the number of rows: remove one of them.`,
    at: `.${ASYNCHRONOUS}`,
  },
  ...refuse(['learning.tokens'], WITH_ROUNDS, ', where weights are sent once in each round: remove one of them.'),
  ...refuse(['learning.compression.partitions'], WITH_ROUNDS, ', which averages all weights: remove one of them.'),
  ...refuse(['learning.epochs'], WITH_ROUNDS, ', whose members end together: set learning.earlyStopping instead.'),
  ...refuse(['data.users'], WITH_ROUNDS, ', whose members are only validators: remove one of them.'),
];

/** Votes and best versions mean something else in common rounds, so the versions of one Model cannot be of both kinds. */
export const commonRoundsTransition: Transition = {
  cel: `${withCommonRounds()} == ${withCommonRounds('oldSelf')}`,
  says: `${FIELD} cannot be added or removed once the Model exists, and are the default with own data unless a field for gossip is set: keep learning.strategy and such fields as they were, or create a new Model.`,
  at: `.${FIELD}`,
};
