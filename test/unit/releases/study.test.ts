/** This checkout opens what record-study.ts has recorded. python/tests/test_releases.py does so for the pulled model. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import Fastify from 'fastify';
import { Registry } from 'prom-client';
import { describe, expect, test } from 'vitest';
import { TRAFFIC_PATH } from '../../../src/api/index.ts';
import { verifyReport } from '../../../src/cli/network/report/files.ts';
import { decodeAgreementFile, decodeInvitation } from '../../../src/cli/network/study/formats.ts';
import { realDisk } from '../../../src/lib/disk/index.ts';
import { agreementDigest } from '../../../src/network/joint/index.ts';
import { TrafficMeter } from '../../../src/network/overlay/index.ts';
import { buildTrafficLedger } from '../../../src/validator/joint/traffic-ledger.ts';
import { RoundHistories } from '../../../src/validator/learn/loops/common-rounds/history/round-histories.ts';
import { Problems } from '../../../src/validator/problems.ts';
import { silent } from '../validator/fixtures.ts';
import { recordedFolders } from './recorded.ts';

describe.each(recordedFolders('study'))('a study of release $release', ({ folder }) => {
  const textOf = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const jsonOf = (name: string) => JSON.parse(textOf(name));

  test.each(['risk-report.json', 'risk-report.html'])('has a valid %s, with all figures', async (name) => {
    expect((await verifyReport(textOf(name))).report).toMatchObject(jsonOf('risk-report.json'));
  });

  test('has an invitation that can be read, with all fields', () => {
    expect(decodeInvitation(textOf('risk-invitation.json'))).toEqual(jsonOf('risk-invitation.json'));
  });

  test('has an agreement with the digest that its report names', () => {
    const [first] = decodeAgreementFile(textOf('risk-agreement.json')).agreements;
    expect(agreementDigest(first!.agreement)).toBe(jsonOf('risk-report.json').proven.agreement.digest);
  });

  test('keeps who has counted in each round, and the losses', async () => {
    const file = () => join(folder, 'rounds.json');
    const histories = new RoundHistories({ file, disk: realDisk, onUnreadable: () => undefined });
    expect(await histories.of('uid')).toMatchObject(jsonOf('rounds.json').history);
  });

  test('keeps the traffic that a seat has counted', async () => {
    const service = buildTrafficLedger({
      ...{ traffic: new TrafficMeter(), problems: new Problems(), log: silent, isSeat: () => true },
      ...{ options: { stateDir: folder }, metrics: { registry: new Registry() } },
      world: { disk: realDisk, now: Date.now, sleep: async () => undefined },
    });
    await service.start?.();
    const http = Fastify();
    service.routes?.(http);
    const [{ id, since, entries }] = jsonOf('traffic.json').ledgers;
    expect((await http.inject(TRAFFIC_PATH)).json().ledgers).toMatchObject([
      { id, since, entries: expect.arrayContaining(entries) },
    ]);
  });
});
