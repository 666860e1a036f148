/** Describes an agreement to the administrator who is to sign it. Pure. */
import {
  type DataSchema,
  hasAdaptivePace,
  hasSecureSum,
  loraSettingsOf,
  ModelSpec,
  settingsOf,
  skipsAbsentOwners,
  splitWayOf,
  weighsByRows,
} from '../../api/index.ts';
import { bytes, count, plural } from '../../client/numbers.ts';
import { cut, FULL_FACTOR } from '../../lib/base/index.ts';
import {
  type AgreedChain,
  type AgreedModel,
  type Agreement,
  agreementDigest,
  fromAgreed,
  isSameDeployment,
  type Owner,
  printable,
  quorumOf,
} from '../../network/joint/index.ts';
import { isMajority, quorumWeight } from '../../network/trust/index.ts';
import { LEAVING_RISK } from '../chain/exposures.ts';
import { policyRows } from '../chain/policy.ts';
import { rowLines } from '../chain/transact.ts';
import { reviewRows } from '../common-rounds/lines.ts';
import { table } from '../render/table.ts';
import { heldOutText } from '../train/held-out.ts';
import { differences, nearestFirst, specDifferences } from './differences.ts';
import { type ModelCost, PROCESS_BYTES } from './model-cost.ts';
import { exposureWarnings, presenceText, sumSentences } from './sum-review.ts';
import { privacyOf, totalLines } from './totals.ts';

export interface Review {
  readonly agreement: Agreement;
  /** The agreements from the first to its predecessor. */
  readonly earlier: readonly Agreement[];
  /** Ours. */
  readonly authority: string;
  /** By uid. */
  readonly costs: ReadonlyMap<string, ModelCost>;
}

const SHOWN_TENSORS = 8;

export const shortDigest = (digest: string): string => digest.slice(0, 12);

const hasFactors = ({ owners }: Agreement): boolean => owners.some(({ factor }) => factor !== undefined);
const factorOf = ({ factor = FULL_FACTOR }: Owner): number => factor / FULL_FACTOR;

/** Lines that are safe to print. */
export function reviewLines({ agreement, earlier, authority, costs }: Review): string[] {
  const predecessor = earlier.at(-1);
  const ours = earlier.filter((one) => one.owners.some((owner) => owner.authority === authority));
  const { name, number, owners, models } = agreement;
  const addressesOf = ({ seats }: Owner) =>
    seats.flatMap(({ addresses }) => addresses).join(' ') || 'none; it dials out';
  const columns = [
    { head: 'OWNER', cell: (one: Owner) => `${one.owner}${one.authority === authority ? ' (you)' : ''}` },
    { head: 'WEIGHT', cell: (one: Owner) => String(one.weight) },
    ...(hasFactors(agreement) ? [{ head: 'FACTOR', cell: (one: Owner) => String(factorOf(one)) }] : []),
    { head: 'SEATS', cell: (one: Owner) => String(one.seats.length) },
    { head: 'AUTHORITY', cell: (one: Owner) => one.authority },
    { head: 'ADDRESSES THAT ARE DIALED', cell: addressesOf },
  ];
  const isLeaving = predecessor?.chain !== undefined && !isSameDeployment(predecessor.chain, agreement.chain);
  const changes = predecessor && changesOf(predecessor, agreement).map((line) => `  ${line}`);
  return [
    `Agreement ${number} of ${name}, digest ${agreementDigest(agreement)}`,
    '',
    ...table(columns, owners),
    '',
    ...quorumLines(agreement),
    ...models.flatMap((model) => ['', ...modelLines(model, costs.get(model.uid), owners.length)]),
    ...totalLines(agreement, ours, costs),
    ...(agreement.chain === undefined ? [] : ['', ...chainLines(agreement.chain)]),
    ...(changes === undefined ? [] : ['', `Changes since agreement ${predecessor?.number}:`, ...changes]),
    ...(isLeaving ? [`! ${LEAVING_RISK}`] : []),
    ...exposureWarnings(agreement, earlier).map((warning) => `! ${warning}`),
  ].map(printable);
}

function quorumLines(agreement: Agreement): string[] {
  const { owners } = agreement;
  if (owners.length === 1) return ['One owner is left. This agreement can have no successor.'];
  const quorum = quorumOf(agreement);
  const total = owners.reduce((sum, { weight }) => sum + weight, 0);
  const needed = quorumWeight(BigInt(total), quorum);
  const vetoes = owners.filter(({ weight }) => total - weight < needed).map(({ owner }) => owner);
  const blocking = owners
    .filter(
      (one) =>
        !vetoes.includes(one.owner) &&
        !isMajority(
          owners.filter((other) => other !== one),
          owners,
        ),
    )
    .map(({ owner }) => owner);
  const [hub, ...exposed] = owners.filter(({ seats }) => seats.some(({ addresses }) => addresses.length > 0));
  const presence = presenceText(agreement, vetoes.length === 0);
  const isHub = hub !== undefined && exposed.length === 0 && vetoes.length < owners.length;
  return [
    `A version or a successor needs ${quorum} of the weight.`,
    ...(hasFactors(agreement) ? ['A version also needs more than half of weight times factor.'] : []),
    ...(blocking.length === 0 ? [] : [`So no version is certified without ${blocking.join(', ')}.`]),
    ...(vetoes.length === 0
      ? [
          presence ??
            `The others can ${blocking.length === 0 ? 'go on without any one owner, and can remove it' : 'remove any one owner'}.`,
        ]
      : [
          `Each of these can stop both, and cannot be removed against its will: ${vetoes.join(', ')}.`,
          ...(presence === undefined ? [] : [presence]),
        ]),
    ...(isHub ? [`But only ${hub.owner} has an address, so nothing goes on while it is down.`] : []),
  ];
}

const chainLines = ({ chainId, contracts, accepts }: AgreedChain): string[] => [
  `Deposits and jobs on chain ${chainId}`,
  ...rowLines([...Object.entries(contracts), ...policyRows(accepts, 'tokens')]),
  'Signing moves no money. `murmur chain connect` checks the code and the founders of these contracts.',
];

/** They quote the spec: print them with `printable`. */
export function modelLines({ name, spec: given }: AgreedModel, cost: ModelCost | undefined, owners: number): string[] {
  const spec = ModelSpec.safeParse(fromAgreed(given)).data;
  if (spec === undefined || cost === undefined) return [`Model ${name}`];
  const { architecture, data, learning, task = 'classification' } = spec;
  const { preset = 'mlp', layers, keras, from, pretrained } = architecture;
  const base = pretrained && `${pretrained.lora === undefined ? 'a head' : 'LoRA adapters'} on ${pretrained.hub}`;
  const { size, downloads } = cost;
  const stored = pretrained === undefined ? 'for each stored version' : 'for the base, and more while it trains';
  const forTraining =
    typeof size === 'object' && size.training ? `, of which ${bytes(size.training)} for training` : '';
  const columns = data?.schema?.columns?.map((column) => column.name) ?? data?.text;
  const { privacy } = learning;
  const splitWay = splitWayOf(data?.split);
  const settings = settingsOf(spec);
  const { localSteps, batchSize } = pretrained?.lora === undefined ? settings : loraSettingsOf(spec);
  const fullSpeed = hasAdaptivePace(learning) ? 'at full speed until the model is trained, then ' : '';
  const batch = privacy === undefined ? plural(batchSize, 'row') : `a share of ${privacy.samplingRate} of your rows`;
  const rows = {
    size:
      typeof size === 'string'
        ? `unknown: ${size}`
        : `${size.weights === undefined ? '' : `${count(size.weights)} weights, `}${bytes(size.bytes)}`,
    cost:
      typeof size === 'string'
        ? 'unknown'
        : `about ${bytes(PROCESS_BYTES + size.memory)} of memory in each validator${forTraining}; ${bytes(size.bytes)} of disk ${stored}`,
    training: `${plural(localSteps, 'step')} of ${batch} ${fullSpeed}every ${count(learning.waitMilliseconds)} ms`,
    reads: `your own rows${columns === undefined ? '' : `: ${columns.join(', ')}`}${data?.label === undefined ? '' : `; label ${data.label}`}`,
    ...(data?.minRows !== undefined && { needs: `at least ${plural(data.minRows, 'row')} at each owner` }),
    ...(splitWay && { 'holds out': heldOutText(splitWay) }),
    privacy:
      privacy === undefined
        ? `none. Rows stay here, but the weights reveal information about them${weighsByRows(spec) && !hasSecureSum(spec) ? '. The others learn their number' : ''}`
        : `epsilon ${privacy.epsilon}, delta ${privacy.delta} for ${plural(privacy.steps, 'step')}; spent again whenever the model starts again. The noise lets others estimate your number of rows${spec.code === undefined ? '' : '. Your code has to add the noise, and nothing checks that it does'}`,
    ...reviewRows(spec, owners),
    ...(learning.workers && { workers: 'each owner can invite outsiders, who see the weights and the shared rows' }),
    downloads: downloads.join(', ') || 'nothing',
  };
  const aligned = (cells: object): string[] =>
    Object.entries(cells).map(([head, text]) => `  ${head.padEnd(10)} ${text}`);
  const ofSum = hasSecureSum(spec)
    ? sumSentences(owners, skipsAbsentOwners(spec)).map((sentence) => `  ${sentence}`)
    : [];
  if (spec.code !== undefined)
    return [`Model ${name}: each owner's own code`, ...aligned({ ...rows, ...codeRows(spec) }), ...ofSum];
  return [
    `Model ${name}: ${task}, ${base ?? ((layers ?? keras ?? from) === undefined ? `preset ${preset}` : 'own layers')}`,
    ...aligned(rows),
    ...(data?.schema === undefined ? [] : schemaLines(data.schema)),
    ...ofSum,
  ];
}

/** They take the place of the rows about a model that validators train themselves. */
function codeRows({ code, learning }: ModelSpec): object {
  const { shapes = {}, frozen } = code?.tensors ?? {};
  const tensors = Object.entries(shapes).map(([name, shape]) => `${cut(name, 80)} [${shape.join(', ')}]`);
  const more = tensors.length > SHOWN_TENSORS ? `, and ${count(tensors.length - SHOWN_TENSORS)} more` : '';
  return {
    training: `${plural(code?.rounds ?? 0, 'round')}; each is as long as an owner's code makes it: its epochs, a round of Flower, or else ${plural(learning.localSteps, 'step')}`,
    reads: 'what your code reads',
    runs: `nothing until you give it your own copy of the code${code?.imageDigest === undefined ? '' : `, in the image ${code.imageDigest}`}`,
    tensors: `${tensors.slice(0, SHOWN_TENSORS).join(', ')}${more}`,
    ...(frozen !== undefined && { frozen }),
  };
}

/** Every field in full, whatever its name: a schema is usually derived from the rows of an owner. */
function schemaLines({ columns = [], target, ...labels }: DataSchema): string[] {
  const fieldsText = (fields: object): string =>
    Object.entries(fields)
      .map(([field, value]) => `${field === 'bins' ? 'bins (quantiles)' : field} ${[value].flat().join(', ')}`)
      .join('; ');
  return [
    '  schema     every owner can read this:',
    ...columns.map(({ name, ...fields }) => `    ${name}: ${fieldsText(fields) || 'a number'}`),
    `    the label: ${fieldsText({ ...labels, ...target })}`,
  ];
}

/** Everything that a successor changes, one line for each. */
export function changesOf(before: Agreement, after: Agreement): string[] {
  const compare = <T>(
    what: string,
    old: ReadonlyMap<string, T>,
    now: ReadonlyMap<string, T>,
    linesOf: (was: T, is: T) => string[] = differences,
  ): string[] =>
    [...new Set([...old.keys(), ...now.keys()])].flatMap((name) => {
      const [was, is] = [old.get(name), now.get(name)];
      if (was === undefined || is === undefined) return `${what} ${name} is ${old.has(name) ? 'removed' : 'added'}`;
      return linesOf(was, is).map((line) => `${what} ${name}: ${line}`);
    });
  const owners = ({ owners }: Agreement) =>
    new Map(owners.map((one) => [one.owner, { ...one, factor: factorOf(one) }]));
  const specs = ({ models }: Agreement) => new Map(models.map(({ name, spec }) => [name, spec]));
  const chains = ({ chain }: Agreement) => new Map(chain === undefined ? [] : [[String(chain.chainId), chain]]);
  const restarted = after.models.filter(({ name, uid }) =>
    before.models.some((one) => one.name === name && one.uid !== uid),
  );
  return [
    ...compare('owner', owners(before), owners(after)),
    ...compare('model', specs(before), specs(after), specDifferences),
    ...after.models.flatMap((model) => (specs(before).has(model.name) ? [] : besideNearest(model, before))),
    ...compare('chain', chains(before), chains(after)),
    ...restarted.map(({ name }) => `model ${name} starts again, once you have deleted its present Model`),
    ...restarted.flatMap((model) => {
      const { epsilon } = privacyOf(model) ?? {};
      return epsilon === undefined ? [] : `model ${model.name} spends epsilon ${epsilon} on top of what it has spent`;
    }),
  ];
}

/** A further Model is mostly an earlier one with other settings, of which a review shows only a few. It does show the whole schema. */
function besideNearest(model: AgreedModel, { models }: Agreement): string[] {
  const [nearest] = nearestFirst(model, models);
  if (nearest === undefined) return [];
  const [name, other, lines] = [model.name, nearest.name, specDifferences(nearest.spec, model.spec)];
  if (lines.length === 0) return [`model ${name} has the settings of ${other}`];
  const settings = lines.filter((line) => !/^(data\.schema|code\.tensors)\b/.test(line));
  const rest = settings.length < lines.length ? ['its schema or its tensors differ'] : [];
  return [...settings, ...rest].map((line) => `model ${name}, beside ${other}: ${line}`);
}
