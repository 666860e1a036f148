import OpenAI from 'openai';
import { expect, test } from 'vitest';
import type { startValidator } from '../../../../src/validator/index.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../../ml/pretrained/recorded-encoders.ts';
import { tinyModel } from '../../ml/serving/pretrained-stand.ts';
import { hasHistory, previousValidator } from '../../releases/sources.ts';
import { folder } from '../fixtures.ts';
import { eventually, Flock } from '../flock.ts';
import { pinOf } from '../pretrained/stage.ts';

const greedy = { model: 'llama', temperature: 0, max_tokens: 4 };

interface Setting {
  readonly release?: typeof startValidator;
  readonly hasRoom?: boolean;
}

/** Starts two validators, and returns their clients when those with room for the model serve it. */
async function startTwo(flock: Flock, settings: readonly [Setting, Setting]) {
  await using hub = await MockHub.start({ 'test/llama': tinyFolder('llama') });
  const model = tinyModel('llama', { task: 'generation' }, { endpoint: hub.url });
  const birds = await Promise.all(
    settings.map(async (one, at) => ({ hasRoom: true, ...one, ...(await flock.hatch(`flock-${at}`)) })),
  );
  const members = birds.map(({ member, hasRoom }) => (hasRoom ? member : { ...member, storage: 1024 }));
  await flock.charter(members, [model]);
  const started = await Promise.all(birds.map((bird) => flock.start(bird, {}, bird.release)));
  await flock.charter(members, [{ ...model, pin: await pinOf(flock, 'flock-0') }]);
  for (const { name } of birds.filter(({ hasRoom }) => hasRoom))
    await eventually(`${name} to serve`, 90, async () => (await flock.status(name)).models[0]?.serves);
  return started.map(
    ({ running }) => new OpenAI({ baseURL: `${running.url}/v1`, apiKey: 'unused', maxRetries: 0 }),
  ) as [OpenAI, OpenAI];
}

const streamOf = (client: OpenAI, more: object = {}) =>
  eventually('a stream', 30, () =>
    client.completions.create({ ...greedy, prompt: 'the owl', ...more, stream: true }).catch(() => undefined),
  );

const textOf = async (chunks: AsyncIterable<OpenAI.Completion>) =>
  (await Array.fromAsync(chunks, ({ choices }) => choices[0]?.text)).join('');

test('the next turn of a conversation finds its prefix through another validator', async () => {
  await using flock = await Flock.make();
  const [one, other] = await startTwo(flock, [{}, {}]);
  let conversations = 0;
  let hits = 0;
  // Validators disagree until they have each other's reports. Without routing there is no hit at all.
  await eventually('eight hits in a row', 60, async () => {
    const request = { ...greedy, cache_salt: `${conversations++}` };
    const messages: OpenAI.ChatCompletionMessageParam[] = [
      { role: 'user', content: 'Where do the starlings sleep in winter?' },
    ];
    const first = await one.chat.completions.create({ ...request, messages });
    messages.push({ role: 'assistant', content: 'In reeds.' }, { role: 'user', content: 'Why?' });
    const { usage } = await other.chat.completions.create({ ...request, messages });
    hits = (usage?.prompt_tokens_details?.cached_tokens ?? 0) > first.usage!.prompt_tokens / 2 ? hits + 1 : 0;
    return hits === 8 || undefined;
  });
});

test('a validator signs a forwarded stream, and finishes one when it is stopped', async () => {
  await using flock = await Flock.make();
  const [, client] = await startTwo(flock, [{}, { hasRoom: false }]);
  const signing = client.withOptions({ defaultHeaders: { 'murmuration-receipt': 'required' } });
  const signed = await Array.fromAsync(await streamOf(signing, { seed: 1 }));
  expect(signed.at(-1)).toMatchObject({ receipt: { validator: flock.birds.get('flock-0')!.member.peerId } });

  const stream = await streamOf(client, {
    n: 16,
    max_tokens: 240,
    logit_bias: { 2: -100 },
    stream_options: { include_usage: true },
  });
  await flock.stop('flock-0');
  expect((await Array.fromAsync(stream)).at(-1)?.usage?.completion_tokens).toBe(16 * 240);
});

test.runIf(hasHistory()).each(['answers', 'forwards'])('a validator of the last release %s a stream', async (role) => {
  const old = { release: await previousValidator(await folder()) };
  await using flock = await Flock.make();
  const [serving, forwarding] = await startTwo(
    flock,
    role === 'answers' ? [old, { hasRoom: false }] : [{}, { ...old, hasRoom: false }],
  );
  const { choices } = await serving.completions.create({ ...greedy, prompt: 'the owl' });
  expect(await textOf(await streamOf(forwarding))).toBe(choices[0]!.text);
});
