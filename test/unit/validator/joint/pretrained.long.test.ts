import { describe, expect, it } from 'vitest';
import { hasCommonRounds, TrainingSpec } from '../../../../src/api/index.ts';
import { agreedSpecOf, modelProblems } from '../../../../src/network/joint/index.ts';
import { verifyCertificate } from '../../../../src/network/trust/index.ts';
import { tickets, ticketsCsv } from '../../ml/learning/head/tickets.ts';
import { jsonLines, modelFolder, TEXTS } from '../../ml/learning/lora/engines.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { untilFinal } from '../common-rounds/members.ts';
import { digits, eventually } from '../flock.ts';
import { baseOf, pinOf } from '../pretrained/stage.ts';
import { Consortium, type Owner } from './consortium.ts';

const REPOSITORY = 'test/tiny';

interface Case {
  readonly family: 'bert' | 'llama';
  readonly task?: 'generation';
  readonly lora?: object;
  readonly data?: object;
  readonly learning: object;
  /** The rows of each owner. */
  readonly files: readonly [Buffer, Buffer];
}

const seatOf = ({ birds }: Owner): string => birds[0].name;
const urlOf = (owner: Owner, route: string): string => `${owner.flock.birds.get(seatOf(owner))!.running.url}${route}`;

/** Two owners, of which one only dials, train until each has merged a model of the other and serves a version that both have signed. */
async function train(
  opened: AsyncDisposableStack,
  { family, task, lora, data, learning, files }: Case,
): Promise<Owner[]> {
  const hub = opened.use(await MockHub.start({ [REPOSITORY]: modelFolder(family) }));
  const { spec: agreed } = agreedSpecOf({
    task,
    architecture: { pretrained: { hub: REPOSITORY, endpoint: hub.url, revision: hub.commit(REPOSITORY), lora } },
    data: { partition: 'own', ...data },
    learning,
    versions: { everyAge: 40 },
  });
  expect(modelProblems(agreed)).toEqual([]);
  const model = { ...digits(), spec: TrainingSpec.parse(withLocalFields(agreed, { serving: { version: 'best' } })) };
  const consortium = opened.use(new Consortium(model));
  const owners = [
    await consortium.owner('a', 'exposed', [files[0].toString()]),
    await consortium.owner('b', 'dials', [files[1].toString()]),
  ];
  await consortium.agree(owners);
  await Promise.all(
    owners.map((owner) => consortium.start(owner, {}, { MURMURATION_ALLOWED_ADDRESSES: '127.0.0.0/8' })),
  );

  // Each operator records what its own validators have found.
  for (const [field, find] of Object.entries({ pin: pinOf, base: baseOf })) {
    const [ofA, ofB] = await Promise.all(owners.map((owner) => find(owner.flock, seatOf(owner))));
    expect(ofB).toEqual(ofA);
    Object.assign(model, { [field]: ofA });
    for (const owner of owners) await consortium.charter(owner);
  }

  if (hasCommonRounds(model.spec)) await untilFinal(owners);
  for (const owner of owners) {
    await eventually(`${owner.name} to merge, and to serve a certified version`, 120, async () => {
      const [{ serves }] = (await owner.flock.status(seatOf(owner))).models;
      const metrics = await (await fetch(urlOf(owner, '/metrics'))).text();
      return (serves?.startsWith('bafy') && /direction="in",outcome="ok"\} [1-9]/.test(metrics)) || undefined;
    });
  }
  const certificate = await eventually('an operator to hear of it', 30, async () => consortium.certificates[0]);
  expect(verifyCertificate(certificate, [], { quorum: '1/1', minimumVoters: 2 }, consortium).ok).toBe(true);
  return owners;
}

/** Waits for an answer, since the model is loaded for the first request. */
const ask = (owner: Owner, route: string, body: object) =>
  eventually(`${owner.name} to answer`, 60, async () => {
    const response = await fetch(urlOf(owner, route), { method: 'POST', body: JSON.stringify(body) });
    const text = await response.text();
    if (response.status === 503) return undefined;
    expect(response.headers.get('murmuration-version'), text).toMatch(/^bafy/);
    return JSON.parse(text);
  });

describe.each([
  { loop: 'gossip', learning: { strategy: 'gossip', waitMilliseconds: 300 } },
  {
    loop: 'common rounds',
    learning: { commonRounds: {}, waitMilliseconds: 10, earlyStopping: { patience: 40, minDelta: '0.5' } },
  },
])('two owners with a pretrained base, no shared file and $loop', ({ learning }) => {
  it('train a head, which both serve', async () => {
    await using opened = new AsyncDisposableStack();
    const data = { text: ['text'], label: 'topic', schema: { classes: ['colour', 'animal', 'bank'] } };
    const unseen = tickets(6, 200);
    for (const owner of await train(opened, {
      family: 'bert',
      data,
      learning,
      files: [ticketsCsv(60), ticketsCsv(90, 60)],
    })) {
      const instances = unseen.map(([text]) => text);
      const { predictions, classes } = await ask(owner, '/v1/models/digits:predict', { instances });
      const topics = predictions.map((row: number[]) => classes[row.indexOf(Math.max(...row))]);
      expect(topics).toEqual(unseen.map(([, topic]) => topic));
    }
  });

  it('train a LoRA adapter, with which both generate', async () => {
    await using opened = new AsyncDisposableStack();
    const files = [jsonLines(TEXTS.slice(0, 25)), jsonLines(TEXTS.slice(25))] as const;
    for (const owner of await train(opened, {
      family: 'llama',
      task: 'generation',
      lora: { rank: 4 },
      learning,
      files,
    })) {
      const request = { model: 'digits', prompt: 'the crow and', max_tokens: 4, temperature: 0 };
      const { choices } = await ask(owner, '/v1/completions', request);
      expect(choices[0].text).not.toBe('');
    }
  });
});
