/** Formats the pretrained model of a Model. Pure. */

import { printable } from '../../client/pod/exchange.ts';
import type { PretrainedLine } from '../fleet/pretrained-line.ts';
import type { ModelLine } from '../fleet/state.ts';
import { bar } from './bar.ts';

const SOURCES = { hub: 'the hub', claim: 'the claim', peers: 'other validators' } as const;

/** `40 % of 90 MB from the hub`. */
const downloadText = ({ summary, source }: NonNullable<PretrainedLine['download']>): string =>
  `${summary} from ${SOURCES[source]}`;

/** `org/name, commit 1110a243fdf4, license apache-2.0`. The license is any text from a model card. */
export const baseText = ({ source, commit, license }: PretrainedLine): string =>
  printable(
    [source, commit && `commit ${commit.slice(0, 12)}`, license && `license ${license}`].filter(Boolean).join(', '),
  );

/** The lines below a model: its base, and the progress of the download. */
export function pretrainedText(pretrained: PretrainedLine): readonly string[] {
  const { download } = pretrained;
  return [
    `  base      ${baseText(pretrained)}`,
    ...(download === undefined
      ? []
      : [`  download  ${bar(download.bytes / download.total, 20)} ${downloadText(download)}`]),
  ];
}

/** The state of a model that is not being trained: it has no data, or its base is not stored yet. Else undefined. */
export function storingText({ pretrained, servingOnly, ready, state }: ModelLine): string | undefined {
  if (pretrained === undefined || (!servingOnly && pretrained.base !== undefined)) return undefined;
  if (state.phase === 'Asleep') return 'asleep';
  if (ready) return 'ready';
  if (state.phase === 'ScaledToZero') return 'stopped';
  if (pretrained.download !== undefined) return `downloading ${downloadText(pretrained.download)}`;
  return pretrained.base === undefined ? 'waiting for its files' : 'stored, not ready yet';
}
