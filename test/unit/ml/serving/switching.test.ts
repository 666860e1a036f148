import { describe, expect, it } from 'vitest';
import type { Clock } from '../../../../src/lib/base/index.ts';
import type { Call } from '../../../../src/ml/serving/index.ts';
import { ManualClock, settled } from '../../network/chunks/manual-clock.ts';
import { AdapterStand, BASE_CID } from './adapter-stand.ts';
import { cidOf, Stand } from './fixtures.ts';

const STORED = [600, 400, 200];
const READ_MS = 20_000;
const STREAM: Call = { verb: 'completions', body: '{"model": "digits", "prompt": "Once", "stream": true}' };
const PREDICT: Call = { verb: 'predict', body: '{"instances": [[1]]}' };

/** The age of the weights that have computed all of an answer, or else its error. */
async function answerOf(stand: Stand, call: Call): Promise<number | string> {
  const { status, body, events, served } = await stand.server.answer(stand.model, call);
  if (status !== 200) return body;
  const pieces = (await Array.fromAsync(events ?? [])) as { choices: { text: string }[] }[];
  const words = pieces.flatMap(({ choices }) => choices[0]!.text.split(' ').filter(Boolean));
  const ages = new Set<number>(events === undefined ? JSON.parse(body).predictions[0] : words.map(Number));
  const [age] = ages;
  return ages.size === 1 && served === cidOf(age!) ? age! : `${served} has answered with ${[...ages]}`;
}

describe.each([
  ['predictions', (clock: Clock) => new Stand(clock), PREDICT],
  ['streams of an adapter', (clock: Clock) => new AdapterStand(clock, 3_000), STREAM],
])('%s, while a version takes 20 s to read,', (_what, create, call) => {
  it('survive a promotion, a rollback and an unpin', async () => {
    const clock = new ManualClock();
    const stand = create(clock).serve('best', STORED, 400);
    stand.fetch = () => new Promise((resolve) => clock.after(READ_MS, resolve));
    const phases: Promise<number | string>[][] = [];
    const announced: (string | undefined)[] = [];
    /** Sends five requests each second, for 24 s. */
    const load = async (version: string, selected: number): Promise<void> => {
      const answers: Promise<number | string>[] = [];
      phases.push(answers);
      stand.serve(version, STORED, selected);
      for (let second = 0; second < 24; second++) {
        stand.server.refresh();
        const serves = stand.server.serves(stand.model.uid);
        if (announced.length === 0 || announced.at(-1) !== serves) announced.push(serves);
        for (let i = 0; i < 5; i++) answers.push(answerOf(stand, call));
        await clock.pass(1_000);
      }
    };
    await load('best', 400);
    await load('best', 600);
    await load(cidOf(200), 200);
    await load('best', 400);
    await clock.pass(3_000);
    const answered = await Promise.all(phases.map(async (answers) => [...new Set(await Promise.all(answers))]));
    expect(answered).toEqual([[400], [400, 600], [200], [200, 400]]);
    expect(announced).toEqual([undefined, cidOf(400), cidOf(600), undefined, cidOf(200), cidOf(400)]);
  });
});

describe('an adapter', () => {
  it('is not replaced by its base when its versions are lost', async () => {
    const clock = new ManualClock();
    const stand = new AdapterStand(clock).serve('best', []);
    expect(await answerOf(stand, STREAM)).toBe(0);
    stand.hasLostVersions = true;
    const answer = answerOf(stand, STREAM);
    await clock.pass(10_200);
    expect([await answer, stand.server.serves(stand.model.uid)]).toEqual([expect.stringContaining('lost'), undefined]);
  });

  it('does not answer again between a rollback to its base and the next version', async () => {
    const stand = new AdapterStand(new ManualClock()).serve('best', STORED, 400);
    expect(await answerOf(stand, STREAM)).toBe(400);
    expect(await answerOf(stand.serve(BASE_CID, STORED), STREAM)).toBe(0);
    expect(await answerOf(stand.serve('best', STORED, 600), STREAM)).toBe(600);
  });

  it('does not keep its base loaded when it was only loaded in advance', async () => {
    const stand = new AdapterStand(new ManualClock()).serve('best', STORED, 400);
    for (let i = 0; i < 3; i++) {
      stand.server.refresh();
      await settled();
    }
    expect([stand.server.serves(stand.model.uid), stand.held.size]).toEqual([cidOf(400), 0]);
  });
});
