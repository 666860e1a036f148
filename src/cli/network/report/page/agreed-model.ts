/** What a Model is, what it reads, and what that tells other owners. Pure. */
import {
  type DataSchema,
  hasOwnProbe,
  hasSecureSum,
  isAsynchronous,
  isTabular,
  type ModelSpec,
  maxShareOf,
  settingsOf as realSettingsOf,
  skipsAbsentOwners,
  splitWayOf,
  weighsByRows,
} from '../../../../api/index.ts';
import { count, measure, plural } from '../../../../client/numbers.ts';
import { isRecord } from '../../../../lib/base/index.ts';
import { heldOutText } from '../../../train/held-out.ts';
import { termsOfRun } from '../participants.ts';
import { findsGroups } from '../pooling.ts';
import { type StudiedModel, type Study, specOf } from '../study.ts';
import type { Terms } from '../terms.ts';
import { type Content, facts, heading, html, note, paragraph, percent, table } from './markup.ts';

type SchemaColumn = NonNullable<DataSchema['columns']>[number];

export function agreedPart(model: StudiedModel, { chain }: Study): Content {
  const { spec } = model;
  const title = heading('What was agreed', 'proven');
  if (spec === undefined)
    return [title, paragraph('Only a later release can read its settings. The appendix has them.')];
  const { data, code, learning } = spec;
  const columns = data?.schema?.columns;
  return [
    title,
    facts([
      ['Model', kindText(spec)],
      ['It reads', readsText(spec)],
      ['It predicts', code === undefined && labelText(spec)],
      ['Held-out rows', code === undefined && heldOutRowsText(spec)],
      ['Training', trainingText(spec, model, termsOfRun(model, chain))],
      ['Privacy', privacyText(spec)],
      ['Secure sum', hasSecureSum(spec) && SUM_TEXT],
      ['Absent sites', skipsAbsentOwners(spec) && SKIPPING_TEXT],
      ['Other owners see', seenText(spec, model)],
      [
        'Outside workers',
        learning.workers && 'Each owner may invite outsiders to compute. They see the weights and the shared rows.',
      ],
    ]),
    columns !== undefined && [
      table<SchemaColumn>(
        [
          { head: 'Column', kind: 'name', cell: ({ name }) => name },
          { head: 'Values, as every owner can read them in the agreement', cell: valuesText },
        ],
        columns,
      ),
      note('Other columns of a file are not used. Each site may map its own names, codes and units to these.'),
    ],
  ];
}

function kindText({ code, task = 'classification', architecture }: ModelSpec): string {
  if (code !== undefined) {
    const tensors = plural(Object.keys(code.tensors?.shapes ?? {}).length, 'tensor');
    const image = code.imageDigest === undefined ? '' : ` and the image ${code.imageDigest}`;
    return `Each owner runs its own copy of the training code. The agreement fixes the shapes of ${tensors}${image}, but not the code itself.`;
  }
  const { preset = 'mlp', layers, keras, from, pretrained } = architecture;
  if (pretrained !== undefined)
    return `For ${task}: ${pretrained.lora ? 'LoRA adapters' : 'a last layer'} on the pretrained model ${pretrained.hub}.`;
  if ((layers ?? keras ?? from) !== undefined)
    return `For ${task}: a neural network with layers that the owners have chosen.`;
  return `For ${task}: ${preset === 'logistic' ? 'a linear model' : `a neural network of the built-in kind “${preset}”`}.`;
}

function readsText({ code, data }: ModelSpec): string {
  if (code !== undefined) return "Whatever each owner's code reads. The agreement does not limit that.";
  const rows = data?.partition === 'own' ? "Each site's own rows" : 'A data set that all owners can read';
  if (data?.schema?.columns !== undefined)
    return `${rows}, with the ${plural(data.schema.columns.length, 'column')} below.`;
  return data?.text === undefined ? `${rows}.` : `${rows}, with the text in: ${data.text.join(', ')}.`;
}

function labelText({ data }: ModelSpec): string | undefined {
  const [label, classes] = [data?.label === undefined ? undefined : `The column ${data.label}`, data?.schema?.classes];
  if (classes === undefined) return label && `${label}.`;
  return `${label ?? 'The label'}, with the classes: ${classes.join(', ')}.`;
}

const FOUND_TEXT =
  ' A site whose table has a column of patients sets aside whole patients instead, and one whose labels drift in time its newest rows.';

function heldOutRowsText(spec: ModelSpec): string {
  const { data, learning } = spec;
  const way = splitWayOf(data?.split);
  const found = way === undefined && findsGroups(spec) && learning.privacy === undefined ? FOUND_TEXT : '';
  return hasOwnProbe(data)
    ? `Each site sets aside ${heldOutText(way)}: validation rows to choose the best version, and test rows for the results.${found}`
    : `Validation and test rows come from a data set that all owners can read: ${data?.source.builtin ?? data?.source.url ?? 'see the appendix'}.`;
}

/** The versions of stored code may be from gossip. */
const hadCommonRounds = ({ spec, rounds }: StudiedModel): boolean =>
  (spec?.learning.commonRounds ?? rounds) !== undefined;

function trainingText(spec: ModelSpec, model: StudiedModel, terms: readonly Terms[]): string {
  if (!hadCommonRounds(model))
    return 'Without common rounds. Each site trains, and decides by itself which weights of the others it merges into its own.';
  const limit = hasSecureSum(spec) ? '' : limitText(terms);
  const shares = weighsByRows(spec) ? `by the numbers of rows that they state${limit}` : 'with equal shares';
  const late = isAsynchronous(spec) ? ' While a site is slow, its last change stands in.' : '';
  return `In common rounds (federated averaging). All sites train from the same weights, and average the results ${shares}.${late}`;
}

/** The default limit depends on the number of owners, so it can have changed during a run. */
function limitText(terms: readonly Terms[]): string {
  const limits = terms
    .map(({ agreement: { number, owners }, model }) => ({
      number,
      share: maxShareOf(specOf(model)?.learning.commonRounds, owners.length),
    }))
    .filter(({ share }, at, all) => share !== all[at - 1]?.share);
  const textOf = (share: number): string =>
    share < 1 ? `at most ${percent(share)} for one site` : 'no limit for one site';
  const [first, ...later] = limits;
  if (first === undefined || (first.share >= 1 && later.length === 0)) return '';
  return [
    `, with ${textOf(first.share)}`,
    ...later.map(({ number, share }) => `from agreement ${number} on ${textOf(share)}`),
  ].join(', and ');
}

const privacyText = ({ code, learning: { privacy } }: ModelSpec): string =>
  privacy === undefined
    ? 'No differential privacy was agreed. Murmuration sends no rows, but the weights that it sends can reveal information about them.'
    : `Differential privacy for each row of a site, with epsilon ${privacy.epsilon} and delta ${privacy.delta}. A model that starts again spends this budget again.${code === undefined ? '' : " Each site's code declares that it adds the noise. Its steps are counted, but the noise cannot be checked."}`;

/** Nothing for a Model without `learning.privacy`. */
export function spentPart({ spec, measured }: StudiedModel): Content {
  const [agreed, spent] = [spec?.learning.privacy, measured?.privacy];
  if (agreed === undefined) return undefined;
  const title = heading('The privacy budget that this site has spent', 'measured');
  if (spent === undefined)
    return [title, paragraph(`Its cluster has no count. Assume all of epsilon ${agreed.epsilon}.`)];
  return [
    title,
    paragraph(
      `Epsilon ${spent.spentEpsilon} of the agreed ${agreed.epsilon}, at delta ${agreed.delta}, in ${count(spent.spentSteps)} of ${plural(agreed.steps, 'step')}.`,
      spent.spentByRows !== undefined &&
        ` In all its private models, also in removed ones, its rows have spent an epsilon of ${spent.spentByRows}.`,
      spec?.code !== undefined && ' That holds only if its code has added the noise that it declares.',
    ),
    note(
      'This site states that figure, and no signature proves it. Steps count before they are taken, so it is an upper bound. Each other site has a budget of its own. ',
      spent.spentByRows === undefined
        ? 'The epsilons of other models on the same rows add to it, also those of models that were removed or started again.'
        : 'What the same people spend in another namespace or cluster is not counted.',
    ),
  ];
}

const SUM_TEXT =
  'Each site masks what it sends, so that the masks cancel only in the sum of all sites. All other sites together could still work out the part of one. ' +
  'The sum hardly hides a site that has most rows, or a category that only one site has. ' +
  'A site that poisons the model cannot be found. The method is experimental, and no cryptographer has reviewed it.';

const SKIPPING_TEXT =
  'More than two thirds of the sites go on while the rest are away. Sums with and without a site show its change, which then only its noise protects.';

function seenText(spec: ModelSpec, model: StudiedModel): string {
  if (hasSecureSum(spec))
    return `Only sums over all sites: of the trained weights, ${weighsByRows(spec) ? 'the numbers of rows, ' : ''}and the measured figures. Of one site, they see its votes, when it trains or gets new rows, and whether it has rows and a loss.`;
  const rows = hasOwnProbe(spec.data) ? 'its own' : 'the shared';
  const losses = hadCommonRounds(model) ? [`its losses on ${rows} validation rows`] : [];
  const figures = spec.code
    ? ['and the metrics that its code measures.']
    : [...losses, `and its metrics on ${rows} test rows.`];
  const seen = [
    'The weights that each site has trained',
    ...(weighsByRows(spec) ? ['its number of rows'] : []),
    ...figures,
  ];
  return seen.join(', ');
}

function valuesText({ kind = 'number', categories, unit, offset, factor, bins, fill }: SchemaColumn): string {
  const parts = [
    categories === undefined ? `A ${kind}${unit ? ` in ${unit}` : ''}` : `One of: ${categories.join(', ')}`,
    offset !== undefined && `centred on ${offset}`,
    factor !== undefined && `divided by ${measure(1 / Number(factor))}`,
    bins !== undefined && `with ${bins.length} edges of bins from ${bins[0]} to ${bins.at(-1)}`,
    fill !== undefined && `in which empty cells count as ${fill}`,
  ];
  return parts.filter((part) => part !== false).join(', ');
}

function presetOf(spec: ModelSpec): object {
  const { batchSize, optimizer } = realSettingsOf(spec);
  return { batchSize, optimizer };
}

/** Every field that the table of columns does not have. */
export function settingsOf(model: StudiedModel): Content {
  const { agreed, spec } = model;
  const flat = (value: unknown, path: string): readonly string[] =>
    isRecord(value) && Object.keys(value).length > 0
      ? Object.entries(value).flatMap(([field, inner]) => flat(inner, path === '' ? field : `${path}.${field}`))
      : [`${path}: ${JSON.stringify(value)}`];
  // The schema of a Model with code is a placeholder for older releases.
  const leftOut = spec?.code === undefined ? 'data.schema.columns:' : 'data.schema.';
  const settings = flat(agreed.spec, '').filter((line) => spec === undefined || !line.startsWith(leftOut));
  const shown = (lines: readonly string[]): Content => lines.map((line) => html`<code class="setting">${line}</code> `);
  const ofPreset = spec && isTabular(spec) ? flat(presetOf(spec), 'learning') : [];
  const signed = flat(spec?.learning, 'learning');
  const replaced = ofPreset.filter((line) => !signed.includes(line));
  return [
    paragraph(shown(settings)),
    note(
      'This is the signed text, which has the general default of each field. Some do not apply to every model. ',
      replaced.length > 0 && ['The preset trains with these values instead: ', shown(replaced)],
      spec?.architecture.pretrained && 'A pretrained model has defaults of its own for the optimizer and the batches. ',
      spec &&
        hadCommonRounds(model) &&
        `Common rounds use no setting for ${realSettingsOf(spec).bits === 32 ? 'compression, ' : ''}peers or merges${hasSecureSum(spec) ? ', and a secure sum uses no learning.clip' : ''}.`,
    ),
  ];
}
