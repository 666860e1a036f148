import { beforeAll, describe, expect, it } from 'vitest';
import type { Snapshot } from '../../../../src/ml/learning/index.ts';
import { FetchStalledError } from '../../../../src/network/chunks/index.ts';
import {
  type Certificate,
  type CertifyingMember,
  certificateOf,
  encodeCertificate,
  type MemberCertificate,
  type Vote,
  voteDigest,
  votingSetOf,
} from '../../../../src/network/trust/index.ts';
import { VERSIONS_PROTOCOL } from '../../../../src/validator/member-protocols.ts';
import { expectedPartners } from '../../../../src/validator/topology.ts';
import { type CatchUpOptions, catchUp } from '../../../../src/validator/versions/catch-up.ts';
import { certify, keptLog, peer, staker, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const model = digits({ versions: { everyAge: 200, minimumVoters: 2 } });
const never = new AbortController().signal;
const [anna, bert, carl] = [peer(1), peer(2), peer(3)] as const;

describe('catching up', () => {
  let validators: CertifyingMember[];
  let at200: MemberCertificate;
  let at400: MemberCertificate;
  let ofAnother: MemberCertificate;

  beforeAll(() => {
    const stakers = [peer(0), anna, bert, carl].map((peerId) => staker(peerId));
    validators = stakers.map(({ member }) => member);
    at200 = certify(version(1, 200), stakers.slice(0, 3));
    at400 = certify(version(1, 400), stakers.slice(1));
    const built = version(1, 400);
    ofAnother = certify({ ...built, manifest: { ...built.manifest, model: 'another' } }, stakers);
  });

  /** A validator that starts; `know` tells what each neighbour answers, `arrive` who is connected at the n-th look. */
  function starting(know: Record<string, Certificate | 'silent' | undefined>, arrive: readonly (readonly string[])[]) {
    const { log, lines } = keptLog();
    let now = 0;
    let looks = 0;
    const told: number[] = [];
    const asked: string[] = [];
    const parts: CatchUpOptions = {
      overlay: {
        peerId: peer(0),
        request: async (who) => {
          asked.push(who);
          const known = know[who];
          if (known === 'silent') throw new Error('no answer');
          return VERSIONS_PROTOCOL.reply.encode(known ? { certificate: encodeCertificate(known) } : {});
        },
      },
      latest: () => undefined,
      onNewer: ({ age }) => void told.push(age),
      validators: () => validators,
      votingSet: () => undefined,
      named: () => undefined,
      hasManifest: () => false,
      mayStartWithout: () => true,
      peers: () => arrive[Math.min(looks++, arrive.length - 1)] ?? [],
      open: async ({ age }): Promise<Snapshot> => ({ age, tensors: [] }),
      sleep: async (milliseconds) => {
        now += milliseconds;
      },
      monotonic: () => now,
      log,
    };
    return { parts, told, asked, lines, waited: () => now };
  }

  it('loads the newest version that a neighbour knows, and passes it to the certifier', async () => {
    const { parts, told } = starting({ [anna]: at200, [bert]: at400 }, [[anna, bert]]);
    expect((await catchUp(model, 0, parts, never))?.age).toBe(400);
    expect(told).toEqual([400]);
  });

  it('keeps its own checkpoint when that has at least the certified age', async () => {
    const { parts } = starting({ [anna]: at200 }, [[anna]]);
    expect(await catchUp(model, 200, parts, never)).toBeUndefined();
    expect((await catchUp(model, 199, starting({ [anna]: at200 }, [[anna]]).parts, never))?.age).toBe(200);
  });

  it('asks others when the first neighbour is new too', async () => {
    const { parts, asked } = starting({ [anna]: undefined, [bert]: at200 }, [[anna], [anna], [anna, bert]]);
    expect((await catchUp(model, 0, parts, never))?.age).toBe(200);
    expect(asked).toEqual([anna, bert]);
  });

  it('asks again while the voting set of a certificate is not known', async () => {
    const stakers = [anna, bert, carl].map((peerId) => staker(peerId));
    const set = votingSetOf(stakers.map(({ member }) => member))!;
    const { network, age, version: cid } = at400;
    const votes = stakers.map(({ key }) => {
      const vote: Vote = { v: 2, network, model: model.uid, age, version: cid, set: set.digest, voter: key.publicKey };
      return { vote, signature: key.sign(voteDigest(vote)) };
    });
    const inSet = certificateOf(votes, set)!;
    const { parts, waited } = starting({ [anna]: inSet, [bert]: inSet, [carl]: inSet }, [[anna, bert, carl]]);
    const votingSet = () => (waited() < 2000 ? undefined : set);
    expect((await catchUp(model, 0, { ...parts, votingSet }, never))?.age).toBe(400);
  });

  it('starts without one when more than half of the others know none', async () => {
    const { parts, waited } = starting({ [anna]: undefined, [bert]: undefined }, [[anna, bert]]);
    expect(await catchUp(model, 0, parts, never)).toBeUndefined();
    expect(waited()).toBe(0);
  });

  it('starts without one after eight seconds without an answer, and at once when it is alone', async () => {
    const silent = starting({ [anna]: 'silent' }, [[anna]]);
    expect(await catchUp(model, 0, silent.parts, never)).toBeUndefined();
    expect(silent.waited()).toBe(8000);
    const alone = starting({}, [[]]);
    await catchUp(model, 0, { ...alone.parts, validators: () => validators.slice(0, 1) }, never);
    expect(alone.waited()).toBe(0);
  });

  it('does not wait for an absent one if it has the certificate that the charter names', async () => {
    const certified = { version: at200.version, age: 200 };
    const { parts, waited } = starting({ [anna]: at200, [bert]: at200 }, [[anna, bert]]);
    expect((await catchUp({ ...model, certified }, 199, { ...parts, latest: () => at200 }, never))?.age).toBe(200);
    expect(waited()).toBe(0);
  });

  it.each([
    ['does not wait for seats that only dial another', ['/dns/hub.example/tcp/4003'], 0],
    ['waits for seats that must dial it', [], 8000],
  ])('%s', async (_, addresses, milliseconds) => {
    const { parts, waited } = starting({}, [[anna]]);
    const seats = [anna, bert, carl].map((one) => ({
      ...staker(one).member,
      name: one,
      role: 'validator' as const,
      notAfter: 0,
      addresses: one === anna ? addresses : [],
    }));
    const keepers = () => expectedPartners({ partners: () => seats, peers: parts.peers });
    await catchUp(model, 0, { ...parts, keepers }, never);
    expect(waited()).toBe(milliseconds);
  });

  it('waits a minute where the charter names a newer version', async () => {
    const certified = { version: at200.version, age: 200 };
    const silent = starting({ [anna]: 'silent' }, [[anna]]);
    expect(await catchUp({ ...model, certified }, 100, silent.parts, never)).toBeUndefined();
    expect(silent.waited()).toBe(60_000);
    const enough = starting({ [anna]: 'silent' }, [[anna]]);
    await catchUp({ ...model, certified }, 200, enough.parts, never);
    expect(enough.waited()).toBe(8000);
    const half = starting({ [anna]: undefined, [bert]: undefined, [carl]: at200 }, [
      [anna, bert],
      [anna, bert, carl],
    ]);
    expect((await catchUp({ ...model, certified }, 0, half.parts, never))?.age).toBe(200);
    const late = starting({ [anna]: at200 }, [...Array.from({ length: 200 }, () => []), [anna]]);
    expect((await catchUp({ ...model, certified }, 0, late.parts, never))?.age).toBe(200);
  });

  it('asks for the newest version again when one is deleted while it is fetched', async () => {
    const know: Record<string, Certificate> = { [anna]: at200 };
    const { parts, lines } = starting(know, [[anna]]);
    const open: CatchUpOptions['open'] = async ({ age }) => {
      know[anna] = at400;
      if (age === 200) throw new Error('nobody has it any more');
      return { age, tensors: [] };
    };
    expect((await catchUp(model, 0, { ...parts, open }, never))?.age).toBe(400);
    expect(lines.map(({ msg }) => msg)).toEqual([expect.stringMatching(/asking for the newest one again/)]);
  });

  it('goes on as long as there is progress: a slow fetch can end because the version was deleted meanwhile', async () => {
    const know: Record<string, Certificate> = { [anna]: at200 };
    const { parts, waited } = starting(know, [[anna]]);
    const opened: number[] = [];
    const open: CatchUpOptions['open'] = async ({ age, version: cid }) => {
      opened.push(age);
      await parts.sleep(400_000, never);
      know[anna] = at400;
      if (age === 200) throw new FetchStalledError(cid, 1, 60_000, [anna]);
      return { age, tensors: [] };
    };
    expect((await catchUp(model, 0, { ...parts, open }, never))?.age).toBe(400);
    expect(opened).toEqual([200, 400]);
    expect(waited()).toBeGreaterThan(800_000);
  });

  it('asks for the same version again when it was only slow', async () => {
    let [latest, opened] = [undefined as Certificate | undefined, 0];
    const { parts, waited } = starting({ [anna]: at200 }, [[anna]]);
    const slow: CatchUpOptions = {
      ...parts,
      latest: () => latest,
      onNewer: () => {
        latest = at200;
      },
      open: async ({ age }) => {
        opened += 1;
        if (opened === 1) throw new Error('nobody sends anything');
        return { age, tensors: [] };
      },
    };
    expect((await catchUp(model, 0, slow, never))?.age).toBe(200);
    expect(waited()).toBeLessThan(1000);
  });

  it('accepts a version signed by more than a third of the present weight, when the fleet has grown', async () => {
    const grown = (by: number) => [...validators, ...Array.from({ length: by }, (_, i) => staker(peer(4 + i)).member)];
    for (const [by, age] of [
      [4, 200],
      [5, undefined],
    ] as const) {
      const { parts } = starting({ [anna]: at200 }, [[anna]]);
      const begun = await catchUp(model, 0, { ...parts, validators: () => grown(by) }, never);
      expect(begun?.age).toBe(age);
    }
  });

  it('refuses a version that only the validator with the largest stake has signed', async () => {
    const alone = { ...at200, signatures: at200.signatures.slice(0, 1) };
    const withStake = (stake: number) =>
      validators.map((one) => (one.stakeKey === alone.signatures[0]?.voter ? { ...one, weight: stake } : one));
    const lenient = digits({ versions: { everyAge: 200, minimumVoters: 1 } });
    const { parts } = starting({ [anna]: alone }, [[anna]]);
    expect(await catchUp(lenient, 0, { ...parts, validators: () => withStake(2) }, never)).toBeUndefined();
    const inSet = { ...parts, validators: () => withStake(9), votingSet: () => votingSetOf(withStake(9)) };
    expect(await catchUp(lenient, 0, inSet, never)).toBeUndefined();
  });

  it('accepts a version that the charter names, whoever signed it', async () => {
    const { age, version: cid } = at200;
    const strangers = Array.from({ length: 4 }, (_, i) => staker(peer(8 + i)).member);
    const { parts } = starting({ [anna]: at200 }, [[anna]]);
    const since = { ...parts, validators: () => strangers };
    expect(await catchUp(model, 0, since, never)).toBeUndefined();
    expect((await catchUp({ ...model, certified: { version: cid, age } }, 0, since, never))?.age).toBe(200);
  });

  it('refuses a certificate with a signature that is not from the voter', async () => {
    const [first, ...others] = at400.signatures;
    const forged = { ...at400, signatures: [{ ...first!, signature: others[0]!.signature }, ...others] };
    const { parts } = starting({ [anna]: forged }, [[anna]]);
    expect(await catchUp(model, 0, parts, never)).toBeUndefined();
  });

  it('refuses a certificate of too few voters, or for another model', async () => {
    const few = { ...at400, signatures: at400.signatures.slice(0, 1) };
    const { parts, told } = starting({ [anna]: few, [bert]: ofAnother }, [[anna, bert]]);
    expect(await catchUp(model, 0, parts, never)).toBeUndefined();
    expect(told).toEqual([]);
  });

  describe('with a version that only the charter names', () => {
    function named(certificate?: Certificate) {
      const { parts, ...seen } = starting({ [anna]: certificate }, [[anna, bert, carl]]);
      const certified = { version: at400.version, age: 400 };
      const options = { ...parts, named: () => certified, mayStartWithout: () => false };
      const start = (changes: Partial<CatchUpOptions>, age = 0) =>
        catchUp({ ...model, certified }, age, { ...options, ...changes }, never);
      return { ...seen, start };
    }

    it('starts from it, also if a neighbour offers an older certificate', async () => {
      for (const offered of [undefined, at200]) {
        const { start, waited } = named(offered);
        expect((await start({ hasManifest: () => waited() >= 1000 }))?.age).toBe(400);
      }
    });

    it('refuses fresh weights while nobody sends its manifest or its chunks', async () => {
      const open = () => Promise.reject(new FetchStalledError(at400.version, 1, 60_000, [anna]));
      for (const changes of [{}, { hasManifest: () => true, open }])
        await expect(named().start(changes)).rejects.toThrow('Training waits for version 400');
    });

    it('goes on without it from a checkpoint, beside neighbours that train, and as soon as it is lost', async () => {
      expect(await named().start({}, 100)).toBeUndefined();
      expect(await named().start({ mayStartWithout: () => true })).toBeUndefined();
      const { start, waited } = named();
      expect(await start({ isLost: () => waited() >= 1000 })).toBeUndefined();
      expect(waited()).toBe(1000);
    });
  });

  it('learns from neighbours when the version cannot be fetched, which is logged', async () => {
    const { parts, lines } = starting({ [anna]: at200 }, [[anna]]);
    const open = async (): Promise<Snapshot> => {
      throw new Error('3 blocks are missing');
    };
    expect(await catchUp(model, 0, { ...parts, open }, never)).toBeUndefined();
    expect(lines.at(-1)?.msg).toMatch(/learning from neighbours instead/);
  });
});
