/** What `simulate` says at its end. It is what `train` would say of a Model with the same sites and rounds. Pure. */
import { API_VERSION, commonFigureName, type Model, REASONS, showSite, type TrainingSpec } from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';
import { CODE_WEIGHTS_FILE } from '../../client/pull/code-files.ts';
import { defined } from '../../lib/base/index.ts';
import type { Simulated } from '../../validator/code/simulation/index.ts';
import { commonRoundsWarnings } from '../common-rounds/result.ts';
import { siteResults, sitesTable, siteWarnings } from '../train/code/sites.ts';

export function resultOf(spec: TrainingSpec, { status, sites }: Simulated) {
  const members = status.members.map(({ share, trust, ...one }) => ({
    ...one,
    ...defined({ share: share?.toString(), trust: trust?.toString() }),
  }));
  const commonRounds = { ...status, members };
  const code = { round: status.round, sites: sites.map(({ name, report }) => showSite(name, report)) };
  const model = { apiVersion: API_VERSION, kind: 'Model', metadata: {}, spec, status: { code, commonRounds } } as Model;
  const wrong = code.sites.find(({ mismatch }) => mismatch !== undefined);
  const warnings = [...siteWarnings(model), ...commonRoundsWarnings(model, undefined)];
  const mismatch = wrong && printable(`${REASONS.NotReproduced}: ${wrong.name}: ${wrong.mismatch}`);
  return { model, mismatch, fields: { commonRounds, sites: siteResults(model), warnings, mismatch } };
}

export function resultLines({ model, fields }: ReturnType<typeof resultOf>, folder: string): readonly string[] {
  const { best, round } = fields.commonRounds;
  const figure =
    best?.loss === undefined
      ? ''
      : `, whose ${commonFigureName(model.spec)} is ${best.loss} in the mean of the sites, by their shares`;
  return [
    printable(`${folder}/${CODE_WEIGHTS_FILE} has the weights of round ${best?.round} of ${round}${figure}.`),
    ...sitesTable(model),
    ...fields.warnings.map((warning) => `! ${warning}`),
  ];
}
