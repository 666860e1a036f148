import { ModelSpec } from '../../../../src/api/index.ts';
// The review loads it late, which would count as the time of a test.
import '../../../../src/validator/index.ts';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkedCosts } from '../../../../src/cli/network/approval.ts';
import { sizeOfBase } from '../../../../src/cli/network/model-cost.ts';
import { reviewLines } from '../../../../src/cli/network/review.ts';
import { claimSource } from '../../../../src/ml/pretrained/index.ts';
import { type Agreement, agreedSpecOf } from '../../../../src/network/joint/index.ts';
import { a, b, c, first, MODEL, next, SPEC } from '../../network/joint/owners.ts';

const source = claimSource(join(import.meta.dirname, '../../ml/pretrained/models'), { claimName: 'x', path: 'llama' });
const PUBLIC_ROWS = { source: { url: 'https://data.test/rows' }, sha256: 'a'.repeat(64) };
const model = (uid: string, name: string, spec: object) => ({ uid, name, spec: agreedSpecOf(spec).spec });
const privately = (uid: string, epsilon: string) =>
  model(uid, 'ward', { data: { ...SPEC.data, ...PUBLIC_ROWS }, learning: { privacy: { epsilon, steps: 100 } } });

async function review(agreement: Agreement, ...earlier: Agreement[]): Promise<string> {
  const costs = await checkedCosts(agreement, (spec) => sizeOfBase(source, spec, new AbortController().signal));
  return reviewLines({ agreement, earlier, authority: a.card.authority, costs }).join('\n');
}

describe('the review before signing', () => {
  it('counts the memory for training adapters, and the validator itself only once', async () => {
    const pretrained = { hub: 'a/b', revision: 'a'.repeat(40), lora: { rank: 4 } };
    const spec = {
      task: 'generation',
      architecture: { pretrained },
      data: PUBLIC_ROWS,
    };
    const text = await review({ ...first(a, b), models: [model('x', 'x', spec), model('y', 'y', spec)] });
    expect(text).toMatch(/about 44\d MiB of memory in each validator, of which 19\d MiB for training/);
    expect(text).toMatch(/together\n {2}cost +about 63\d MiB/);
  });

  it('counts less for a quantized model', async () => {
    const memoryWith = async (quantize?: string): Promise<number> => {
      const spec = ModelSpec.parse({ task: 'generation', architecture: { pretrained: { hub: 'a/b', quantize } } });
      return (await sizeOfBase(source, spec, new AbortController().signal)).memory;
    };
    expect(await memoryWith('int8')).toBeLessThan(await memoryWith());
  });

  it('adds the epsilon of a restart, and of a model that was removed in between', async () => {
    const one = { ...first(a, b), models: [privately('one', '3')] };
    const two = next(one, { models: [privately('two', '0.1')] });
    expect(await review(two, one)).toContain('model ward spends epsilon 0.1 on top of what it has spent');
    const none = next(two, { models: [] });
    expect(await review(next(none, { models: [privately('three', '0.2')] }), one, two, none)).toContain(
      'up to epsilon 3.3, delta 0.00003 on the same rows, with 2 earlier runs',
    );
  });

  it('counts a model once, omits runs before we joined, and names models without privacy', async () => {
    const before = { ...first(b, c), models: [privately('one', '3')] };
    const joined = { ...first(a, b, c), models: [privately('two', '2'), MODEL] };
    expect(await review(next(joined), before, joined)).toMatch(
      /up to epsilon 2, delta 0.00001 on the same rows; no bound .* sepsis/,
    );
  });
});
