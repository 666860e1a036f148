import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { firstForged } from '../../../src/client/evidence/verify-receipt.ts';
import { silent, systemClock } from '../../../src/lib/base/index.ts';
import { PretrainedCache } from '../../../src/ml/inference/index.ts';
import { INHERITED_TOKENS_NOTE } from '../../../src/ml/learning/thread/inherited-tokens.ts';
import { bodyDigest, receiptInHeader, type SignedReceipt, signReceipt } from '../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../src/network/membership/index.ts';
import { forgeryCheck } from '../../../src/validator/receipts/check-forgery.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { jsonLines } from '../ml/learning/lora/engines.ts';
import { NEVER } from '../ml/serving/receipt-stand.ts';
import { observeTraining, REQUESTS, signerOf, TRAININGS, type Training } from './observe-tokens.ts';

const recordedBy = (release: string) =>
  JSON.parse(readFileSync(new URL(`recorded/${release}/tokens.json`, import.meta.url), 'utf8'));
const WITH_SAME_TOKENS = ['0.4.0', '0.5.0', '0.6.0'] as const;
const scratch = scratchFolder();

describe.each(Object.keys(TRAININGS) as Training[])('%s', (name) => {
  const old = recordedBy('0.3.0').trainings[name];

  it.each(WITH_SAME_TOKENS)('has the terms, update, validation loss and embeddings of %s', async (release) => {
    const recorded = recordedBy(release).trainings[name];
    const { compared } = await observeTraining(name, scratch);
    expect(compared).toEqual({ ...recorded, loss: expect.closeTo(recorded.loss, 5) });
  });

  it('has the terms, update, validation loss and embeddings of 0.3.0 while it has its split, and says so', async () => {
    const first = await observeTraining(name, scratch, { split: 'position' });
    const restarted = await observeTraining(name, scratch, { split: first.engine.split.record });
    for (const { compared, engine } of [first, restarted]) {
      expect(compared).toMatchObject({ ...old, loss: expect.closeTo(old.loss, 5) });
      expect(engine.input.notes).toContain(INHERITED_TOKENS_NOTE);
    }
  });

  it('has the tokens of a new Model once the rows have changed', async () => {
    const earlier = { split: 'position', data: jsonLines(TRAININGS[name].rows.slice(1)) } as const;
    const { record } = (await observeTraining(name, scratch, earlier)).engine.split;
    const { compared, engine } = await observeTraining(name, scratch, { split: record });
    expect(compared).toEqual((await observeTraining(name, scratch, { split: 'none' })).compared);
    expect(compared.audit).not.toMatchObject(old.audit);
    expect(compared.keys.filter((key) => old.keys.includes(key))).toEqual([]);
    expect(engine.input.notes).not.toContain(INHERITED_TOKENS_NOTE);
  });
});

it('a note says that plain prompts are not learned for chat', async () => {
  const { engine } = await observeTraining('a language model', scratch, { split: 'none' });
  expect(engine.input.notes).toContainEqual(expect.stringMatching(/for \/v1\/completions and not for chat.*: 10\.$/));
});

describe('a receipt', async () => {
  const cache = new PretrainedCache({ clock: systemClock, log: silent });
  const signers = { llama: signerOf('llama', cache, scratch), bert: signerOf('bert', cache, scratch) };
  afterAll(async () => {
    for (const { server } of Object.values(signers)) await server.close();
    await cache.close();
  });
  const forger = parseIdentity((await generateIdentity()).key);
  const forged = ({ receipt }: SignedReceipt) =>
    signReceipt({ ...receipt, validator: forger.peerId, output: bodyDigest('{}') }, forger);

  async function receiptsFor(name: keyof typeof REQUESTS, release: string) {
    const { family, ...call } = REQUESTS[name];
    const signer = signers[family];
    const [old, current] = [receiptInHeader(recordedBy(release).receipts[name])!, (await signer.ask(call)).receipt!];
    const all = [old, current, forged(old), forged(current)].map((receipt) => ({
      receipt,
      input: Buffer.from(call.body),
    }));
    return { signer, old: old.receipt, current: current.receipt, all };
  }

  const names = Object.keys(REQUESTS) as (keyof typeof REQUESTS)[];

  describe.each(WITH_SAME_TOKENS)('is that of %s', (release) => {
    it.each(names)('for %s', async (name) => {
      const { old, current } = await receiptsFor(name, release);
      expect(current).toEqual({ ...old, validator: current.validator });
    });
  });

  it.each(['a harmless chat', 'an ordinary text'] as const)('for %s is that of 0.3.0', async (name) => {
    const { old, current } = await receiptsFor(name, '0.3.0');
    expect(current).toEqual({ ...old, validator: current.validator });
  });

  it.each(['a forged turn', 'a rare character'] as const)(
    'for %s names an arithmetic that 0.3.0 does not judge',
    async (name) => {
      const { old, current } = await receiptsFor(name, '0.3.0');
      expect(current.output).not.toBe(old.output);
      expect([old.arithmetic, current.arithmetic]).toEqual([1, 2]);
    },
  );

  describe.each(['0.3.0', ...WITH_SAME_TOKENS] as const)('of %s or of this checkout', (release) => {
    it.each(names)('for %s convicts only forgers', async (name) => {
      const { signer, all } = await receiptsFor(name, release);
      const findings = [];
      for (const one of all)
        findings.push(await forgeryCheck(signer.server)({ v: 1, reason: 'ForgedAnswer', ...one }, NEVER));
      expect(findings).toEqual(['refuted', 'refuted', 'proven', 'proven']);
    });

    it('is repeated by the command line', async () => {
      const { signer, all } = await receiptsFor('a forged turn', release);
      expect(await firstForged(all, { base: signer.base }, NEVER)).toBe(all[2]);
    });
  });
});
