import { has, type Rule } from '../rules.ts';
import { type Architecture, isTabular } from './architecture.ts';
import { hasCommonRounds } from './common-rounds.ts';
import { dataOf, type ModelData } from './data.ts';
import type { Learning } from './learning.ts';

interface WeighedSpec {
  readonly code?: object | undefined;
  readonly architecture: Pick<Architecture, 'preset'>;
  readonly data?: Pick<ModelData, 'partition'> | undefined;
  readonly learning: Pick<Learning, 'weighByRows' | 'strategy' | 'privacy' | 'commonRounds'>;
}

const canWeigh = (spec: WeighedSpec): boolean =>
  dataOf(spec)?.partition === 'own' && spec.learning.strategy === 'gossip' && spec.learning.privacy === undefined;

/** Whether validators tell each other their numbers of rows, and merge by them. */
export const weighsByRows = (spec: WeighedSpec): boolean =>
  canWeigh(spec) && (spec.learning.weighByRows ?? (isTabular(spec) || hasCommonRounds(spec)));

export const rowWeightsRule: Rule = {
  cel:
    `!(${has('learning.weighByRows')} && self.learning.weighByRows) || has(self.code) || (${has('data.partition')} && self.data.partition == 'own' && ` +
    `(!has(self.learning.strategy) || self.learning.strategy == 'gossip') && !has(self.learning.privacy))`,
  says: 'learning.weighByRows needs data.partition: own and strategy: gossip, and cannot be used with learning.privacy, which hides the number of rows: remove it.',
  at: '.learning.weighByRows',
};
