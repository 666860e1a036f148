import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildVersion } from '../../../../src/network/chunks/index.ts';
import {
  agreementDigest,
  encodeAgreements,
  quorumOf,
  seatsOf,
  verifyJointCertificate,
  votingSetOfAgreement,
} from '../../../../src/network/joint/index.ts';
import { encodeSignedCharter, signCharter } from '../../../../src/network/membership/index.ts';
import { certificateOf, showCertificate, voteDigest } from '../../../../src/network/trust/index.ts';
import { DIGESTS } from '../../client/pull/stored-model.ts';
import { a, b, c, d, first, MODEL, signed } from '../../network/joint/owners.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { FakeCluster } from '../pull/fake-cluster.ts';

const agreement = first(a, b);
const id = agreementDigest(agreement);
const set = votingSetOfAgreement(agreement);
const description = {
  task: 'classification',
  architecture: { preset: 'logistic' },
  classes: 2,
  columns: 2,
  scaling: { factor: 1 },
};
const tensors = [
  { name: '0_dense/kernel', shape: [2, 2], data: new Float32Array(4) },
  { name: '0_dense/bias', shape: [2], data: new Float32Array(2) },
];
const provenance = { description, updates: 500, sha256: DIGESTS };
const built = buildVersion({ model: MODEL.uid, network: id, age: 500, tensors, chunkBytes: 4096, provenance });
const votes = [...a.stakeKeys, ...b.stakeKeys.slice(1)].map((key) => {
  const about = { network: id, model: MODEL.uid, age: 500, version: String(built.cid), set: set.digest };
  const vote = { v: 2, ...about, voter: key.publicKey } as const;
  return { vote, signature: key.sign(voteDigest(vote)) };
});
const certificate = showCertificate(certificateOf(votes, set)!, set);

const validator = createServer(({ url }, response) => {
  const block = [{ cid: built.cid, bytes: built.manifestBlock }, ...built.chunks].find(({ cid }) =>
    url?.startsWith(`/ipfs/${cid}`),
  );
  response.end(block?.bytes ?? JSON.stringify({ certificate, votingSet: { voters: set.voters }, holders: [] }));
});
let cluster: FakeCluster;
const write = (name: string, content: string | Uint8Array) => writeFile(join(cluster.folder, name), content);

beforeAll(async () => {
  await new Promise<void>((resolve) => validator.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(validator.address() as AddressInfo).port}`;
  const local = withLocalFields(MODEL.spec, { serving: { version: 'latest' } });
  const spec = { ...local, versions: { ...local.versions, quorum: quorumOf(agreement) } };
  cluster = await FakeCluster.start({
    pods: () => new Map([['flock-0', { url, blocksUrl: url }]]),
    models: () => [{ name: MODEL.name, uid: 'local', spec, status: { agreedUid: MODEL.uid } }],
    get charter() {
      return join(cluster.folder, 'charter.bin');
    },
    authority: a.card.authority,
  });
  const charter = {
    ...{
      network: 'test/default',
      seq: 1,
      issuedAt: 0,
      placements: [],
      joint: { id, owner: 'a', number: 1, blocked: [] },
    },
    members: seatsOf(agreement).map((seat) => ({ ...seat, role: 'validator' as const, notAfter: 0 })),
    models: [{ ...MODEL, spec, generation: 1, probeSeed: 0, voting: [{ from: 0, set: set.digest }] }],
  };
  await write('charter.bin', encodeSignedCharter(await signCharter(charter, a.authorityKey)));
  await write('ward.json', encodeAgreements([await signed(agreement, a, b)]));
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  validator.closeAllConnections();
  await new Promise((resolve) => validator.close(resolve));
});

describe('a version of a joint network', () => {
  it('is pulled, and then verified with the agreement alone', async () => {
    const pulled = await cluster.murmur('pull', 'sepsis');
    expect(pulled.code, pulled.err).toBe(0);
    const { out, err } = await cluster.murmur('network', 'verify', 'ward.json', 'sepsis', '-o', 'json');
    expect(JSON.parse(out || '{}').signedBy, err).toEqual(['a.0', 'a.1', 'a.2', 'b.1', 'b.2']);
  });

  it.each([
    ['too few seats', { signatures: certificate.signatures.slice(1) }],
    ['a signature is wrong', { age: 1000 }],
    ['another network', { network: 'test/default' }],
    ['in none of the agreements', { model: 'uid-2' }],
    ['not the seats', { set: votingSetOfAgreement(first(a, c)).digest }],
  ])('is not valid with "%s"', async (words, change) => {
    await write('changed.json', JSON.stringify({ certificate: { ...certificate, ...change } }));
    const end = await cluster.murmur('network', 'verify', 'ward.json', 'changed.json');
    expect(end).toMatchObject({ code: 1, err: expect.stringContaining(words) });
  });

  it('needs the majority by the factors of the agreement', async () => {
    // Without the last owner, the others have a quorum of the weight.
    const owners = [a, b, c, d].map(({ card }, at) => ({ ...card, weight: 1, ...(at < 3 && { factor: 25 }) }));
    const rated = { ...agreement, owners };
    const seats = votingSetOfAgreement(rated);
    const about = { network: agreementDigest(rated), model: MODEL.uid, age: 500, version: String(built.cid) };
    const ofThree = [a, b, c].flatMap(({ stakeKeys }) =>
      stakeKeys.map(({ publicKey: voter }) => ({
        vote: { v: 2, ...about, set: seats.digest, voter } as const,
        signature: new Uint8Array(64),
      })),
    );
    const check = await verifyJointCertificate([await signed(rated, a, b, c, d)], certificateOf(ofThree, seats)!);
    expect(check).toEqual({ ok: false, why: 'below-majority' });
  });

  it('is not valid under an agreement that lacks a signature', async () => {
    await write('half.json', encodeAgreements([await signed(agreement, a)]));
    await write('pulled.json', JSON.stringify({ certificate }));
    expect((await cluster.murmur('network', 'verify', 'half.json', 'pulled.json')).err).toContain(
      'no agreement with all',
    );
  });
});
