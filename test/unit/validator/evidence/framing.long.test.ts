import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { type Accusation, bodyDigest, encodeAccusation, type FalseClaim } from '../../../../src/network/audit/index.ts';
import { audited } from '../../../../src/validator/audit/audited-task.ts';
import { checkFalseClaim } from '../../../../src/validator/audit/examine.ts';
import { fakeIo } from '../../cli/fake-io.ts';
import { folder } from '../fixtures.ts';
import { ANNA, accuse, DATA_FILE, falsified, forgedAnswer, judgeOf, MODEL, never, trainOnce } from './fixtures.ts';

const { learner, update } = await trainOnce(ANNA.identity.peerId);
afterAll(() => learner.close());

const honest = accuse(ANNA, update);
const cheated = accuse(ANNA, falsified(update));
const withState = (state: Uint8Array): FalseClaim => ({ ...honest, opening: { ...honest.opening, state } });
const withSpec = (accusation: FalseClaim, changed: object): FalseClaim => ({
  ...accusation,
  model: { ...accusation.model, spec: { ...MODEL.spec, ...changed } },
});
const otherSpec = withSpec(honest, { learning: { ...MODEL.spec.learning, batchSize: 3 } });
const otherState = withState(update.state.map((byte, at) => (at === 100 ? byte ^ 1 : byte)));
const withTerms = (changed: object) => accuse(ANNA, { ...falsified(update), terms: { ...update.terms, ...changed } });

describe('a validator that repeats the update', () => {
  it.each<[string, string, FalseClaim]>([
    ['a false claim', 'proven', cheated],
    ['a true claim', 'refuted', honest],
    ['a true claim with another spec', 'refuted', otherSpec],
    ['a true claim with an altered state', 'undecided', otherState],
    ['a true claim with a shorter state', 'undecided', withState(update.state.subarray(4))],
    ['a claim that was made with another spec', 'undecided', withTerms({ spec: 'e'.repeat(64) })],
    ['a claim that was made with other data', 'undecided', withTerms({ data: 'e'.repeat(64) })],
    ['a claim that was made with another arithmetic', 'undecided', withTerms({ arithmetic: 2 })],
  ])('finds %s %s', async (_what, finding, accusation) => {
    const { accusations, store } = await judgeOf();
    const task = audited({ model: MODEL, learner, progress: { age: 0 } });
    accusations.checkWith('FalseClaim', (one) => checkFalseClaim(task, one));
    expect(await accusations.judge(encodeAccusation(accusation), never)).toMatchObject({ finding });
    expect(store.list()).toHaveLength(finding === 'proven' ? 1 : 0);
  });
});

describe('murmur evidence verify', () => {
  async function verify(accusation: Accusation, flags: readonly string[] = [], env: Record<string, string> = {}) {
    const dir = await folder();
    await writeFile(join(dir, 'proof'), encodeAccusation(accusation));
    await writeFile(join(dir, 'other.csv'), gunzipSync(await readFile(DATA_FILE)).subarray(1000));
    const io = fakeIo({ folder: dir, env });
    const code = await run(['evidence', 'verify', 'proof', ...flags], io);
    return { code, out: io.written.out(), err: io.written.err() };
  }

  it('ends with 1 for a true claim, and for one that was altered', async () => {
    const { code, out } = await verify(honest, ['-o', 'json']);
    expect([code, JSON.parse(out)]).toMatchObject([1, { valid: false, finding: 'refuted', publicKey: ANNA.stakeKey }]);
    const altered = await verify({ ...honest, opening: { ...honest.opening, claim: cheated.opening.claim } });
    expect(altered).toMatchObject({ code: 1, out: '', err: expect.stringContaining('has not signed') });
  });

  it.each<[string, Accusation, string[], string]>([
    ['other data', honest, ['--data', 'other.csv'], 'SHA-256'],
    ['another arithmetic', withTerms({ arithmetic: 2 }), [], 'version 2 of the arithmetic'],
    ['a spec that is none', withSpec(honest, { data: 7 }), [], 'cannot read the spec'],
    ['a receipt without its version', forgedAnswer(ANNA), ['--pulled', 'missing'], 'cannot be read'],
  ])('ends with 2 for %s', async (_what, accusation, flags, why) => {
    expect(await verify(accusation, flags)).toMatchObject({ code: 2, out: '', err: expect.stringContaining(why) });
  });

  it('ends with 2 for a true claim with another spec', async () => {
    expect(await verify(otherSpec)).toMatchObject({ code: 2, err: expect.stringContaining('another spec') });
  });

  it('repeats an update on the rows of the split that the evidence names', async () => {
    const split = { seed: 1, limit: 2 ** 48, resets: 0, columns: learner.split!.record.columns };
    const other = await trainOnce(ANNA.identity.peerId, split);
    await other.learner.close();
    expect(other.update.terms.rows).not.toBe(update.terms.rows);
    const accusation = accuse(ANNA, falsified(other.update));
    expect(await verify({ ...accusation, model: { ...accusation.model, split } })).toMatchObject({ code: 0 });
  });

  it('reads no file that only the evidence names', async () => {
    const source = { claim: { claimName: 'data', path: 'other.csv' } };
    const { code, err } = await verify(withSpec(cheated, { data: { ...MODEL.spec.data, source } }));
    expect([code, err]).toEqual([2, expect.stringContaining('Name the data file with --data.')]);
  });

  it('fetches a URL in the evidence only with --download, and a private one only if it is allowed', async () => {
    const data = 'not the data that were signed';
    let requests = 0;
    const server = createServer((_request, response) => {
      requests += 1;
      response.end(data);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const source = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/digits.csv.gz` };
    const accusation = withSpec(cheated, { data: { ...MODEL.spec.data, source, sha256: bodyDigest(data) } });
    expect(await verify(accusation)).toMatchObject({ code: 2, err: expect.stringContaining(source.url) });
    expect((await verify(accusation, ['--download'])).err).toContain('MURMURATION_ALLOWED_ADDRESSES');
    expect(requests).toBe(0);
    const env = { MURMURATION_ALLOWED_ADDRESSES: '127.0.0.1' };
    expect(await verify(accusation, ['--download'], env)).toMatchObject({
      code: 2,
      err: expect.stringContaining('SHA-256'),
    });
    expect(requests).toBe(1);
  });
});
