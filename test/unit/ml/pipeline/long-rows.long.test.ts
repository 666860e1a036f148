import { expect, it, onTestFinished } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { systemClock as clock } from '../../../../src/lib/base/index.ts';
import { driverBytes, stageBytes } from '../../../../src/ml/pipeline/index.ts';
import { StageHost } from '../../../../src/validator/pipeline/stage-host.ts';
import { planStages, type StageWorld } from '../../../../src/validator/pipeline/stage-plan.ts';
import { answerStageCalls, callStage } from '../../../../src/validator/pipeline/stage-protocol.ts';
import { Fleet } from '../../network/overlay/fleet.ts';
import { silent } from '../../validator/fixtures.ts';

// Rows of 4096 tokens in a quarter of a model with 8 billion weights, on a validator with the least memory for that.
const NUMBERS = 4096 * 4096;
const sizes = { layers: 32, layerBytes: 872_415_232, headBytes: 2_101_346_304 };
const layers = { from: 8, to: 16 };
const spec = ModelSpec.parse({
  task: 'generation',
  architecture: { pretrained: { hub: 'a/b', lora: { rank: 8, maxLength: 4096 } } },
  data: { source: { configMap: { name: 'rows' } } },
  pipeline: { stages: 4 },
});
const charter = {
  models: [{ uid: 'uid', spec, base: { sizes } }],
  placements: [{ model: 'uid', layers, holders: ['self'] }],
};
const plan = planStages({
  charter: charter as unknown as StageWorld['charter'],
  self: 'self',
  baseOf: () => ({ cid: 'base', folder: 'files', cache: 'converted' }),
  holds: () => true,
  memoryLimit: driverBytes([{ spec, sizes }]) + stageBytes(spec, sizes, layers),
});

it('a stage has room for the inputs of its layers until the backward pass', () => {
  expect(plan.sessionBytes).toBeGreaterThan(9 * 4 * NUMBERS);
});

it('the activations reach the thread of a holder, and come back', async () => {
  const fleet = await Fleet.create();
  onTestFinished(() => fleet.stop());
  const run = async ({ call }: { call?: { input: Float32Array } }) => ({
    result: [call?.input],
    milliseconds: 1,
    sessions: 0,
  });
  const ignore = (): void => undefined;
  const host = new StageHost({
    startThread: () => ({ run, isStopped: false }) as never,
    clock,
    log: silent,
    onChange: ignore,
    onComputed: ignore,
  });
  await host.sync(plan);
  const [driver, holder] = await fleet.flock(2, (overlay) => answerStageCalls(overlay, host));
  const [input, adapter] = [new Float32Array(NUMBERS).fill(3), new Float32Array(5e6)];
  const call = { kind: 'forward', isTraining: true, sequences: 1, input, adapter } as const;
  // The first call takes a stream, and opens the direct channel for the second.
  for (const session of [1, 2]) {
    const [output] = await callStage(
      driver!.overlay,
      holder!.key.peerId,
      { model: 'uid', layers, session, call },
      new AbortController().signal,
    );
    expect(output?.[NUMBERS - 1]).toBe(3);
  }
});
