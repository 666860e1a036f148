import { pino } from 'pino';
import { expect, it } from 'vitest';
import type { Overlay } from '../../../../src/network/overlay/index.ts';
import type { Authority } from '../../../../src/operator/network/authority-keeper.ts';
import { Overlays, type PublishedCharter } from '../../../../src/operator/network/overlays.ts';
import { ValidatorReports } from '../../../../src/operator/reports/validator-reports.ts';
import { StillClock } from '../../lib/kube/clock.ts';

it('joins a network with a new peer if the first one could not start', async () => {
  const starts = [async () => Promise.reject(new Error('too many open files')), async () => undefined];
  const overlays = new Overlays({
    reports: new ValidatorReports(new StillClock()),
    log: pino({ level: 'silent' }),
    create: () =>
      ({
        start: starts.shift(),
        stop: async () => undefined,
        adopt: async () => 'adopted',
        handle: () => undefined,
        subscribe: () => undefined,
        onCharter: () => undefined,
      }) as unknown as Overlay,
  });
  const charter = { network: 'garden/default', seq: 3, members: [], models: [], placements: [] };
  const published = { signed: {}, charter, sets: new Map() } as unknown as PublishedCharter;
  const publish = () => overlays.publish('garden/default', published, {} as Authority);
  await expect(publish()).rejects.toThrow('too many open files');
  expect(overlays.peerSeq('garden/default')).toBe(0);
  await publish();
  expect(overlays.peerSeq('garden/default')).toBe(3);
});
