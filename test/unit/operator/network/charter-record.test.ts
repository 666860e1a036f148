import { expect, it } from 'vitest';
import { type Charter, generateIdentity, signCharter } from '../../../../src/network/membership/index.ts';
import { votingSetOf } from '../../../../src/network/trust/index.ts';
import { buildRecord, readRecord } from '../../../../src/operator/network/charter-record.ts';
import { keys, model } from './voting-fleet.ts';

const authority = await generateIdentity();
const network = 'garden/default';
const set = votingSetOf(keys.map((stakeKey) => ({ stakeKey, weight: 5 })))!;
const charter: Charter = {
  network,
  seq: 3,
  issuedAt: 1,
  members: [],
  models: [{ ...model, voting: [{ from: 0, set: set.digest }] }],
  placements: [],
};
const record = buildRecord(
  'garden',
  'default',
  { signed: await signCharter(charter, authority.key), charter, sets: new Map([[set.digest, set]]) },
  undefined,
);
const expected = { authority: authority.peerId, network };

it('stores the voting sets of a charter beside it', async () => {
  const { seq, charter: read, sets } = await readRecord(record, expected);
  expect([seq, read?.models[0]?.voting]).toEqual([3, charter.models[0]?.voting]);
  expect([...sets]).toEqual([[set.digest, set]]);
});

it('leaves out a damaged voting set, and reads the charter', async () => {
  const binaryData = { ...record.binaryData, [`set-${set.digest}`]: 'AAAA', 'set-of-a-user': 'AAAA' };
  const { charter: read, sets } = await readRecord({ ...record, binaryData }, expected);
  expect([read?.seq, sets.size]).toEqual([3, 0]);
});
