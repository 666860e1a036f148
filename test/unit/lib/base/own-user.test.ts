import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { admitOwnUserOnly, userIn } from '../../../../src/lib/base/own-user.ts';
import { askAsNobody, isRoot } from '../../../other-user.ts';

async function guarded(): Promise<number> {
  const server = createServer((_, response) => response.end('rows'));
  admitOwnUserOnly(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

it('answers many connections of its own user at once', async () => {
  const url = `http://127.0.0.1:${await guarded()}`;
  const answers = await Promise.all(Array.from({ length: 30 }, async () => (await fetch(url)).text()));
  expect(new Set(answers)).toEqual(new Set(['rows']));
});

it.runIf(isRoot)('gives another user nothing', async () => {
  expect(await askAsNobody('127.0.0.1', await guarded())).toBe('');
});

it('takes the user from the line of the client, and none from a socket that was closed', () => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:1F90 0100007F:B629 01 00000000:00000000 00:00000000 00000000  1000        0 156 1
   1: 0100007F:B629 0100007F:1F90 01 00000000:00000000 00:00000000 00000000 65534        0 157 1
   2: 0100007F:B630 0100007F:1F90 05 00000000:00000000 03:00000ED5 00000000     0        0 0 3
`;
  const users = ['B629', 'B630', 'B631'].map((port) => userIn(table, `0100007F:${port}`, '0100007F:1F90'));
  expect(users).toEqual([65534, undefined, undefined]);
});
