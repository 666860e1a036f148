/** How a received model is merged into the local one: `spec.learning.merge`. */
export interface MergeRule {
  readonly kind: 'ageWeighted' | 'mean' | 'limited' | 'pooled';
  /** Updates; for `limited`. */
  readonly limit?: number | undefined;
}

/**
 * Share of the received model in the merged one, 0..1, from the ages of both models.
 * - `ageWeighted`: t_r / (t_k + t_r) (Hegedus, Danner, Jelasity 2021), so a new validator adopts the fleet's model;
 * - `mean`: a half, whatever the ages;
 * - `limited`: as `ageWeighted`, but if the ages differ by more than the limit, the model with the higher age is taken alone;
 * - `pooled`: as `ageWeighted`; GossipStrategy adds the ages of the models that it has merged since the last update to the own one.
 * Two untrained models have a half each.
 */
export function mergeShare(rule: MergeRule, ownAge: number, receivedAge: number): number {
  if (rule.kind === 'mean') return 0.5;
  if (rule.kind === 'limited' && Math.abs(ownAge - receivedAge) > (rule.limit ?? 0)) {
    return receivedAge > ownAge ? 1 : 0;
  }
  return ownAge + receivedAge === 0 ? 0.5 : receivedAge / (ownAge + receivedAge);
}
