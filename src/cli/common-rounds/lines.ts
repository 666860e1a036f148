/** Common rounds in the review of an agreement, and in `network status`. Pure. */
import {
  bestRoundLines,
  commonRoundsText,
  hasCommonRounds,
  hasSecureSum,
  isAsynchronous,
  isCalibrated,
  type Model,
  type ModelSpec,
  maxShareOf,
  memberRows,
  settingsOf,
  summedWarnings,
  weighsByRows,
} from '../../api/index.ts';
import { table } from '../render/table.ts';
import { commonResultLines, misfitWarnings, withAbsent } from './result.ts';

/** What an owner should know before it signs, by heading. */
export function reviewRows(spec: ModelSpec, owners: number): Readonly<Record<string, string>> {
  const { commonRounds, privacy } = spec.learning;
  if (!hasCommonRounds(spec)) return {};
  const percent = (share: number): string => `${Number((100 * share).toFixed(1))} %`;
  const byRows = weighsByRows(spec);
  const calibrates = isCalibrated(spec);
  if (hasSecureSum(spec)) {
    const sums = [
      'changes',
      ...(byRows ? ['numbers of rows'] : []),
      'losses',
      ...(calibrates ? ['temperatures'] : []),
      ...(spec.code === undefined ? ['test results'] : []),
    ];
    return {
      rounds: 'common, with a secure sum: all owners get the same model. Each needs release 0.6.0 or later',
      share: byRows ? 'by the rows that each owner claims, without a limit' : `${percent(1 / owners)} for each owner`,
      'others see': `only sums over all owners: of ${new Intl.ListFormat('en').format(sums)}. Of you alone: your votes, when you train or get new rows, and whether you have rows and a loss`,
    };
  }
  const losses = `your losses on ${privacy === undefined ? 'your' : 'the public'} validation rows${calibrates ? ', with the temperature that suits them' : ''}`;
  const { bits } = settingsOf(spec);
  return {
    rounds: isAsynchronous(spec)
      ? 'common and asynchronous: all owners get the same model, and the last change of a slow one stands in'
      : 'common: all owners get the same model. Each needs release 0.6.0 or later',
    ...(bits < 32 && { changes: `rounded to ${bits} bits, so the result is near that of FedAvg, and not the same` }),
    share: byRows
      ? `by the rows that each owner claims; at most ${percent(maxShareOf(commonRounds, owners))} for one (learning.commonRounds.maxShare)`
      : `${percent(1 / owners)} for each owner`,
    'others see': `your weights after each round, ${byRows ? 'your number of rows, ' : ''}and ${losses}`,
  };
}

/** Empty for a Model without common rounds. They quote other owners: print them with `printable`. */
export function memberLines(model: Model, owners: readonly string[]): readonly string[] {
  const rounds = model.status?.commonRounds;
  if (rounds === undefined) return [];
  const rows = memberRows({ ...rounds, members: withAbsent(rounds, owners) });
  const columns = (['name', 'rounds', 'share', 'remarks'] as const).map((field) => ({
    head: field === 'name' ? 'MEMBER' : field.toUpperCase(),
    cell: (row: (typeof rows)[number]) => row[field],
  }));
  return [
    '',
    `Model ${model.metadata.name}: ${commonRoundsText(rounds)}`,
    ...commonResultLines(model),
    ...(rows.length === 0 ? [] : table(columns, rows)),
    ...[...summedWarnings(rounds), ...bestRoundLines(rounds), ...misfitWarnings(model)].map((one) => `! ${one}`),
  ];
}
