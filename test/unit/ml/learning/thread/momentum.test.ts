import { describe, expect, it } from 'vitest';
import { engine, messageOf } from '../fleet.ts';

describe('the momentum of an engine', () => {
  it('follows the model of a neighbour, but not the same model from a user', async () => {
    const [merging, blending] = [await engine(), await engine()];
    const sender = await engine({ partition: { index: 1, of: 4 } });
    for (const one of [merging, blending, sender, merging, blending, sender, sender]) one.update();
    expect(merging.merge(messageOf(sender)).gain).toBeGreaterThan(0);
    expect(blending.blend(sender.frame(), { maxShare: 1 }).accepted).toBe(true);
    // Both have the same weights and mini-batches now, and the sender is further along the way.
    expect(merging.update().loss).toBeLessThan(blending.update().loss);
    for (const one of [merging, blending, sender]) one.dispose();
  });
});
