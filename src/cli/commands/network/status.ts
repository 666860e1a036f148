import {
  absenceOf,
  type MetricName,
  type Model,
  type NetworkStatus,
  OPERATOR_AWAY,
  OWNER_METRICS,
  parseMetrics,
  shownResultOf,
} from '../../../api/index.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { operatorAwayError } from '../../../client/cluster/wait-notes.ts';
import { usageError } from '../../../client/errors.ts';
import { duration, part, plural, unknown } from '../../../client/numbers.ts';
import { Forbidden } from '../../../lib/kube/index.ts';
import {
  decodeAgreements,
  encodeAgreements,
  isSummed,
  printable,
  quorumOf,
  resolveAgreements,
} from '../../../network/joint/index.ts';
import { memberLines } from '../../common-rounds/lines.ts';
import type { Io } from '../../io.ts';
import { writeOwnFile } from '../../network/files.ts';
import { changeSpec, type NetworkFlags, problemsOf, readNetwork } from '../../network/joint-network.ts';
import { changesOf, shortDigest } from '../../network/review.ts';
import { printJson } from '../../render/json.ts';
import { metricText, metricValue } from '../../render/metrics.ts';
import { table } from '../../render/table.ts';

type OwnerStatus = NonNullable<NetworkStatus['owners']>[number];

/** Number of changes that are listed for a pending agreement. `approve` shows all. */
const MAX_CHANGES = 5;

export async function networkStatus(
  name: string | undefined,
  flags: NetworkFlags & { readonly out?: string },
  io: Io,
): Promise<void> {
  const { object, record, models, now, where } = await withConnection(flags, io, async (connection) => {
    const network = await readNetwork(connection, name);
    const models = await modelsWithRounds(connection, network.name, io);
    return { ...network, models, now: connection.client.serverTime(io.now()), where: connection.where };
  });
  const { metadata, spec, status } = object;
  const { id, current, digest, pending } = resolveAgreements(record);
  const file = flags.out && (await writeOwnFile(flags.out, encodeAgreements(record), decodeAgreements, io));
  const absence = absenceOf([object], now);
  const state = {
    operatorAway: absence && { since: absence.since, age: absence.age },
    namespace: metadata.namespace,
    network: metadata.name,
    owner: spec.owner,
    agreement: current && { id, number: current.number, digest, quorum: quorumOf(current) },
    owners: status?.owners ?? [],
    commonRounds: models.map((model) => ({ model: model.metadata.name, ...model.status?.commonRounds })),
    pending: pending.map(({ agreement, ...one }) => ({
      ...one,
      number: agreement.number,
      changes: current === undefined ? [] : changesOf(current, agreement).map(printable),
      refusal: status?.pending?.find((other) => other.digest === one.digest)?.refusal,
    })),
    problems: [...(absence === undefined ? [] : [`${OPERATOR_AWAY}: ${absence.message}`]), ...problemsOf(object)],
    file,
  };
  const inForce = current && `agreement ${current.number} (${shortDigest(digest ?? '')}), quorum ${quorumOf(current)}`;
  const summed = current?.models.filter(isSummed).map((model) => model.name) ?? [];
  const lines = [
    `Network ${state.network}, owner ${state.owner}: ${inForce ?? 'no agreement is in force'}`,
    ...(state.owners.length === 0 ? [] : ['', ...ownerLines(state.owners, { own: state.owner, summed }, now)]),
    ...models.flatMap((model) =>
      memberLines(
        model,
        state.owners.map((owner) => owner.name),
      ),
    ),
    ...state.pending.flatMap((one) => [
      '',
      `Pending: agreement ${one.number} (${shortDigest(one.digest)}), signed by ${one.signedBy.join(', ') || 'nobody'}; waits for ${one.missing.join(', ')}`,
      ...one.changes.slice(0, MAX_CHANGES).map((change) => `  ${change}`),
      ...(one.changes.length > MAX_CHANGES ? [`  and ${one.changes.length - MAX_CHANGES} more changes`] : []),
      ...(one.conflictsWith.length > 0 ? [`  It competes with ${one.conflictsWith.map(shortDigest).join(', ')}.`] : []),
      ...(one.missing.includes(state.owner)
        ? [`  ${one.refusal ?? `To review it: murmur network approve ${shortDigest(one.digest)}`}`]
        : []),
    ]),
    ...(state.problems.length === 0 ? [] : ['', ...state.problems]),
    ...(file === undefined ? [] : ['', `Wrote the agreements to ${flags.out}.`]),
  ];
  if (flags.output === 'json') printJson(io.out, 'NetworkState', state);
  else io.out.write(`${lines.map(printable).join('\n')}\n`);
  if (absence !== undefined) throw operatorAwayError(absence, where);
}

async function modelsWithRounds({ client, namespace }: Connection, network: string, io: Io): Promise<readonly Model[]> {
  try {
    const { items } = await client.list(listedKinds.models, { namespace });
    return items.filter(({ spec, status }) => spec.network === network && status?.commonRounds !== undefined);
  } catch (error) {
    if (!(error instanceof Forbidden)) throw error;
    io.note('The members of common rounds are not shown, since you may not list Models.');
    return [];
  }
}

interface OwnersOptions {
  readonly own: string;
  /** The Models with a secure sum. */
  readonly summed: readonly string[];
}

function ownerLines(owners: readonly OwnerStatus[], { own, summed }: OwnersOptions, now: number): string[] {
  const contact = ({ name, blocked, lastContact }: OwnerStatus): string => {
    if (name === own) return unknown;
    if (blocked) return 'blocked';
    return lastContact === undefined ? 'never' : `${duration(Math.max(0, now - Date.parse(lastContact)))} ago`;
  };
  const models = [...new Set(owners.flatMap((owner) => owner.models.map(({ name }) => name)))];
  const columns = [
    { head: 'OWNER', cell: ({ name }: OwnerStatus) => `${name}${name === own ? ' (you)' : ''}` },
    {
      head: 'SEATS',
      cell: ({ connected, seats, indirect }: OwnerStatus) => (indirect ? 'indirect' : part(connected, seats)),
    },
    { head: 'WEIGHT', cell: ({ weight }: OwnerStatus) => String(weight) },
    { head: 'LAST CONTACT', cell: contact },
    ...models.map((model) => ({
      head: model.toUpperCase(),
      cell: (owner: OwnerStatus) =>
        owner.name !== own && summed.includes(model)
          ? 'hidden by the secure sum'
          : resultText(owner.models.find(({ name }) => name === model)),
    })),
  ];
  return [...table(columns, owners), ...owners.flatMap(({ name, problem }) => (problem ? `${name}: ${problem}` : []))];
}

/** `accuracy 0.950 (0.910 to 0.980; alone 0.810), AUC 0.970 (0.940 to 0.990), version 1500 on 120 rows`. */
function resultText(result: OwnerStatus['models'][number] | undefined): string {
  if (result === undefined) return unknown;
  const { metrics, weights } = shownResultOf(result);
  const [together, alone] = [parseMetrics(metrics), parseMetrics(result.alone)];
  const metric = OWNER_METRICS.find((name) => together[name] !== undefined);
  if (metric === undefined) return unknown;
  const { bestVersion } = result;
  const [rows, low, high] = [bestVersion?.rows, parseMetrics(bestVersion?.low), parseMetrics(bestVersion?.high)];
  const figure = (name: MetricName): string => {
    const remarks = [
      ...(low[name] === undefined ? [] : [`${metricValue(name, low[name])} to ${metricValue(name, high[name])}`]),
      ...(name !== metric || alone[name] === undefined ? [] : [`alone ${metricValue(name, alone[name])}`]),
    ];
    return `${metricText(name, together)}${remarks.length === 0 ? '' : ` (${remarks.join('; ')})`}`;
  };
  const { auc, r2 } = together;
  const isUseless = bestVersion !== undefined && ((high.auc ?? auc ?? 0.5) < 0.5 || (high.r2 ?? r2 ?? 0) < 0);
  const figures = [...new Set([metric, ...(auc === undefined ? [] : ['auc' as const])])].map(figure).join(', ');
  return `${figures}, ${weights}${rows === undefined ? '' : ` on ${plural(rows, 'row')}`}${isUseless ? ': worse than guessing' : ''}`;
}

/** Cuts the connections to another owner, or allows them again. */
export function networkBlock(owner: string, flags: NetworkFlags & { readonly undo?: boolean }, io: Io): Promise<void> {
  return withConnection(flags, io, async (connection) => {
    const { name, object, record } = await readNetwork(connection, flags.network);
    const blocked = flags.undo !== true;
    const { current } = resolveAgreements(record);
    const owners = (current?.owners ?? []).map((one) => one.owner);
    const others = [...new Set([...owners, ...(object.spec.blocked ?? [])])].filter((one) => one !== object.spec.owner);
    if (!others.includes(owner)) {
      throw usageError(
        `${owner} is not another owner of network ${name}.`,
        `These are: ${others.join(', ') || 'none'}.`,
      );
    }
    await changeSpec(connection, name, (spec) => {
      const all = [...(spec.blocked ?? []).filter((one) => one !== owner), ...(blocked ? [owner] : [])];
      return { blocked: all.length === 0 ? null : all };
    });
    if (flags.output === 'json') {
      return printJson(io.out, 'OwnerBlocked', { namespace: connection.namespace, network: name, owner, blocked });
    }
    io.out.write(
      blocked
        ? `Your seats no longer connect to ${owner}. It keeps its weight, and can still get versions from other owners.\n` +
            'In common rounds, it gets your weights and its own count until all owners have blocked it.\n' +
            (current?.models.some(isSummed) ? 'A secure sum never goes on without it, so its rounds may stop.\n' : '') +
            `To undo this: murmur network block ${owner} --undo --network ${name} ${connection.where}\n`
        : `Your seats connect to ${owner} again.\n`,
    );
  });
}
