import { expect, it } from 'vitest';
import { DownloadTurn, downloadOrder, type PeerModels } from '../../../../src/validator/pretrained/download-turn.ts';

const MB = 2 ** 20;
const validators = ['a', 'b', 'c'];
const [first, second, third] = downloadOrder('key', validators) as [string, string, string];
const downloading = (bytes: number): PeerModels => [{ pretrained: { download: { from: 'hub', bytes, of: 1e9 } } }];
const failing = (reason: string): PeerModels => [{ problem: { reason, message: '' } }];

/** The second at which it is the turn of `self`, within ten minutes. */
function turnOf(self: string, reports: (second: number) => Record<string, PeerModels>): number | undefined {
  const turn = new DownloadTurn('key', 1e9);
  return Array.from({ length: 600 }, (_, at) => at).find((at) => {
    const all = { a: [], b: [], c: [], ...reports(at) } as Record<string, PeerModels>;
    return turn.isMine({ self, validators, reportsOf: (peer) => all[peer], uptime: at * 1000 });
  });
}

it('has the same order whichever way validators are listed', () => {
  expect(downloadOrder('key', validators.toReversed())).toEqual([first, second, third]);
});

it.each([
  ['the first at once', first, () => ({}), 0],
  ['the first only when the others have had time to report', first, () => ({ [third]: undefined }), 10],
  ['the third when two have not begun', third, () => ({}), 60],
  ['the second when the first has never reported', second, () => ({ [first]: undefined }), 10],
  ['the second when the first cannot reach the hub', second, () => ({ [first]: failing('HubUnreachable') }), 0],
  ['the second no sooner for a problem with data', second, () => ({ [first]: failing('DataMalformed') }), 30],
  ['the second when the first only trickles', second, (at: number) => ({ [first]: downloading(at) }), 60],
  ['nobody while one makes progress', first, (at: number) => ({ [third]: downloading(at * MB) }), undefined],
])('lets download %s', (_who, self, reports, expected) => {
  expect(turnOf(self, reports)).toBe(expected);
});
