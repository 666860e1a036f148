import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it } from 'vitest';
import { generateIdentity } from '../../../../../src/network/membership/index.ts';
import { dialProblem } from '../../../../../src/network/overlay/joint/problems.ts';
import { eventually, memberOf } from '../fleet.ts';
import { connected, Owners, viewOf } from './owners.ts';

it('says why each seat cannot be reached, and follows a corrected address', async () => {
  await using owners = new Owners();
  await using web = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .end('HTTP/1.1 400\r\n\r\n')
      .resume(),
  );
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const [us, them] = [await owners.peer('a', 'dials'), await owners.peer('b', 'exposed')];
  const seatAt = async (owner: string, port: number) => ({
    ...memberOf(`${owner}.0`, (await generateIdentity()).peerId, [`/ip4/127.0.0.1/tcp/${port}`]),
    owner,
  });
  const moved = await seatAt('c', them.jointPort);
  const wrongPort = await seatAt('d', (web.address() as AddressInfo).port);
  const says = (id: string, words: string) =>
    eventually(`the problem is "${words}"`, 20_000, () => viewOf(us, id)?.problem?.includes(words) === true);

  await owners.charter([them], [us.abroad], { id: 'b'.repeat(64) });
  await owners.charter([us], [moved, wrongPort]);
  await says(moved.peerId, `another peer answers at 127.0.0.1:${them.jointPort}`);
  await says(wrongPort.peerId, 'no seat answers there');
  await owners.charter([us], [{ ...them.abroad, addresses: [`/dns4/localhost/tcp/${them.jointPort}`] }]);
  await says(them.id, 'is in another network');
  await owners.charter([them], [us.abroad]);
  await connected(us, them);
});

const failure = (more: object): Error => Object.assign(new Error('failed'), more);

it.each([
  [failure({ code: 'ENOTFOUND' }), 'the name of b.example:4003 does not resolve'],
  [failure({ name: 'TimeoutError' }), 'the connection to b.example:4003 timed out'],
  [failure({ name: 'EncryptionFailedError', message: 'The operation was aborted due to timeout' }), 'timed out'],
  [failure({ code: 'ENETUNREACH' }), 'there is no route'],
  [new AggregateError([failure({ code: 'ENOTFOUND' }), failure({ code: 'ECONNREFUSED' })]), 'refuses the connection'],
])('names the cause of a failed dial (%#)', (error, words) => {
  expect(dialProblem(error, { addresses: ['/dns4/b.example/tcp/4003'] })).toContain(words);
});
