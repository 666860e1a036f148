import type { FastifyInstance } from 'fastify';
import { noSuchModel } from '../../ml/serving/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { refuse } from '../json-server.ts';
import type { RoundHistories } from './loops/common-rounds/history/round-histories.ts';
import type { Tasks } from './model-tasks.ts';

export interface StudyOptions {
  readonly charter: () => Charter | undefined;
  readonly tasks: Pick<Tasks, 'get'>;
  readonly histories: Pick<RoundHistories, 'of'>;
}

type Named = { Params: { name: string } };

/** What the report of a study and the curves of `pull` need: `GET /v1/models/<name>/rounds` and `/alone`. */
export function serveStudy(http: FastifyInstance, { charter, tasks, histories }: StudyOptions): void {
  const modelNamed = (name: string) => charter()?.models.find((one) => one.name === name);
  http.get<Named>('/v1/models/:name/rounds', async ({ params: { name } }, reply) => {
    const model = modelNamed(name);
    return model === undefined ? refuse(reply, 404, noSuchModel(name)) : histories.of(model.uid);
  });
  http.get<Named>('/v1/models/:name/alone', async ({ params: { name } }, reply) => {
    const model = modelNamed(name);
    if (model === undefined) return refuse(reply, 404, noSuchModel(name));
    const alone = tasks.get(model.uid)?.alone ?? 'none';
    if (alone === 'none') return refuse(reply, 404, `Model "${name}" has no learning.baseline with common rounds.`);
    return alone === 'unfinished' ? refuse(reply, 503, `The copy of model "${name}" is not trained yet.`) : alone;
  });
}
