/** A small run of `npm run bench -- large`. */
import { expect, test } from 'vitest';
import { startHub } from '../../bench/large/hub.ts';
import { LimitedFleet } from '../../bench/large/limited-fleet.ts';
import { canEnforce } from '../../bench/large/limits.ts';
import { randomModel } from '../../bench/large/random-model.ts';
import { firstAnswer, lostVolume } from '../../bench/large/serve.ts';
import { SHAPES } from '../../bench/large/shapes.ts';
import { patient } from '../time-limits.ts';

const LIMITS = { memoryBytes: 2 ** 30, diskBytes: 2 ** 28 };

test.runIf(canEnforce())(
  'a pipeline within enforced limits downloads its model once, and answers on when a volume is lost',
  async () => {
    const signal = AbortSignal.timeout(patient(300_000));
    await using hub = await startHub(await randomModel(SHAPES.tiny, signal));
    await using fleet = await LimitedFleet.start({ ...LIMITS, validators: 4, signal, log: console.log });
    await firstAnswer(fleet, hub, { quantize: 'int8', stages: 2, copies: 2 }, signal);

    const figures = await lostVolume(fleet, 2, signal);

    expect(figures).toContainEqual(expect.objectContaining({ name: 'failed or changed answers', value: 0 }));
    expect(hub.sentBytes()).toBeLessThan(2 * hub.fileBytes);
  },
);
