import { cp, mkdir, mkdtemp, readdir, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { addressOfKey, depositDigest } from '../../../../../src/market/chain/index.ts';
import {
  type ChainCharter,
  depositIdentity,
  encodeSignedCharter,
  generateIdentity,
  mountedTerms,
  SETTLEMENT_MODEL,
  signCharter,
} from '../../../../../src/network/membership/index.ts';
import {
  generateStakeKey,
  noteVote,
  ProtectionStore,
  publicKeyOf,
  type Signer,
  SignerClient,
  type SignerOptions,
  SignerRefusedError,
  startSigner,
  type Vote,
  verifySignature,
} from '../../../../../src/network/trust/index.ts';
import { versionCid } from '../fixtures.ts';

const NETWORK = 'test/default';
const NAME = 'd'.repeat(64);
const DAY = 86_400;
const GENESIS = 1_800_000_000;
const OWNER = `0x${'0a'.repeat(20)}` as const;
const STAKES = `0x${'5a'.repeat(20)}` as const;
const log = pino({ level: 'silent' });
const [authority, identity] = [await generateIdentity(), await generateIdentity()];
const secret = generateStakeKey();
const voter = publicKeyOf(secret);

/** The files of a validator's pod, and the signer that runs on them. */
class SignerPod implements AsyncDisposable {
  readonly #folder: string;
  readonly client: SignerClient;
  /** Periods since the genesis. */
  time = 0.5;
  #signer: Signer | undefined;

  private constructor(folder: string) {
    this.#folder = folder;
    this.client = new SignerClient({ socket: this.path('signer.sock'), timeoutMs: 60_000 });
  }

  static async make(): Promise<SignerPod> {
    const pod = new SignerPod(await mkdtemp(join(tmpdir(), 'deposits-')));
    await writeFile(pod.path('stake.key'), secret);
    return pod;
  }

  /** A key whose first signer has consented to a deposit that now exists, and has voted at height 100. */
  static async withDeposit(options: Partial<SignerOptions> = {}): Promise<SignerPod> {
    const pod = await SignerPod.make();
    await pod.mount({});
    await pod.start(options);
    await pod.client.consent();
    await pod.mount(active);
    expect(await pod.vote(100)).toBe('signed');
    return pod;
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  async mount(chain: Partial<ChainCharter> | undefined, signedBy = authority.key): Promise<void> {
    const member = { peerId: identity.peerId, name: 'v', stakeKey: voter, weight: 1, notAfter: 0, addresses: [] };
    const charter = {
      ...{ network: NETWORK, seq: 1, issuedAt: GENESIS, models: [], placements: [] },
      members: [{ ...member, role: 'validator' as const }],
      ...(chain && {
        chain: {
          ...{ chainId: 31337, stakes: STAKES, jobs: STAKES, network: NAME, genesis: GENESIS, periodSeconds: DAY },
          ...{ nextPeriod: 0, isOpen: true, withdrawal: OWNER, keys: [], snapshots: [], work: [], hosts: [] },
          ...chain,
        },
      }),
    };
    await writeFile(this.path('charter.bin'), encodeSignedCharter(await signCharter(charter, signedBy)));
  }

  /** Stops the running signer cleanly, and starts another. */
  async start(options: Partial<SignerOptions> = {}): Promise<void> {
    await this.stop();
    this.#signer = await startSigner({
      keyFile: this.path('stake.key'),
      socket: this.path('signer.sock'),
      protectionDir: this.path('volume'),
      confirmationFile: this.path('stake.confirmed'),
      terms: mountedTerms({ file: this.path('charter.bin'), authority: authority.peerId, network: NETWORK, log }),
      clock: () => (GENESIS + this.time * DAY) * 1000,
      log,
      ...options,
    });
    await this.#signer.ready;
  }

  async stop(): Promise<void> {
    await this.#signer?.close();
  }

  /** Leaves the volume as a killed signer does: without the state that marks a clean stop. */
  async crash(): Promise<void> {
    await this.stop();
    const states = (await readdir(this.path('volume'))).filter((name) => name.startsWith('state-'));
    await rm(this.path(`volume/${states.toSorted().at(-1)}`));
  }

  snapshot(): Promise<void> {
    return cp(this.path('volume'), this.path('snapshot'), { recursive: true });
  }

  async restore(): Promise<void> {
    await this.stop();
    await rm(this.path('volume'), { recursive: true });
    await rename(this.path('snapshot'), this.path('volume'));
  }

  /** @returns `signed`, or why not */
  vote(age: number, { version = 1, model = 'digits', network = NAME } = {}): Promise<string> {
    return this.#sign({ v: 2, network, model, age, version: versionCid(version), set: NAME, voter });
  }

  #sign(vote: Vote): Promise<string> {
    return this.client.sign(vote).then(
      () => 'signed',
      (error: unknown) => (error instanceof SignerRefusedError ? error.code : Promise.reject(error)),
    );
  }

  /** The vote for an offer in a round. */
  note(round: number, body: number): Promise<string> {
    const place = { network: NAME, voter, uid: 'digits', group: NAME, subject: `offer ${round}`, turn: 0 };
    return this.#sign(noteVote({ ...place, body: Uint8Array.of(body) }));
  }

  statement(period: number, version = 1): Promise<string> {
    return this.vote(period, { version, model: SETTLEMENT_MODEL });
  }

  async cause(): Promise<string | undefined> {
    return (await this.client.describe()).gap?.cause;
  }

  async confirm(): Promise<void> {
    await writeFile(this.path('stake.confirmed'), (await this.client.describe()).gap!.id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.stop();
    await rm(this.#folder, { recursive: true });
  }
}

const keyIn = (state: 'Active' | 'Leaving' | 'Withdrawn') => ({
  keys: [{ key: addressOfKey(voter), limit: 1, wanted: 1, state }],
});
const active = keyIn('Active');

describe('the notes of common rounds', () => {
  it('get one signature for each turn, in any order and across restarts', async () => {
    await using pod = await SignerPod.withDeposit();
    for (let round = 40; round > 0; round--) expect(await pod.note(round, 1)).toBe('signed');
    await pod.start();
    expect([await pod.note(40, 2), await pod.note(40, 1)]).toEqual(['DoubleVote', 'signed']);
    expect((await Promise.all([pod.note(41, 1), pod.note(41, 2)])).sort()).toEqual(['DoubleVote', 'signed']);
    expect((await pod.client.history()).votes).toHaveLength(1);
  });

  it('get none from a restored copy, until a person confirms it', async () => {
    await using pod = await SignerPod.withDeposit();
    await pod.snapshot();
    await pod.note(1, 1);
    await pod.restore();
    await pod.start();
    expect(await pod.note(1, 2)).toBe('HistoryGap');
    await pod.confirm();
    expect(await pod.note(2, 1)).toBe('signed');
  });

  it('are recorded after a line that a crash has cut', async () => {
    await using pod = await SignerPod.withDeposit();
    await pod.note(1, 1);
    const [file] = await readdir(pod.path('volume/notes'));
    await truncate(pod.path(`volume/notes/${file}`), 60);
    expect([await pod.note(1, 2), await pod.note(1, 1)]).toEqual(['signed', 'DoubleVote']);
  });
});

describe('a signer with a charter', () => {
  it('votes only under the name in a charter of the authority, and consents only to what it says', async () => {
    await using pod = await SignerPod.make();
    await pod.start();
    const both = async () => [await pod.vote(1, { network: NETWORK }), await pod.vote(1)];
    expect(await both()).toEqual(['signed', 'OtherNetwork']);
    await pod.mount({}, identity.key);
    expect(await both()).toEqual(['signed', 'OtherNetwork']);
    await expect(pod.client.consent()).rejects.toMatchObject({ code: 'NoConsent' });
    expect(await pod.vote(0, { network: NETWORK, model: SETTLEMENT_MODEL })).toBe('OtherNetwork');

    await pod.mount({});
    expect(await both()).toEqual(['OtherNetwork', 'signed']);
    const deposit = { chainId: 31337, stakes: STAKES, identity: depositIdentity(identity.peerId), owner: OWNER };
    expect(verifySignature(depositDigest(deposit), await pod.client.consent(), voter)).toBe(true);
    await rm(pod.path('charter.bin'));
    expect(await both()).toEqual(['OtherNetwork', 'signed']);
  });

  it('signs one statement for each period from 0, once it has ended', async () => {
    await using pod = await SignerPod.withDeposit();
    expect(await pod.statement(0)).toBe('TooFar');
    pod.time = 1;
    expect([await pod.statement(1), await pod.statement(5000)]).toEqual(['TooFar', 'TooFar']);
    expect([await pod.statement(0), await pod.statement(0, 2)]).toEqual(['signed', 'DoubleVote']);
    await pod.start();
    expect([await pod.statement(0, 2), await pod.statement(0)]).toEqual(['DoubleVote', 'signed']);
    pod.time = 2;
    expect(await pod.statement(1)).toBe('signed');
  });

  it('signs no statement twice, even if a stopped volume is rolled back unnoticed', async () => {
    await using pod = await SignerPod.withDeposit();
    await pod.stop();
    await pod.snapshot();
    await pod.start();
    pod.time = 1.5;
    expect(await pod.statement(0)).toBe('signed');
    await pod.restore();
    await pod.start();
    await pod.start();
    expect(await pod.statement(0, 2)).toBe('DoubleVote');
    pod.time = 2;
    expect(await pod.statement(1)).toBe('signed');
  });
});

describe('a key with a deposit', () => {
  it('votes after a clean stop on the same volume, however long', async () => {
    await using pod = await SignerPod.withDeposit({ pod: 'a', volume: 'claim' });
    await pod.stop();
    pod.time = 400;
    await pod.start({ pod: 'b', volume: 'claim' });
    expect([await pod.vote(100, { version: 2 }), await pod.vote(200)]).toEqual(['DoubleVote', 'signed']);
  });

  it.runIf(process.platform === 'linux')('votes after a crash of its container, but not of its pod', async () => {
    await using pod = await SignerPod.withDeposit({ pod: 'a' });
    await pod.crash();
    await pod.start({ pod: 'a' });
    expect([await pod.vote(100, { version: 2 }), await pod.vote(200)]).toEqual(['DoubleVote', 'signed']);
    await pod.crash();
    await pod.start({ pod: 'b' });
    expect([await pod.vote(300), await pod.cause()]).toEqual(['HistoryGap', 'NotStopped']);
  });

  it('stops on a snapshot until this gap is confirmed, which counts for no other', async () => {
    await using pod = await SignerPod.withDeposit({ pod: 'a' });
    await pod.snapshot();
    pod.time = 1;
    expect([await pod.vote(200), await pod.statement(0)]).toEqual(['signed', 'signed']);
    await pod.restore();
    await pod.start({ pod: 'a' });
    await pod.start({ pod: 'a' });
    expect([await pod.vote(200, { version: 2 }), await pod.cause()]).toEqual(['HistoryGap', 'NotStopped']);
    await pod.snapshot();

    await pod.confirm();
    expect([await pod.vote(300), await pod.statement(0, 2)]).toEqual(['signed', 'DoubleVote']);
    await pod.start();
    expect(await pod.vote(400)).toBe('signed');
    await pod.restore();
    await pod.start();
    expect(await pod.vote(400, { version: 2 })).toBe('HistoryGap');
  });

  it('stops on a copy of a stopped volume', async () => {
    await using pod = await SignerPod.withDeposit({ volume: 'claim' });
    await pod.start({ volume: 'restored claim' });
    expect([await pod.vote(200), await pod.cause()]).toEqual(['HistoryGap', 'OtherVolume']);
  });

  it('stops on a new volume, also if the first charters name no chain, and until the deposit is withdrawn', async () => {
    await using pod = await SignerPod.make();
    await pod.mount(undefined);
    await pod.start();
    expect(await pod.vote(1, { network: NETWORK })).toBe('signed');
    await pod.mount(keyIn('Leaving'));
    expect([await pod.vote(200), await pod.cause()]).toEqual(['HistoryGap', 'NoHistory']);
    await pod.mount(keyIn('Withdrawn'));
    expect(await pod.vote(200)).toBe('signed');
  });

  it('keeps its votes in the files of earlier releases, and stops if one of those has begun a new record', async () => {
    await using pod = await SignerPod.withDeposit();
    await pod.stop();
    const earlier = await ProtectionStore.open(pod.path('volume'), voter, { now: () => (GENESIS + DAY) * 1000 });
    expect(earlier.history().findLast(({ network, model }) => network === NAME && model === 'digits')?.age).toBe(100);
    await earlier.stop();
    await pod.start();
    expect(await pod.cause()).toBe('OtherSigner');
  });
});

it('a key without a deposit votes after a gap, and after the deposit that follows', async () => {
  await using pod = await SignerPod.make();
  await mkdir(pod.path('volume'));
  await writeFile(pod.path('volume/continuity.json'), 'damaged');
  await pod.mount({});
  await pod.start();
  await pod.crash();
  await pod.start();
  expect(await pod.vote(100)).toBe('signed');
  await pod.mount(active);
  expect(await pod.vote(200)).toBe('signed');
});

it('a key that has signed statements gives no consent to a second deployment of that name', async () => {
  await using pod = await SignerPod.withDeposit();
  pod.time = 101.5;
  expect(await pod.vote(100, { model: SETTLEMENT_MODEL })).toBe('signed');
  await pod.client.consent();
  const second = { stakes: OWNER, genesis: GENESIS + 101 * DAY };
  await pod.mount(second);
  await expect(pod.client.consent()).rejects.toThrow('another deployment of this name');
  await pod.mount({ ...second, network: 'e'.repeat(64) });
  await pod.client.consent();
});
