/**
 * A report as one page that needs nothing else. It carries its JSON, and is a pure function of that, so a page is verified by writing it
 * again. Nothing in it may depend on the clock, the language or the machine. See ADR 144.
 */
import { createHash } from 'node:crypto';
import { metricLabel } from '../../../../api/index.ts';
import { count, plural } from '../../../../client/numbers.ts';
import { MalformedError } from '../../../../lib/codec/index.ts';
import { reportDigest } from '../format.ts';
import { notProvenIn, standingText } from '../standing.ts';
import type { StudiedModel, Study } from '../study.ts';
import { agreedPart, spentPart } from './agreed-model.ts';
import { agreementSection } from './agreement.ts';
import { curvesPart } from './curves.ts';
import { type Content, facts, html, key, list, mark, paragraph, shortMark, timeText, trusted } from './markup.ts';
import { bytesIn, outgoingSection } from './outgoing.ts';
import { estimateText, resultsPart } from './results.ts';
import { roundsPart } from './rounds.ts';
import { STYLE } from './style.ts';
import { appendix, versionPart } from './version.ts';

/** Every format must keep these two, so that a release can name the format of a page that it cannot read. */
const [DATA_START, DATA_END] = ['<template id="report-json-base64">', '</template>'];

const policy = (): string =>
  `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`;

/** @throws MalformedError */
export function jsonInPage(page: string): string {
  const start = page.lastIndexOf(DATA_START);
  const end = page.indexOf(DATA_END, start);
  if (start < 0 || end < 0) throw new MalformedError('the report', 'it is a page without data');
  return Buffer.from(page.slice(start + DATA_START.length, end), 'base64').toString();
}

export function pageOf(study: Study): string {
  const { report, agreement, models } = study;
  const title = `Report of the study ${agreement.name}`;
  const sections: readonly (readonly [id: string, title: string, content: Content])[] = [
    ['agreement', 'The agreement', agreementSection(study)],
    ...models.map((model) => [`model-${model.name}`, `Model ${model.name}`, modelSection(model, study)] as const),
    ['outgoing', 'What has left this site', outgoingSection(study)],
    ['checking', 'Checking this report', checkingSection(study)],
    ['appendix', 'Appendix', appendix(study)],
  ];
  const body = sections.map(
    ([id, name, content], at) => html`<section id="${id}"><h2>${at + 1}. ${name}</h2>\n${content}</section>\n`,
  );
  const data = Buffer.from(JSON.stringify(report)).toString('base64');
  return html`<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${trusted(policy())}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<style>${trusted(STYLE)}</style></head>
<body><header><h1>${title}</h1>
<p class="note">Written at the site of <b>${report.owner}</b> on ${timeText(report.writtenAt)}, by Murmuration ${report.release}.</p></header>
<main>${opening(study)}${body}</main>
${trusted(`${DATA_START}\n${data.replace(/.{1,120}/g, '$&\n')}${DATA_END}`)}
</body></html>
`.source;
}

const modelSection = (model: StudiedModel, study: Study): Content => [
  agreedPart(model, study),
  spentPart(model),
  versionPart(model, study),
  resultsPart(model, study),
  roundsPart(model),
  curvesPart(model),
];

function modelSummary(model: StudiedModel): Content {
  const { result, measured, sites, pooled } = model;
  const figures = pooled.slice(0, 1).map(({ metric, rows, owners, together, alone }) => {
    const which = owners.length === sites.length ? 'all sites' : `${owners.length} of ${sites.length} sites`;
    return [
      html`<br>On the ${plural(rows, 'test row')} of ${which}, its ${metricLabel(metric)} is ${estimateText(metric, together)}`,
      alone && html`, against ${estimateText(metric, alone)} if each site trains alone`,
      ['. ', shortMark(model.isSummed ? 'proven' : 'stated')],
    ];
  });
  return [
    standingText(model),
    ' ',
    result && shortMark(measured?.isFinished ? 'proven' : 'measured'),
    figures,
    leftText(model),
    distrustedText(model),
  ];
}

function distrustedText({ rounds, pooled: [first] }: StudiedModel): Content {
  return rounds?.members
    .filter(({ lowered, share }) => lowered !== undefined && share === 0)
    .map(({ name }) => {
      const effect = first?.owners.includes(name)
        ? ' Its test rows are in that figure, and its labels may be wrong.'
        : '';
      return html`<br>${name} has lost its share, since its changes kept doing harm.${effect}`;
    });
}

function leftText({ sites, pooled: [first] }: StudiedModel): Content {
  return sites
    .filter(({ hasLeft }) => hasLeft)
    .map(({ owner }) => {
      const effect =
        first === undefined
          ? ''
          : ` Its test rows are ${first.owners.includes(owner) ? 'in' : 'missing from'} that figure.`;
      return html`<br>${owner} has taken part, and has left the study since.${effect}`;
    });
}

function outgoingSummary({ report }: Study): Content {
  const { traffic, mailed } = report.measured;
  const isLeast = traffic.unreachable.length > 0 || traffic.seats.some(({ uncleanStops }) => uncleanStops > 0);
  const bytes =
    traffic.seats.length === 0
      ? 'An unknown number of'
      : `${isLeast ? 'At least ' : ''}${count(bytesIn(traffic.entries))}`;
  const files = mailed.length > 0 ? `, and ${plural(mailed.length, 'file')} for sending` : '';
  return [`${bytes} bytes over the network${files}. `, shortMark('measured')];
}

function opening(study: Study): Content {
  const { report, agreement, models } = study;
  const { gaps } = report.measured;
  const owners = agreement.owners.map(({ owner }) => owner);
  const summary = facts([
    [
      'Agreement',
      [`${plural(owners.length, 'owner has', 'owners have')} signed it: ${owners.join(', ')}. `, shortMark('proven')],
    ],
    ...models.map((model) => [`Model ${model.name}`, modelSummary(model)] as const),
    ['Left this site', outgoingSummary(study)],
  ]);
  const marks = facts([
    [
      mark('proven'),
      "The owners' keys have signed it. Anybody can check that with this file alone, and no single owner can change it.",
    ],
    [
      mark('measured'),
      `The software of ${report.owner} has recorded it. It is not signed, so it is as reliable as that site.`,
    ],
    [
      mark('stated'),
      'Another owner has told it to this site, or it is computed from such figures. Nobody else can check it.',
    ],
  ]);
  return [
    paragraph(
      'In a study of this kind, several sites train one model without pooling their rows. Each trains on its own computers, and they exchange ',
      "the model's parameters, called weights. This is the account of one site.",
    ),
    html`<div class="box"><h3>Summary</h3>${summary}</div>\n`,
    gaps.length > 0 &&
      html`<div class="box gaps"><h3>Missing from this report ${mark('measured')}</h3>${list(gaps)}</div>\n`,
    html`<div class="box"><h3>How far each part can be trusted</h3>${marks}</div>\n`,
  ];
}

const checkingSection = (study: Study): Content => [
  paragraph(
    'The command ',
    key('murmur network verify FILE'),
    ' checks the HTML file of this report, or its JSON, on any computer and without a connection. It verifies all signatures, and that the page ',
    'shows exactly what its data say. A print or a PDF cannot be checked, so keep the file. The check cannot prove the following:',
  ),
  list(notProvenIn(study)),
  facts([['Digest of this report', key(reportDigest(study.report))]]),
];
