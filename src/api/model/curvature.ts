import { has, type Rule } from '../rules.ts';

const IS_OTHER_CLIP = `!${has('learning.clip')} || self.learning.clip != 'curvature'`;

const needs = (cel: string, says: string): Rule => ({
  cel: `${IS_OTHER_CLIP} || ${cel}`,
  says: `learning.clip cannot be curvature ${says}`,
  at: '.learning.clip',
});

/** Refuses `learning.clip: curvature` where it would not have its effect. LoRA refuses every value but the default. */
export const curvatureRules: readonly Rule[] = [
  needs('!has(self.code)', 'with code, whose rounds have their own checks: remove it.'),
  needs(
    `has(self.code) || (${has('data.partition')} && self.data.partition != 'iid')`,
    'unless data.partition is byLabel or own, since models are clipped otherwise: remove it.',
  ),
  needs(
    `((!has(self.learning.strategy) || self.learning.strategy == 'gossip') && !${has('learning.compression.partitions')})`,
    'with compression.partitions or a strategy other than gossip, since it compares whole models of equal peers: remove it.',
  ),
];
