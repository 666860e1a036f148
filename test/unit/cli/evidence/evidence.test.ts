import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { encodeEvidence, evidenceId, evidenceOf, showEvidence } from '../../../../src/network/trust/index.ts';
import { folder, key, versionCid, vote } from '../../network/trust/fixtures.ts';
import { fakeIo } from '../fake-io.ts';
import { FakeCluster } from '../pull/fake-cluster.ts';

const evidence = evidenceOf(vote(key(1)), vote(key(1), { version: versionCid(2) }))!;
const id = evidenceId(evidence);

async function verify(content: string | Uint8Array, ...flags: readonly string[]) {
  const dir = await folder();
  await writeFile(join(dir, 'proof'), content);
  const io = fakeIo({ folder: dir });
  const code = await run(['evidence', 'verify', 'proof', ...flags], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

describe('murmur evidence verify', () => {
  const text = JSON.stringify(showEvidence(evidence));

  it.each([
    ['JSON', text],
    ['a file of a volume', encodeEvidence(evidence)],
  ])('says what is proven by %s, without a cluster', async (_what, content) => {
    const { code, out } = await verify(content);
    expect(code).toBe(0);
    expect(out).toContain('The evidence is valid');
    expect(out).toContain(key(1).publicKey);
  });

  it('has an answer for scripts', async () => {
    const { out } = await verify(text, '-o', 'json');
    expect(JSON.parse(out)).toMatchObject({ kind: 'EvidenceVerdict', valid: true, id, height: 100, model: 'm' });
  });

  it.each([
    ['changed votes', text.replace('"age":100', '"age":101')],
    ['another document', '{"kind": "Pod"}'],
    ['no JSON', 'evidence'],
    ['nothing', ''],
  ])('fails with %s', async (_what, content) => {
    const { code, out, err } = await verify(content);
    expect([code, out]).toEqual([1, '']);
    expect(err).toMatch(/^murmur: proof proves nothing: .*\nFix: /);
  });

  it('refuses one honest vote in two spellings', async () => {
    const { code, err } = await verify(await readFile(new URL('one-vote-twice.json', import.meta.url)));
    expect(code).toBe(1);
    expect(err).toContain('both are for the same version');
  });

  it('refuses a file that is missing, or much too large', async () => {
    const io = fakeIo({ folder: await folder() });
    expect(await run(['evidence', 'verify', 'missing'], io)).toBe(2);
    expect((await verify('x'.repeat(100_000))).code).toBe(2);
  });

  it('prints no control characters that a vote contains', async () => {
    const odd = { model: 'm\u001b[2J' };
    const made = evidenceOf(vote(key(1), odd), vote(key(1), { ...odd, version: versionCid(2) }))!;
    expect((await verify(JSON.stringify(showEvidence(made)))).out).not.toContain('\u001b');
  });
});

describe('murmur evidence list and get', () => {
  /** Two validators, of which one says what is given, and the other does not know the question. */
  async function cluster(said: readonly unknown[]) {
    const server = createServer((request, response) => {
      const knows = request.url === '/v1/evidence';
      response
        .writeHead(knows ? 200 : 404)
        .end(JSON.stringify(knows ? { evidence: said } : { error: 'Nothing here.' }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const made = await FakeCluster.start({
      pods: () =>
        new Map([
          ['flock-0', { url, blocksUrl: url }],
          ['flock-1', { url: `${url}/old`, blocksUrl: url }],
        ]),
      models: () => [],
      charter: '',
      authority: '',
    });
    onTestFinished(async () => {
      await made[Symbol.asyncDispose]();
      server.close();
    });
    return made;
  }

  it('show what one validator can prove, and nothing that it cannot', async () => {
    const forged = {
      ...showEvidence(evidence),
      votes: [showEvidence(evidence).votes[0], showEvidence(evidence).votes[0]],
    };
    const there = await cluster([showEvidence(evidence), forged, 'text']);
    const list = await there.murmur('evidence', 'list', '-o', 'json');
    expect(JSON.parse(list.out).evidence).toMatchObject([{ id, reason: 'DoubleVote', publicKey: key(1).publicKey }]);
    expect(list.err).toContain('flock-1');
    expect((await there.murmur('evidence', 'list')).out).toContain(id);
    const got = await there.murmur('evidence', 'get', id, '--out', 'proof.json');
    expect([got.code, got.out]).toEqual([0, '']);
    expect((await there.murmur('evidence', 'verify', 'proof.json')).code).toBe(0);
    const again = await there.murmur('evidence', 'get', id, '--out', 'proof.json');
    expect(again.err).toContain('could not be written');
    expect((await there.murmur('evidence', 'get', 'flock-7')).err).toContain(`Choose one of: ${id}`);
  });

  it('say so where there is none', async () => {
    const there = await cluster([]);
    expect((await there.murmur('evidence', 'list')).out).toBe(
      'No validator in namespace test has evidence against another. 1 were asked.\n',
    );
  });
});
