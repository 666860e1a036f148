import { readFile } from 'node:fs/promises';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import type { SplitBasis } from '../../../../src/ml/data/index.ts';
import { createLearner } from '../../../../src/ml/learning/index.ts';
import {
  type AuditTerms,
  bodyDigest,
  type Claim,
  type CommitmentHead,
  commitTo,
  type FalseClaim,
  type ForgedAnswer,
  signReceipt,
} from '../../../../src/network/audit/index.ts';
import {
  type Charter,
  generateIdentity,
  type Identity,
  parseIdentity,
} from '../../../../src/network/membership/index.ts';
import { Accusations } from '../../../../src/validator/evidence/accusations.ts';
import { ConvictionStore } from '../../../../src/validator/evidence/conviction-store.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { versionCid } from '../../network/trust/fixtures.ts';
import { claimOf, TERMS } from '../audit/fixtures.ts';
import { folder, member, silent } from '../fixtures.ts';
import { digits } from '../flock.ts';

export const MODEL = digits({ architecture: { preset: 'logistic' }, learning: { waitMilliseconds: 200, audit: {} } });
export const stakeKey = (n: number): string => `02${String(n).repeat(64)}`;

/** Who signs, and the stake key that it names. */
export interface Signer {
  readonly identity: Identity;
  readonly stakeKey: string;
}

const signer = async (n: number): Promise<Signer> => ({
  identity: parseIdentity((await generateIdentity()).key),
  stakeKey: stakeKey(n),
});
export const [ANNA, BERT] = [await signer(0), await signer(1)];

export const CHARTER: Charter = {
  network: 'test/default',
  seq: 1,
  issuedAt: 0,
  members: [
    ...[ANNA, BERT].map(({ identity, stakeKey }, n) => member(n, { peerId: identity.peerId, stakeKey })),
    ...[2, 3].map((n) => member(n, { stakeKey: stakeKey(n) })),
  ],
  models: [MODEL],
  placements: [],
};

/** An update, and what it was computed with. */
export interface Update {
  readonly claim: Claim;
  readonly state: Uint8Array;
  readonly terms: AuditTerms;
}

const MADE_UP: Update = { claim: claimOf(0), state: new Uint8Array(8), terms: TERMS };
const RUN = 1;
export const DATA_FILE = new URL('../../../../data/digits.csv.gz', import.meta.url);

/** The accusation that an update is false, whether it is or not. */
export function accuse(
  { identity, stakeKey }: Signer,
  { claim, state, terms }: Update = MADE_UP,
  head: Partial<CommitmentHead> = {},
): FalseClaim {
  const { uid, name, spec, probeSeed } = MODEL;
  const fields = { network: CHARTER.network, model: uid, generation: 1, stakeKey, run: RUN, terms, ...head };
  const opening = { ...commitTo([claim], fields, identity).open(claim.counter)!, state };
  return { v: 1, reason: 'FalseClaim', opening, model: { name, spec, probeSeed } };
}

export const falsified = (update: Update): Update => ({ ...update, claim: { ...update.claim, end: 'f'.repeat(64) } });

export function forgedAnswer({ identity, stakeKey }: Signer, network = CHARTER.network): ForgedAnswer {
  const input = new TextEncoder().encode('{"instances": [[1]]}');
  const digests = { input: bodyDigest(input), output: bodyDigest('{}') };
  const about = { network, model: MODEL.uid, version: versionCid(1), arithmetic: 1, verb: 'predict' } as const;
  const receipt = signReceipt({ v: 1, ...about, validator: identity.peerId, stakeKey, ...digests }, identity);
  return { v: 1, reason: 'ForgedAnswer', receipt, input };
}

/** A real learner, and one honest update of it. */
export async function trainOnce(validator: string, split?: SplitBasis) {
  const data = await readFile(DATA_FILE);
  const audit = { validator, run: RUN };
  const learner = createLearner({
    model: MODEL,
    data,
    split,
    partition: { index: 0, of: 3 },
    audit,
    log: () => undefined,
  });
  await learner.ready();
  await learner.update();
  const claim = (await learner.takeClaims())[0]!;
  const { terms } = learner.audit as { terms: AuditTerms };
  const update: Update = { claim, terms, state: (await learner.openClaim(claim))! };
  return { learner, update };
}

/** What judges accusations in a validator, with an empty store. */
export async function judgeOf(charter: () => Charter = () => CHARTER) {
  const store = await ConvictionStore.open(await folder(), { disk: realDisk, maxBytes: 1e6 });
  return {
    store,
    accusations: new Accusations({ store, charter, splitOf: () => undefined, problems: new Problems(), log: silent }),
  };
}

export const never = new AbortController().signal;
