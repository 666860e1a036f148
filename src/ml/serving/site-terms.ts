/**
 * Gives a client's request the mapping of this site. The validator that receives the request writes the mapping into its body, and the
 * one that answers applies it. So it is applied once, by whichever pod, and a receipt covers it. See ADR 143. Pure.
 */
import type { CharterModel } from '../../network/membership/index.ts';
import { listed, type RowMapping, rowMappingOf, type SiteChoice, siteMappingOf } from '../data/index.ts';
import { errorAnswer } from './answers.ts';
import { jsonObjectIn } from './routing/messages.ts';
import type { Answer, Call } from './types.ts';

/** The value of the query `mapping` for the names, spellings and units of the Model. */
const NONE = 'none';
const OPENING = /^\uFEFF?\s*\{(?=\s*")/;

export type Terms =
  | Exclude<SiteChoice, { readonly kind: 'found' }>
  | { readonly kind: 'found'; readonly mapping?: RowMapping };

/** Those without a choice, since most requests make none. A new charter has new models. */
const usualTerms = new WeakMap<CharterModel, Terms>();

/** @param choice the query `mapping`: a validator, or `none` */
export function termsOf(model: CharterModel, choice: string | undefined): Terms {
  if (choice === NONE) return { kind: 'found' };
  const known = choice === undefined ? usualTerms.get(model) : undefined;
  if (known !== undefined) return known;
  const nodes = model.nodeReadings?.flatMap(({ nodes, ...reading }) => nodes.map((node) => ({ ...reading, node })));
  const found = siteMappingOf(model.spec, { nodes: nodes ?? [], choice, readsFiles: false });
  const mapping = found.kind === 'found' && found.site ? rowMappingOf(found.site, model.spec.data) : undefined;
  const changesRows = (mapping?.columns ?? mapping?.dates ?? mapping?.decimal) !== undefined;
  const terms: Terms = found.kind === 'found' ? { kind: 'found', ...(mapping && changesRows && { mapping }) } : found;
  if (choice === undefined) usualTerms.set(model, terms);
  return terms;
}

export function unclearTerms(model: string, { kind, validators }: Exclude<Terms, { readonly kind: 'found' }>): Answer {
  const why =
    kind === 'different'
      ? `The validators of model "${model}" read their files with different mappings, so it is not clear which names and units the request has.`
      : `The query "mapping" names no validator with own data for model "${model}".`;
  const choose = validators.length === 0 ? '' : `Add ?mapping= with one of ${listed(validators)} to the address. `;
  return errorAnswer(400, `${why} ${choose}For the names and units of the Model, add ?mapping=${NONE}.`);
}

/** The call with the mapping in its body, unless the client has put one there; or its refusal. */
export function inSiteTerms(model: CharterModel, call: Call, choice: string | undefined): Call | Answer {
  const { body } = call;
  if (body.includes('"mapping"') && jsonObjectIn(body.replace(/^\uFEFF/, ''))?.mapping !== undefined)
    return { ...call, isMapped: true };
  const terms = termsOf(model, choice);
  if (terms.kind !== 'found') return unclearTerms(model.name, terms);
  const opening = OPENING.exec(body)?.[0];
  if (terms.mapping === undefined || opening === undefined) return call;
  if (call.needsReceipt === true) {
    return errorAnswer(
      400,
      `A receipt covers only the body that you send, and this site has a mapping. Copy the field "mapping" of the metadata into the request, or add ?mapping=${NONE} for the names and units of the Model.`,
    );
  }
  return {
    ...call,
    isMapped: true,
    body: `${opening}"mapping":${JSON.stringify(terms.mapping)},${body.slice(opening.length)}`,
  };
}
