import { describe, expect, onTestFinished, test } from 'vitest';
import { loadOnnxRuntime } from '../../src/ml/graph/index.ts';
import { PretrainedJobs } from '../../src/ml/inference/pretrained/jobs.ts';
import { scratchFolder } from '../unit/ml/graph/executors.ts';
import { isValid, randomSchemas } from '../unit/ml/inference/grammar/random-schemas.ts';
import { download, hubIsReachable } from './hub.ts';

const TITLE = 'a real model with random schemas';
const SCHEMAS = 200;
const CLIENTS = 8;

describe.runIf(await hubIsReachable(TITLE))(TITLE, () => {
  const cache = scratchFolder();

  test('finishes only valid answers', async ({ signal, annotate }) => {
    const folder = await download('HuggingFaceTB/SmolLM2-135M-Instruct', signal);
    const answers = randomSchemas(SCHEMAS).map((schema) => ({ schema, text: '', end: '' }));
    const jobs = new PretrainedJobs({
      executor: async () => loadOnnxRuntime(1),
      memoryLimit: 2 ** 32,
      usedBytes: () => 0,
      now: () => performance.now(),
      send(notice) {
        if (notice.kind === 'failed') answers[notice.job]!.end = notice.error.message;
        if (notice.kind !== 'result' || !('text' in notice.result)) return;
        answers[notice.job]!.text += notice.result.text;
        answers[notice.job]!.end = notice.result.finishReason ?? '';
      },
    });
    onTestFinished(() => jobs.close());
    await jobs.handle({ kind: 'hold', weights: 0, use: { base: { cid: 'smol', folder, cache }, output: 'text' } });

    const prompt = { messages: [{ role: 'user', content: 'Write a short example in JSON.' }] };
    const waiting = answers.entries();
    const client = async (): Promise<void> => {
      for (const [job, { schema }] of waiting) {
        const request = { prompt, format: { schema }, sampling: { temperature: 1, seed: job, maxTokens: 64 } };
        // On a busy machine, a request can wait too long for its grammar. OpenAI's clients retry that too.
        do await jobs.handle({ kind: 'start', job, weights: 0, work: { kind: 'generate', request } });
        while (answers[job]!.end.includes('Try again later') && !signal.aborted);
      }
    };
    await Promise.all(Array.from({ length: CLIENTS }, client));

    const finished = answers.filter(({ end }) => end !== 'length');
    await annotate(`${finished.length} of ${SCHEMAS} answers finished`);
    expect(finished.filter(({ schema, text, end }) => end !== 'stop' || !isValid(schema, text))).toEqual([]);
    expect(finished.length).toBeGreaterThan(SCHEMAS / 2);
  });
});
