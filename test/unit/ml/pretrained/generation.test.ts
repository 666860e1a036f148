import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { Sampler } from '../../../../src/ml/pretrained/decoder/sampler.ts';
import { TextStream } from '../../../../src/ml/pretrained/decoder/text-stream.ts';
import type { Sampling } from '../../../../src/ml/pretrained/index.ts';
import { complete } from './compare-decoder.ts';
import { startGeneration } from './generate.ts';

const greedy = { temperature: 0, seed: 0 };
const bytesOf = (text: string) => [...Buffer.from(text)];
/** Each byte is a token, and 0 ends a text. */
const model = {
  contextLength: 200,
  vocabulary: 256,
  endTokens: [0],
  tokenizer: {
    decode: (ids: readonly number[]) => Buffer.from(ids).toString(),
    bytesOf: (id: number) => Uint8Array.of(id),
  },
};

function saying(text: string, sampling: Partial<Sampling> = {}, prompt = [65]) {
  const reads: number[] = [];
  const generation = startGeneration(model, prompt, { ...greedy, ...sampling }, (tokens) => {
    reads.push(tokens.length);
    return new Float32Array(256).with(bytesOf(text)[generation.tokens.length] ?? 0, 1);
  });
  return { ...complete(generation), reads };
}

describe('a generation', () => {
  it('reads the prompt in pieces, and then each token once', () => {
    const { reads, pieces } = saying('ab', {}, Array(150).fill(65));
    expect(reads).toEqual([64, 64, 22, 1, 1]);
    expect(pieces).toEqual(['', '', 'a', 'b', '']);
  });

  it('ends at an end token, at maxTokens, or when the context is full', () => {
    expect(saying('ab')).toMatchObject({ text: 'ab', finishReason: 'stop' });
    expect(saying('abc', { maxTokens: 2 })).toMatchObject({ text: 'ab', finishReason: 'length' });
    expect(saying('abc', { maxTokens: 0 })).toMatchObject({ text: '', finishReason: 'length' });
    expect(saying('abc', {}, Array(199).fill(65))).toMatchObject({ text: 'a', finishReason: 'length' });
  });

  it('never splits a character', () => {
    expect(saying('é🐦').pieces).toEqual(['', 'é', '', '', '', '🐦', '']);
  });

  it('ends before a stop text that spans tokens, and releases what only began like one', () => {
    const { pieces, finishReason } = saying('a<b<<end>c', { stop: ['', '<end>'] });
    expect(pieces.filter((piece) => piece !== '')).toEqual(['a', '<b', '<']);
    expect(finishReason).toBe('stop');
    expect(saying('a<en', { stop: ['<end>'] }).text).toBe('a<en');
  });

  it.each([
    [[], undefined, /empty/],
    [[256], undefined, /token 256.*0 to 255/],
    [Array(200).fill(1), undefined, /200 tokens.*at most 199/],
    [Array(150).fill(1), 51, /150 tokens.*200.*max_tokens to at most 50/],
  ])('refuses a prompt that cannot be continued (%#)', (prompt, maxTokens, message) => {
    expect(() => saying('', { maxTokens }, prompt)).toThrow(BadInputError);
    expect(() => saying('', { maxTokens }, prompt)).toThrow(message);
  });
});

describe('a stream of text', () => {
  it('keeps the spaces that a tokenizer drops at the start of a text', () => {
    const words = [' one', ' two', ''];
    const decode = (ids: readonly number[]) =>
      ids
        .map((id) => words[id])
        .join('')
        .replace(/^ /, '');
    const stream = new TextStream({ decode }, [0]);
    expect([1, 2, 0].map((token) => stream.push(token))).toEqual([' two', '', ' one']);
  });

  it('decodes a bounded number of tokens, even if each one ends within a character', () => {
    const bytes = [[65], [0xc3], [0xa9, 0xc3], [0xa9]];
    let longest = 0;
    const decode = (ids: readonly number[]) => {
      longest = Math.max(longest, ids.length);
      return Buffer.from(ids.flatMap((id) => bytes[id]!)).toString();
    };
    const stream = new TextStream({ decode }, Array(500).fill(0));
    expect([1, ...Array(499).fill(2), 3].map((token) => stream.push(token)).join('')).toBe('é'.repeat(500));
    expect(longest).toBeLessThanOrEqual(128);
  });
});

describe('sampling', () => {
  const logits = () => Float32Array.of(0.1, 0.4, 0.2, 0.3).map(Math.log);

  it.each([
    [{}, [0.1, 0.4, 0.2, 0.3]],
    [{ temperature: 0.5 }, [1 / 30, 16 / 30, 4 / 30, 9 / 30]],
    [{ temperature: 1e-30 }, [0, 1, 0, 0]],
    [{ topK: 2 }, [0, 4 / 7, 0, 3 / 7]],
    [{ topK: 99 }, [0.1, 0.4, 0.2, 0.3]],
    [{ topP: 0.75 }, [0, 4 / 9, 2 / 9, 3 / 9]],
    [{ topP: 0 }, [0, 1, 0, 0]],
    [{ topK: 3, topP: 0.75 }, [0, 4 / 7, 0, 3 / 7]],
  ])('draws with %j in the right shares', (settings, shares) => {
    let draws = 0;
    const sampler = new Sampler({ temperature: 1, seed: 0, ...settings }, () => (draws++ + 0.5) / 500);
    const tokens = Array.from({ length: 500 }, () => sampler.choose(logits()));
    for (const [token, share] of shares.entries())
      expect(tokens.filter((one) => one === token).length / 500).toBeCloseTo(share, 2);
  });

  it('penalizes a token once for its presence, and each time for its frequency', () => {
    const tokens = (penalty: object) => {
      const sampler = new Sampler({ ...greedy, ...penalty }, seeded(0));
      return Array.from({ length: 5 }, () => sampler.choose(logits()));
    };
    expect(tokens({ presencePenalty: 0.5 })).toEqual([1, 3, 1, 1, 1]);
    expect(tokens({ frequencyPenalty: 0.5 })).toEqual([1, 3, 1, 2, 3]);
  });

  it('repeats a completion for the same seed only', () => {
    const tokens = (seed: number) => saying('', { temperature: 1, seed, maxTokens: 8 }).tokens;
    expect(tokens(1)).toEqual(tokens(1));
    expect(tokens(1)).not.toEqual(tokens(2));
  });
});

it.each([{ topK: 1 }, { topK: 3 }, { topK: 7 }, { topK: 900 }, { topP: 0.9 }, { topK: 40, topP: 0.8 }])(
  'draws the same tokens with %o if it skips unlikely ones',
  (settings) => {
    const [fast, exact] = [false, true].map((isExact) => {
      const sampler = new Sampler({ temperature: 2, seed: 0, ...settings }, seeded(1), isExact);
      const random = seeded(2);
      return Array.from({ length: 50 }, () => sampler.choose(new Float32Array(300).map(() => 12 * random() ** 3)));
    });
    expect(fast).toEqual(exact);
  },
);
