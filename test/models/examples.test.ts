import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { globSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import OpenAI from 'openai';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet } from '../../src/operator/kinds.ts';
import { condition, type End, eventually, Home } from '../scenario/cluster.ts';
import { patient } from '../time-limits.ts';
import { largestDifference, readEncoderRecord } from '../unit/ml/pretrained/recorded-encoders.ts';
import { hubIsReachable } from './hub.ts';

const TITLE = 'the tutorials, and the examples with pretrained models';

/** They need no pretrained model, and the scenarios with the same names run their commands. */
const exclude = ['docs/tutorials/rollback.md', 'docs/tutorials/own-code.md'];
const pages = await Promise.all(
  globSync('docs/{pretrained,tutorials}/*.md', { exclude }).map((page) => readFile(page, 'utf8')),
);
const documented = pages.flatMap((page) => page.match(/(?<=^ {4}(?:\$ )?)(?:\.\/murmur|kubectl) .*/gm) ?? []);

describe.runIf(await hubIsReachable(TITLE))(TITLE, () => {
  let home: Home;
  const forwards: ChildProcess[] = [];
  const run = new Set<string>();

  beforeAll(async () => {
    home = await Home.make();
  });
  afterAll(async () => {
    for (const child of forwards) child.kill();
    await home.remove();
  });

  /** Runs a command of the documentation. @param more words that keep its effects within the test's folder */
  function shown(line: string, ...more: readonly string[]): Promise<End> {
    run.add(line);
    const words = [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);
    return home.done(...words.slice(1), ...more);
  }
  const up = (example: string) => shown(`./murmur up --manifest manifests/${example}.yaml`, '--cluster', 'embedded');

  /** Stops a fleet, which leaves the processors to the next one. */
  const stop = (name: string) => home.client.scale(ValidatorFleet, { namespace: 'default', name }, 0);

  const kubectl = () => execFileSync('tools/get.sh', ['kubectl'], { encoding: 'utf8' }).trim();
  const kubectlEnv = () => ({ ...home.env, KUBECONFIG: join(home.folder, 'cache', 'kubeconfig-murmuration') });

  /** OpenAI's client for the Service of a Model, on a free port. */
  async function openAi(model: string): Promise<OpenAI> {
    run.add(`kubectl port-forward service/${model}-serving 8080:8080`);
    const child = spawn(kubectl(), ['port-forward', `service/${model}-serving`, ':8080'], {
      env: kubectlEnv(),
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    forwards.push(child);
    let out = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      out += text;
    });
    const address = await eventually('a forwarded port', 30, async () => /127\.0\.0\.1:\d+(?= )/.exec(out)?.[0]);
    return new OpenAI({ baseURL: `http://${address}/v1`, apiKey: 'unused' });
  }

  describe('the tutorial with a table', () => {
    test('creates a cluster, and a model that beats the baseline, predicts and can be pulled', async () => {
      const trained = await shown('./murmur train samples/customers.csv --label churn');
      expect(trained.out).toMatch(
        /always "no"\n +accuracy +0\.[89]\d+ +0\.\d+ to 0\.\d+ +0\.700\n.*taken for.*murmur predict customers/s,
      );
      const { out } = await shown('./murmur predict customers --file samples/new-customers.csv');
      expect(out).toMatch(/^2 +yes .*\n3 +no /m);
      const folder = join(home.folder, 'customers');
      await shown('./murmur pull customers --format onnx --out customers-model', '--out', folder);
      expect(await readdir(folder)).toContain('model.onnx');
    });

    test('goes on with a new export that has another category, and stays as good', async () => {
      const { version, servedVersion } = (await home.find(Model, 'customers'))!.status!;
      const file = join(home.folder, 'march.csv');
      // A category with fewer than ten rows would count as "other".
      const added = Array.from({ length: 12 }, (_, at) => `W${at},${40 + at},weekly,2,99,5,yes\n`).join('');
      await writeFile(file, `${await readFile('samples/customers.csv', 'utf8')}${added}`);
      const result = JSON.parse((await home.done('train', file, '--name', 'customers', '-o', 'json')).out);
      expect(result).toMatchObject({ kind: 'TrainingResult', rows: 1012, warnings: [] });
      expect(result.version.age).toBeGreaterThan(version!.age);
      expect(result.metrics.loss).toBeLessThan(1.3 * Number(servedVersion!.metrics!.loss));
    });
  });

  describe('embeddings.yaml', () => {
    afterAll(() => stop('embedder'));

    test('serves embeddings as soon as `up` has ended', async () => {
      await up('embeddings');
      const { out } = await shown('./murmur embed minilm "Where is my parcel?" "My order has not arrived"');
      expect(out).toMatch(/-?0\.\d+/);
    });

    test('shows the pinned files in its status', () => {
      run.add("kubectl get mdl minilm -o jsonpath='{.status.pretrained}'");
      const words = ['get', 'mdl', 'minilm', '-o', 'jsonpath={.status.pretrained}'];
      expect(execFileSync(kubectl(), words, { env: kubectlEnv(), encoding: 'utf8' })).toContain('model.safetensors');
    });

    test("gives OpenAI's client and `murmur embed` the embeddings of sentence-transformers", async () => {
      const { texts = [], embeddings } = readEncoderRecord('test/models/recorded/all-MiniLM-L6-v2.json');
      const [text = '', expected] = [texts[0], embeddings.slice(0, 1)];
      const client = await openAi('minilm');
      expect((await client.models.list()).data.map(({ id }) => id)).toEqual(['minilm']);
      const { data } = await client.embeddings.create({ model: 'minilm', input: [text] });
      expect(largestDifference(Float32Array.from(data[0]!.embedding), expected)).toBeLessThan(1e-4);
      const printed = JSON.parse((await home.done('embed', 'minilm', text, '-o', 'json')).out);
      expect(largestDifference(Float32Array.from(printed.embeddings[0].embedding), expected)).toBeLessThan(1e-4);
    });
  });

  describe('the tutorial with texts', () => {
    test('finds the columns, and sorts tickets that it has not seen', async () => {
      const { err } = await shown('./murmur train samples/text-classifier/tickets.csv');
      expect(err).toMatch(/classification of category .* from the text in text/);
      const { out } = await shown(
        './murmur predict tickets --text "My package never showed up"',
        ...['--text', 'How do I change the password of my account?'],
      );
      expect(out).toMatch(/^1 +delivery .*\n2 +account /m);
    });

    test('is found by its task', async () => {
      expect((await shown('./murmur search classification')).out).toContain('tickets');
    });
  });

  describe('pipeline.yaml', () => {
    afterAll(() => stop('runners'));

    test('answers through three stages, which `kubectl get ms` shows', async () => {
      await up('pipeline');
      const line = './murmur chat relay "What is the capital of Germany?" --temperature 0';
      expect((await shown(line, '--max-tokens', '16')).out).toMatch(/Berlin/);
      run.add('kubectl get ms');
      const shards = () => execFileSync(kubectl(), ['get', 'ms'], { env: kubectlEnv(), encoding: 'utf8' });
      const holders = () =>
        shards()
          .match(/(?<=^relay-\d .* layers? [-\d]+ on )runners-\d\b/gm)
          ?.toSorted();
      await expect.poll(holders, { interval: 500 }).toEqual(['runners-0', 'runners-1', 'runners-2']);
      expect(shards()).toMatch(/^NAME .* STAGE$/m);
    });

    test('names a stage while it has no holder', async () => {
      await home.client.delete(Pod, { namespace: 'default', name: 'runners-1' });
      const serving = async () => condition(await home.find(Model, 'relay'), 'Serving');
      const message = expect.stringMatching(/^Stage \d \(layers \d+-\d+\) has no running holder/);
      await expect.poll(serving).toMatchObject({ reason: 'StageUnavailable', message });
      await expect.poll(serving, { timeout: patient(120_000) }).toMatchObject({ status: 'True' });
    });
  });

  describe('the tutorial with chats', () => {
    const QUESTION = 'What is the capital of Germany?';
    const ANSWER = /^Arr, that be .*, matey!/;

    test('answers in the style of its chats', async () => {
      const line = './murmur train samples/lora/chats.jsonl --name pirate';
      expect((await shown(line)).out).toMatch(/before training\n +perplexity +\d/);
      expect((await shown(`./murmur chat pirate "${QUESTION}" --temperature 0`)).out).toMatch(ANSWER);
    });

    test("chats with OpenAI's client, also as a stream", async () => {
      const { completions } = (await openAi('pirate')).chat;
      const messages = [{ role: 'user' as const, content: QUESTION }];
      const request = { model: 'pirate', messages, temperature: 0, max_tokens: 24 };
      const { choices, usage } = await completions.create(request);
      expect(choices).toMatchObject([{ message: { content: expect.stringMatching(ANSWER) }, finish_reason: 'stop' }]);
      expect(usage?.completion_tokens).toBeGreaterThan(5);
      const pieces: string[] = [];
      for await (const chunk of await completions.create({ ...request, stream: true }))
        pieces.push(chunk.choices[0]?.delta.content ?? '');
      expect(pieces.length).toBeGreaterThan(5);
      expect(pieces.join('')).toBe(choices[0]!.message.content);
    });

    test('has a certified adapter, which is saved for peft', async () => {
      const folder = join(home.folder, 'adapter');
      const line = './murmur pull pirate --format peft --out pirate-adapter';
      const { signedBy } = JSON.parse((await shown(line, '--out', folder, '-o', 'json')).out);
      expect(signedBy.toSorted()).toEqual(['trainers-0', 'trainers-1']);
      expect(await readdir(folder)).toContain('adapter_model.safetensors');
      const { hub } = (await home.find(Model, 'pirate'))!.spec.architecture.pretrained!;
      const config = JSON.parse(await readFile(join(folder, 'adapter_config.json'), 'utf8'));
      expect(config).toMatchObject({ peft_type: 'LORA', r: 8, base_model_name_or_path: hub });
    });
  });

  test('have run all commands of the documentation, without a restart of a validator', async () => {
    expect(documented.length).toBeGreaterThan(5);
    expect(documented.filter((line) => !run.has(line))).toEqual([]);
    expect(await home.restarts('default')).toBe(0);
  });
});
