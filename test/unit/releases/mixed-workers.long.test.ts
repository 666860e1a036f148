/**
 * A host in a cluster admits only workers of its own release, as test/scenario/upgrade.long.test.ts shows. The hosts here are given no
 * release and so admit all. That shows whether the messages and the results of tasks are still those of earlier releases.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseIdentity, workerInvitationText } from '../../../src/network/membership/index.ts';
import { workersAddress } from '../../../src/validator/workers/port.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { invitationOf, scratch } from '../worker/fixtures.ts';
import { startLender } from '../worker/lender.ts';
import { hasHistory, releasesSince, unpack, validatorOf } from './sources.ts';

test.runIf(hasHistory()).each(
  releasesSince('0.4.0').flatMap((release) => [
    { release, host: release, worker: 'this checkout' },
    { release, host: 'this checkout', worker: release },
  ]),
)('a host of $host replays and merges the tasks of a worker of $worker', async ({ release, host, worker }) => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const { member } = bird;
  const invitation = await invitationOf({ addresses: [workersAddress(member.addresses[0]!)], hosts: [member.peerId] });
  const workers = [
    { peerId: `${parseIdentity(invitation.identity).peerId}`, name: invitation.name, notAfter: 2 ** 32 },
  ];
  const model = digits({ learning: { workers: { admit: 'Invited' } }, serving: { version: 'best' } });
  await flock.charter([member], [{ ...model, workers }]);
  await flock.start(bird, {}, host === release ? await validatorOf(release, await folder()) : undefined);

  const cache = await scratch();
  const file = join(cache, 'laptop.json');
  await writeFile(file, workerInvitationText(invitation));
  const program = worker === release && { main: join(await unpack(release, await folder()), 'cli/main.ts') };
  const env = { ...process.env, MURMURATION_CACHE: cache };
  const lender = startLender([file, '--cpus', '1', '-o', 'json'], { env, ...program });
  await lender.says('Contributed', 90);
  await eventually(
    'merged tasks',
    60,
    async () => (await flock.status(bird.name)).models[0].workers.tasks >= 3 || undefined,
  );

  const { code, out } = await lender.stop();
  expect(code).toBe(0);
  expect(JSON.parse(out).probation).toBeGreaterThan(0);
});
