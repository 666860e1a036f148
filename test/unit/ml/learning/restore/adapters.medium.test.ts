import { describe, expect, it } from 'vitest';
import { checkData, loadStart } from '../../../../../src/ml/learning/index.ts';
import { jsonLines, TEXTS } from '../lora/engines.ts';
import { type Case, pull, restore, serving, started, train } from './pulled-folders.ts';

const LORA = { rank: 4, targetModules: ['q_proj', 'v_proj'] };
const data = { split: { testRows: 4, validationRows: 4 } };
const CHATS: Case = {
  file: jsonLines(TEXTS),
  task: 'generation',
  encoder: 'llama',
  pretrained: { lora: LORA },
  data: { ...data, format: 'jsonl' },
  serving: { version: 'best' },
};
const labelled = (label: (row: number) => unknown, rows = TEXTS) =>
  jsonLines(rows.map(({ text }, row) => ({ text, label: label(row) })));
const ENCODER = {
  encoder: 'bert',
  pretrained: { lora: { rank: 2 } },
  data: { ...data, format: 'jsonl', text: ['text'], label: 'label' },
  learning: { batchSize: 2 },
} as const;
const CLASSES: Case = { ...ENCODER, file: labelled((row) => ['sang', 'flew', 'slept'][row % 3]) };
const AMOUNTS: Case = { ...ENCODER, task: 'regression', file: labelled((row) => row + 0.5) };
const int8 = (lora: object) => ({ quantize: 'int8', lora: { ...LORA, ...lora } });

describe('a pulled LoRA adapter', () => {
  it.each<[string, Case]>([
    ['a language model', CHATS],
    ['a quantized base', { ...CHATS, pretrained: int8({ quantizedBase: true }) }],
    ['a classifier', CLASSES],
    ['a regression', AMOUNTS],
  ])('of %s is restored with its weights and description, and trains on', async (_, given) => {
    const before = train(await started(given), 2);
    const after = await restore(await pull(before), given);
    expect(after.description).toEqual(before.description);
    expect(after.engine.snapshot().tensors).toEqual(before.engine.snapshot().tensors);
    expect(train(after, 2).engine.snapshot().tensors).not.toEqual(before.engine.snapshot().tensors);
  });

  it.each([
    [CLASSES, labelled((row) => ['slept', 'sang'][row % 2])],
    [AMOUNTS, labelled((row) => 100 * row + 0.5)],
  ])('keeps its classes and the scaling of its target with a newer export', async (given, file) => {
    const before = await started(given);
    expect((await restore(await pull(before), { ...given, file })).description).toEqual(before.description);
  });

  it('is proposed as the first version if its epochs only make it worse', async () => {
    const before = train(await started(CHATS), 10);
    const learning = { epochs: 1, batchSize: 13, optimizer: { learningRate: '10' } };
    const { engine } = train(await restore(await pull(before), { ...CHATS, learning }), 2);
    expect(engine.validate()).toBeGreaterThan(before.engine.validate()!);
    expect(engine.best(Number.POSITIVE_INFINITY)?.tensors).toEqual(before.engine.snapshot().tensors);
  });

  it.each<[string, Partial<Case>]>([
    ['audits', { learning: { audit: {} }, options: { audit: { validator: 'self', run: 1 } } }],
    ['workers', { learning: { workers: { admit: 'Invited' } } }],
    [
      'privacy',
      {
        learning: { privacy: { epsilon: '3' } },
        data: { ...CHATS.data, partition: 'own' },
        options: { ownData: CHATS.file },
      },
    ],
    [
      'the same modules in another order, and longer rows',
      { pretrained: { lora: { rank: 4, alpha: 8, targetModules: ['v_proj', 'q_proj'], maxLength: 16 } } },
    ],
  ])('is restored with %s', async (_, change) => {
    const before = train(await started(CHATS), 2);
    const after = await restore(await pull(before), { ...CHATS, ...change });
    expect(after.engine.snapshot().tensors).toEqual(before.engine.snapshot().tensors);
  });

  it('is refused by name on another base, or with other settings', async () => {
    const folder = await pull(await started(CHATS));
    const advice = `Create a new Model with architecture.pretrained.lora ${JSON.stringify(LORA)}.`;
    const changes: [Partial<Case>, string][] = [
      [{ encoder: 'qwen2' }, 'is a LoRA adapter, and needs the very pretrained model'],
      [{ pretrained: int8({}) }, 'needs the very pretrained model'],
      [{ pretrained: { lora: { ...LORA, rank: 8 } } }, `another lora.rank. ${advice}`],
      [{ pretrained: { lora: { ...LORA, alpha: 4 } } }, `another lora.alpha. ${advice}`],
      [{ pretrained: { lora: { rank: 4, targetModules: ['all-linear'] } } }, `another lora.targetModules. ${advice}`],
    ];
    for (const [change, message] of changes)
      await expect(restore(folder, { ...CHATS, ...change })).rejects.toThrow(message);
  });

  it('is not taken for a head, nor a head for an adapter', async () => {
    const head = { ...CLASSES, pretrained: {} };
    await expect(restore(await pull(await started(CLASSES)), head)).rejects.toThrow('pretrained.lora {"rank":2}');
    await expect(restore(await pull(await started(head)), CLASSES)).rejects.toThrow(
      'without architecture.pretrained.lora',
    );
  });

  it('is refused if the spec declares its classes in another order', async () => {
    const schema = { classes: ['slept', 'sang', 'flew'] };
    const given = { ...CLASSES, data: { ...CLASSES.data, schema } };
    await expect(restore(await pull(await started(CLASSES)), given)).rejects.toThrow('data.schema.classes');
  });

  it('lets a validator check new own data, for which it has no base at hand', async () => {
    const given = { ...CHATS, data: { ...CHATS.data, partition: 'own' }, options: { ownData: CHATS.file } };
    const folder = await pull(await started(given));
    const { spec } = await restore(folder, given);
    const start = await loadStart(spec.architecture.from!, { fetch: serving(folder) });
    const model = { uid: 'restored', name: 'loans', spec, probeSeed: 7 };
    await checkData({ model, data: given.file, ownData: given.file, start }, new AbortController().signal);
  });
});
