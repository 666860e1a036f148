/** Formats which weights of a model answer, and how good they are. Pure. */
import { roundOfVersion, type VersionFigures } from '../../api/index.ts';
import { count, plural } from '../../client/numbers.ts';
import type { ModelLine } from '../fleet/state.ts';
import { metricsText } from './metrics.ts';

/** `version 500 certified by 4 of 4`: the served version, or else the newest. Numbers are written as commands take them. */
export function versionText(model: ModelLine): string {
  const { version: newest, servedVersion: served, lostVersion, versions, servingOnly } = model;
  if (newest === undefined && served === undefined)
    return lostVersion === undefined ? 'no version yet' : `version ${lostVersion.age} is lost`;
  if (servingOnly) return `version ${(served ?? newest)?.short}`;
  if (served === undefined || served.cid === model.pretrained?.base)
    return newest === undefined ? 'no version yet' : `version ${newest.updates}${certifiedText(newest.certifiedBy)}`;
  if (model.serving?.policy === 'pinned') return `pinned to version ${served.age}`;
  const voters = versions?.find(({ cid }) => cid === served.cid)?.voters;
  return `version ${served.age}${certifiedText(served.cid === newest?.cid ? newest.certifiedBy : voters)}`;
}

const certifiedText = (voters: string | number | undefined): string =>
  voters === undefined ? '' : ` certified by ${voters}`;

/** The lines below a model about what answers, and about the versions that do not. */
export function servedText(model: ModelLine): readonly string[] {
  const { servedVersion, heldBack, passedOver, lostVersion, serving } = model;
  const { ready = 0, total = 0 } = serving?.validators ?? {};
  const answering = answeringText(model);
  const lines: string[] =
    answering === undefined ? [] : [`  ${model.code && !serving ? 'to pull' : 'serving'}   ${answering}`];
  if (model.code !== undefined && model.version !== undefined) lines.push(`  download  murmur pull ${model.name}`);
  if (servedVersion !== undefined && ready < total)
    lines.push(`  loaded    on ${count(ready)} of ${plural(total, 'validator')}`);
  if (passedOver !== undefined) {
    lines.push(`  pinned    instead of ${figuresText(model, passedOver, `${passedOver.role} version`)}`);
  }
  if (heldBack !== undefined) lines.push(`  held back ${figuresText(model, heldBack, 'version')}`);
  if (lostVersion !== undefined) lines.push(`  lost      version ${lostVersion.age} (${lostVersion.short})`);
  return lines;
}

function answeringText(model: ModelLine): string | undefined {
  const { servedVersion, serving, pretrained, version, lostVersion } = model;
  if (model.servingOnly) return undefined;
  if (model.code !== undefined) {
    return servedVersion && figuresText(model, servedVersion, 'version');
  }
  if (servedVersion !== undefined) {
    if (servedVersion.cid === pretrained?.base) return 'the base';
    // The policy is best then too, but the best version is the one that is held back.
    const role = model.heldBack === undefined ? (serving?.policy ?? 'certified') : 'earlier';
    return figuresText(model, servedVersion, `${role} version`);
  }
  if (serving?.training) return 'the weights in training';
  return serving !== undefined && (version ?? lostVersion) !== undefined ? 'no version' : undefined;
}

/** `best version 500: accuracy 0.975, loss 0.102  (bafy…lju, 450 updates)` */
function figuresText(
  { code, classes, commonRounds }: ModelLine,
  { age, short, updates, metrics }: VersionFigures,
  name: string,
): string {
  const measured = metricsText(metrics, classes);
  const round = roundOfVersion(code, age, updates);
  const trained = code === undefined ? plural(updates, 'update') : round && `after round ${round}`;
  // Versions are chosen by the common loss, which weighs the sites by their rows. These figures count all sites alike.
  // For example, if the largest site has a loss of 0.03 and three small ones 0.4, the common loss can be 0.1, and the median is 0.4.
  const kind = code && commonRounds && measured && 'medians of your validators';
  return `${name} ${age}${measured === '' ? '' : `: ${measured}`}  (${[short, trained, kind].filter(Boolean).join(', ')})`;
}
