/** Builds HTML and SVG in which every inserted text stays text. Pure. */
import { printable } from '../../../../network/joint/index.ts';

/** Only {@link html} and {@link trusted} make these. */
export interface Markup {
  readonly source: string;
}

export type Content = Markup | string | number | false | undefined | readonly Content[];

/** The page is plain ASCII, so that no encoding changes what it shows. */
const asAscii = (text: string): string => text.replace(/[^\n -~]/gu, (one) => `&#${one.codePointAt(0)};`);

/** Characters that hide or reorder text are shown as escapes. */
const escaped = (text: string): string =>
  asAscii(printable(text).replace(/[&<>"']/g, (one) => `&#${one.charCodeAt(0)};`));

function sourceOf(content: Content): string {
  if (content === undefined || content === false) return '';
  if (typeof content !== 'object') return escaped(String(content));
  return 'source' in content ? content.source : content.map(sourceOf).join('');
}

/** For a tagged template. Insert text only between tags, or into attributes in double quotes. */
export const html = (parts: TemplateStringsArray, ...contents: readonly Content[]): Markup => ({
  source: parts.map((part, at) => asAscii(part) + sourceOf(contents[at])).join(''),
});

/** For text of this program that must stay as it is. */
export const trusted = (source: string): Markup => ({ source });

const SOURCES = {
  proven: 'Proven by signatures',
  measured: 'Measured at this site',
  stated: 'Stated by another owner',
} as const;
type Source = keyof typeof SOURCES;

export const mark = (source: Source): Markup => html`<span class="mark ${source}">${SOURCES[source]}</span>`;
export const shortMark = (source: Source): Markup => html`<span class="mark ${source}">${source}</span>`;

export const heading = (title: string, ...sources: readonly Source[]): Markup =>
  html`<h3>${title} ${sources.map(mark)}</h3>\n`;

export const paragraph = (...contents: readonly Content[]): Markup => html`<p>${contents}</p>\n`;
export const note = (...contents: readonly Content[]): Markup => html`<p class="note">${contents}</p>\n`;
export const key = (text: string): Markup => html`<code>${text}</code>`;
export const list = (items: readonly Content[]): Markup =>
  html`<ul>${items.map((item) => html`<li>${item}</li>\n`)}</ul>\n`;

/** Pairs of a term and what is said about it. Those without content are left out. */
export function facts(pairs: readonly (readonly [Content, Content])[]): Markup {
  const rows = pairs
    .filter(([, content]) => content !== undefined && content !== false)
    .map(([term, content]) => html`<tr><th scope="row">${term}</th><td>${content}</td></tr>\n`);
  return html`<table class="facts">${rows}</table>\n`;
}

export interface Column<Row> {
  readonly head: Content;
  readonly cell: (row: Row) => Content;
  readonly kind?: 'number' | 'name' | 'picture';
}

/** @param totals rows in bold below the others */
export function table<Row>(columns: readonly Column<Row>[], rows: readonly Row[], totals: readonly Row[] = []): Markup {
  const line = (row: Row, role: string): Markup =>
    html`<tr class="${role}">${columns.map(({ cell, kind = 'text' }) => html`<td class="${kind}">${cell(row)}</td>`)}</tr>\n`;
  const heads = columns.map(({ head, kind = 'text' }) => html`<th scope="col" class="${kind}">${head}</th>`);
  const lines = [rows.map((row) => line(row, 'row')), totals.map((row) => line(row, 'total'))];
  return html`<div class="wide"><table><thead><tr>${heads}</tr></thead>\n<tbody>${lines}</tbody></table></div>\n`;
}

/** Stays on one sheet if it fits. */
export const titled = (title: Content, ...contents: readonly Content[]): Markup =>
  html`<div class="together"><h4>${title}</h4>\n${contents}</div>\n`;

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
export const percent = (share: number): string => `${Number((100 * share).toFixed(1))}\u00a0%`;

/** `2027-01-04 11:46 UTC`, from ISO 8601. */
export const timeText = (time: string): string => `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
