import type { Case } from './verdict.table.ts';

type Fields = Readonly<Record<string, unknown>>;
const DATA = { source: { builtin: 'digits' }, partition: 'own' };
const FIXED = 'learning.privacy cannot be added, removed or changed later';

const specOf = (privacy: Fields, { learning = {}, ...rest }: Readonly<Record<string, Fields>> = {}): Fields => ({
  data: DATA,
  learning: { privacy: { epsilon: '3', ...privacy }, ...learning },
  ...rest,
});
const model = (title: string, spec: Fields, says?: string, before?: Fields): Case => ({
  title: `with privacy ${title}`,
  kind: 'Model',
  spec,
  ...(says === undefined ? {} : { says }),
  ...(before === undefined ? {} : { before }),
});
const budget = (privacy: Fields, says?: string): Case => model(JSON.stringify(privacy), specOf(privacy), says);
const beside = (fields: Readonly<Record<string, Fields>>, says?: string): Case =>
  model(`and ${JSON.stringify(fields)}`, specOf({}, fields), says);
const CODE = { runtime: 'torch' };
const TEXTS = { source: { configMap: { name: 'songs' } }, text: ['text'], partition: 'own' };

/** Models with `learning.privacy`. */
export const PRIVACY_CASES: readonly Case[] = [
  budget({}),
  budget({ epsilon: '0.1', delta: '0.000000000001', samplingRate: '1', steps: 1, clip: '0.5' }),
  budget({ epsilon: '0' }, 'epsilon must be from "0.1" to "100"'),
  budget({ delta: '1e-5' }, 'delta must be a decimal number'),
  budget({ samplingRate: '1.5' }, 'samplingRate must be from'),
  beside({ architecture: { pretrained: { hub: 'birds/songs' } }, data: TEXTS }),
  beside({ architecture: { pretrained: { hub: 'birds/songs', lora: { rank: 8 } } }, data: TEXTS }),
  beside({ architecture: { layers: [{ class_name: 'BatchNormalization' }] } }, 'use LayerNormalization'),
  beside({ architecture: { keras: '{"class_name": "BatchNormalization"}' } }, 'use LayerNormalization'),
  beside({ data: { ...DATA, partition: 'iid' } }, 'needs data.partition: own'),
  beside({ data: { partition: 'own', shape: [4], schema: { classes: ['a', 'b'] } } }, 'data.probe: own cannot be used'),
  beside({ data: { ...DATA, users: {} } }, 'data.users cannot be used with learning.privacy'),
  beside({ learning: { strategy: 'federated' } }, 'learning.strategy must be gossip'),
  beside({ learning: { batchSize: 64 } }, 'set learning.privacy.samplingRate'),
  beside({ learning: { baseline: true } }, 'learning.baseline cannot be used with learning.privacy'),
  beside({ code: CODE, data: { partition: 'own' }, learning: { commonRounds: {} } }),
  beside({ code: CODE, data: { partition: 'own' } }),
  beside({ code: CODE, data: { partition: 'own' }, learning: { merge: 'pooled' } }),
  beside(
    { code: CODE, data: { partition: 'own' }, learning: { commonRounds: {}, weighByRows: true } },
    'learning.weighByRows cannot be used with learning.privacy',
  ),
  model('whose clip changes', specOf({ clip: '2' }), undefined, specOf({})),
  model('whose steps change', specOf({ steps: 2000 }), FIXED, specOf({})),
  model('that is added', specOf({}), FIXED, { data: DATA }),
  model('that is removed', { data: DATA }, FIXED, specOf({})),
];
