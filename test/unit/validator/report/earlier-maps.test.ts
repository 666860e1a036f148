import { expect, it } from 'vitest';
import { ChunkStore, Holdings } from '../../../../src/network/chunks/index.ts';
import { decodeReport, ModelsInTurn, type Report, roundRobin } from '../../../../src/network/overlay/index.ts';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { composeReport, MAX_EARLIER, type ReportOptions } from '../../../../src/validator/report/report.ts';
import { encodeFitting } from '../../../../src/validator/report/report-size.ts';
import { folder, heldOf, report, version } from '../fixtures.ts';

const cidsOf = ({ held }: Report): readonly string[] => held.map(({ cid }) => cid);

it('carries the maps of 20 versions with a role in each report, and those of 60 earlier ones in turn', async () => {
  const holdings = new Holdings(await ChunkStore.open(await folder()));
  const all = Array.from({ length: 100 }, (_, at) => version(1, at + 1));
  for (const { cid, manifest } of all) holdings.follow(cid, manifest);
  const kept = all.slice(0, 80).map(({ cid, manifest: { model, age } }) => ({ cid, model, age, position: 0 }));
  const options: ReportOptions = {
    node: 'flock-0',
    freeBytes: async () => 0,
    charterSeq: () => 1,
    peers: () => [],
    tasks: () => [],
    unreadable: () => [],
    latest: () => undefined,
    selected: () => ({}),
    certifiedAt: () => 0,
    holdings,
    stored: { selected: () => kept, history: () => kept.slice(20) },
    earlierInTurn: roundRobin(MAX_EARLIER),
    usedBytes: () => 0,
    reputation: new ReputationBook({ now: () => 0 }),
    members: () => new Set(),
    problems: new Problems(),
    services: () => [],
    closed: async () => undefined,
    clock: () => 1,
  };
  const receiver = new ModelsInTurn(1_000);
  let known = report();
  for (let turn = 0; turn < 5; turn++)
    known = receiver.complete(decodeReport(encodeFitting(await composeReport(options, (models) => models))), turn);
  expect(cidsOf(known).toSorted()).toEqual(kept.map(({ cid }) => String(cid)).sort());
});

it('has room for each long map of an earlier version in some report', () => {
  const long = (age: number) => ({ ...heldOf(version(1, age), [0]), chunks: 32_000, bitmap: new Uint8Array(4000) });
  const held = [1, 2, 3, 4, 5, 6].map((age) => ({ ...long(age), inTurn: true as const }));
  const sent = [0, 1, 2, 3, 4, 5].flatMap((at) => cidsOf(decodeReport(encodeFitting(report({ at, held })))));
  expect(new Set(sent).size).toBe(6);
});

it('forgets a map that is not repeated, or whose sender has started again', () => {
  const first = report({ sent: { run: 1, number: 0 }, held: [{ ...heldOf(version(1), [0]), inTurn: true }] });
  const remembered = (run: number, now: number): number => {
    const receiver = new ModelsInTurn(1_000);
    receiver.complete(first, 0);
    return receiver.complete(report({ sent: { run, number: 1 } }), now).held.length;
  };
  expect([remembered(1, 1_000), remembered(1, 1_001), remembered(2, 1)]).toEqual([1, 0, 0]);
});
