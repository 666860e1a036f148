import { expect, it } from 'vitest';
import { fetchStatements } from '../../../../src/market/settlement/index.ts';
import { encodeAccusation, RECEIPT_HEADER, receiptInHeader } from '../../../../src/network/audit/index.ts';
import { versionOfDigest } from '../../../../src/network/chunks/index.ts';
import { patient } from '../../../time-limits.ts';
import { TOKEN } from '../../market/chain/anvil.ts';
import { noTraining } from '../audit/cheats.ts';
import { type Bird, digits, eventually } from '../flock.ts';
import { forgerWorld } from '../forger.ts';
import { Consortium, JOINT_ID, type Owner } from '../joint/consortium.ts';
import { type Egg, keyOf, Stage, untilAudited } from './stage.ts';

const model = digits({
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 300, localSteps: 20, audit: {} },
  // A forged answer can be checked only while its version is kept, and these come every few seconds.
  versions: { everyAge: 200, keep: 100 },
  serving: { version: 'best' },
});

/** Asks a validator for a signed answer, as a client does, and shows it to another one. Validators' own checks are too rare for a test. */
async function isCaughtForging(forger: Bird, judge: Bird): Promise<boolean> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json', [RECEIPT_HEADER]: 'required' } };
  const body = JSON.stringify({ instances: [Array.from({ length: 64 }, (_, i) => i % 17)] });
  const answer = await fetch(`${forger.running.url}/v1/models/digits:predict`, { ...post, body });
  await answer.text();
  const receipt = answer.ok ? receiptInHeader(answer.headers.get(RECEIPT_HEADER) ?? '') : undefined;
  if (receipt === undefined) return false;
  const bytes = encodeAccusation({ v: 1, reason: 'ForgedAnswer', receipt, input: new TextEncoder().encode(body) });
  const accusation = JSON.stringify({ accusation: Buffer.from(bytes).toString('base64') });
  const judged = await fetch(`${judge.running.url}/v1/evidence`, { ...post, body: accusation });
  return ((await judged.json()) as { finding?: string }).finding === 'proven';
}

it('three owners are paid, and the fourth, which signs nothing, pays for false training, a forged answer and an abandoned job', {
  timeout: patient(180_000),
}, async () => {
  await using consortium = new Consortium(model);
  // b and c reach each other only through a.
  const a = await consortium.owner('a', 'exposed', ['']);
  const b = await consortium.owner('b', 'dials', ['']);
  const c = await consortium.owner('c', 'dials', ['']);
  const d = await consortium.owner('d', 'exposed', ['', '', ''], 3);
  const honest = [a, b, c];
  const seats = honest.map(({ birds: [seat] }) => seat);
  const [lazy, forger, absent] = d.birds as [Egg, Egg, Egg];
  const deposits = [...seats.map((seat) => [seat, 300] as const), ...d.birds.map((seat) => [seat, 100] as const)];
  await using stage = await Stage.open(deposits, { model: model.uid, pay: 'audits', network: JOINT_ID });
  // The charters of d name no chain, so its validators take no part in statements.
  const follow = async (owners: readonly Owner[]): Promise<void> => {
    const chain = await stage.charter();
    for (const owner of owners) {
      owner.flock.chain = chain;
      await consortium.charter(owner);
    }
  };
  const statement = (period: number, { operator, birds: [seat] }: Owner) =>
    stage.statement(period, operator.overlay, seat);
  const reportOf = ({ operator, birds: [seat] }: Owner) => operator.reports.get(seat.name);
  const untilAllWork = () =>
    Promise.all([
      untilAudited(a.flock, 'flock-a0', ['b.0', 'c.0']),
      untilAudited(b.flock, 'flock-b0', ['a.0']),
      untilAudited(c.flock, 'flock-c0', ['a.0']),
    ]);

  await consortium.agree([...honest, d]);
  await follow(honest);
  const { now } = stage;
  await Promise.all([
    consortium.start(a, { now }),
    consortium.start(b, { now }),
    consortium.start(c, { now }),
    d.flock.start(lazy, { now, createLearner: noTraining }),
    d.flock.start(forger, { now, ...forgerWorld() }),
  ]);
  for (const { operator, birds } of honest)
    await eventually('the ledger', 60, () =>
      fetchStatements(operator.overlay, birds[0].member.peerId).catch(() => undefined),
    );

  // Period 0 has no statement, since there were no deposits at its start.
  await stage.nextPeriod();
  await follow(honest);
  await untilAllWork();
  await eventually('a forged answer', 120, async () => {
    return (await isCaughtForging(d.flock.birds.get(forger.name)!, a.flock.birds.get('flock-a0')!)) || undefined;
  });
  for (const owner of honest)
    await eventually(`${owner.name} to convict both cheaters and know a best version`, 120, async () => {
      return (reportOf(owner)?.convictions?.length === 2 && reportOf(owner)?.models[0]?.best) || undefined;
    });

  await stage.nextPeriod();
  await follow(honest);
  const [first] = await Promise.all([statement(1, b), untilAllWork()]);
  expect(first.signatures.map(({ stakeKey }) => stakeKey).sort()).toEqual(seats.map((s) => s.member.stakeKey).sort());
  expect(Object.fromEntries(first.statement.verdicts.map(({ key, offence }) => [key, offence]))).toEqual({
    [keyOf(lazy)]: 'FalseClaim',
    [keyOf(forger)]: 'ForgedAnswer',
  });
  expect(first.accounts.reports).toMatchObject([{ job: 1, abandoned: [] }]);
  await stage.settle(first);
  await eventually('the report', 30, async () => reportOf(c)?.statement?.period === 1 || undefined);
  expect(honest.map((owner) => reportOf(owner)?.payRules)).toEqual([2, 2, 2]);

  // For c, the first statement has not arrived. So the verdicts may be repeated.
  await follow([a, b]);
  await stage.nextPeriod();
  await stage.settle(await statement(2, c));

  const { keys, jobs } = await stage.view();
  const { pays, bonds, earned, result } = jobs[0]!;
  const depositOf = (egg: Egg) => keys.find(({ key }) => key === keyOf(egg))?.deposit?.amount;
  expect([...seats, lazy, forger, absent].map(depositOf)).toEqual(
    [300n, 300n, 300n, 99n, 99n, 100n].map((n) => n * TOKEN),
  );
  const bondOf = (egg: Egg) => bonds.find(({ key }) => key === keyOf(egg))?.state;
  expect([...seats, absent].map(bondOf)).toEqual(['Held', 'Held', 'Held', 'Lost']);
  expect(pays.map(({ key }) => key).sort()).toEqual(seats.map(keyOf).sort());
  for (const { key, amount } of first.accounts.reports[0]!.pays)
    expect(pays.find((pay) => pay.key === key)?.amount).toBeGreaterThan(amount);
  expect(consortium.certificates.map(({ version }) => version)).toContain(String(versionOfDigest(result!.version)));
  expect(result?.pieces).toBe(3);

  for (const seat of seats) await stage.market.owner.sender.sendAndWait({ do: 'collect', job: 1, key: keyOf(seat) });
  const { collected } = (await stage.view()).jobs[0]!;
  expect(earned - collected).toBeLessThan(10n);
});
