import { z } from 'zod';
import { BadInputError } from '../../data/index.ts';
import { labelOf } from '../answers.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { arrayOf, common, MAX_INPUTS, ParameterError, parsed } from './requests.ts';

/** The worker gets a copy of the query with each document. Together, the copies may be as large as a body. */
const MAX_QUERY_CHARACTERS = 4 * 1024 * 1024;

const document = z.union(
  [z.string(), z.object({ text: z.string() }).transform(({ text }) => text)],
  'Expected a text, or an object with "text"',
);
const request = z.object({
  ...common,
  query: z.string().min(1),
  documents: arrayOf(document, 1, MAX_INPUTS),
  top_n: z.int().min(1).optional(),
  return_documents: z.boolean().default(true),
});

/** Answers `POST /v1/rerank`, which OpenAI lacks, in the format of Cohere and Jina. @throws BadInputError, and what the predictor throws */
export async function rerankAnswer({ name, id, call, version, info, predictor, usage }: Answering): Promise<Answer> {
  const { query, documents, top_n: count, return_documents: hasTexts } = parsed(call.body, request);
  if (info.modality !== 'text' || info.labels?.length !== 1)
    throw new BadInputError(
      `Model "${name}" does not give one score for two texts. Use a cross-encoder with one label.`,
    );
  const longest = Math.floor(MAX_QUERY_CHARACTERS / documents.length);
  if (query.length > longest) {
    throw new ParameterError(
      'query',
      `With ${documents.length} documents, the query may have ${longest} characters. Shorten it, or send fewer documents.`,
    );
  }
  const pairs = documents.map((text) => [query, text] as const);
  const { values: logits, tokens } = await predictor.encode(pairs, call);
  usage.tokens(name, tokens, 0);
  const results = Array.from(logits, (logit, index) => ({ logit, index }))
    .sort((a, b) => b.logit - a.logit)
    .slice(0, count)
    .map(({ logit, index }) => ({
      index,
      relevance_score: 1 / (1 + Math.exp(-logit)),
      ...(hasTexts && { document: { text: documents[index] } }),
    }));
  const body = { model: id, results, usage: { prompt_tokens: tokens, total_tokens: tokens } };
  return { status: 200, body: JSON.stringify(body), served: labelOf(version) };
}
