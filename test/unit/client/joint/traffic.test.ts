import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import type { Connection } from '../../../../src/client/cluster/connection.ts';
import { readTraffic } from '../../../../src/client/joint/traffic.ts';

const since = '2027-01-04T12:00:00.000Z';
const entry = (sentBytes: number) => ({ owner: 'south', kind: 'weights', sentBytes, receivedBytes: 1 });
const ledger = (id: string, sentBytes: number) => ({ id, since, uncleanStops: 0, entries: [entry(sentBytes)] });

it('adds up present and former seats in this joint network, and names the seats that are missing', async () => {
  const ledgers: Readonly<Record<string, object[] | undefined>> = {
    seat: [ledger('ours', 10), ledger('other', 1000)],
    former: [ledger('ours', 5)],
    plain: [],
    older: undefined,
  };
  const seats = ['seat', 'older', 'stopped'].map((node) => ({ node }));
  const items = Object.keys(ledgers).map((name) => ({
    metadata: { name },
    spec: { network: 'ward' },
    status: { podName: name },
  }));
  const request = async ({ path }: { path: string }) => {
    const found = ledgers[/pods\/(\w+)/.exec(path)![1]!];
    return { status: found ? 200 : 404, body: Readable.from([Buffer.from(JSON.stringify({ ledgers: found }))]) };
  };
  const client = {
    get: async () => ({ spec: { seats }, status: { agreement: { id: 'ours' } } }),
    list: async () => ({ items }),
  };
  const connection = { client, namespace: 'default', transport: { request } } as unknown as Connection;
  expect(await readTraffic(connection, 'ward', new AbortController().signal)).toEqual({
    seats: ['former', 'seat'].map((node) => ({ node, since, uncleanStops: 0 })),
    unreachable: ['older', 'stopped'],
    entries: [{ ...entry(15), receivedBytes: 2 }],
  });
});
