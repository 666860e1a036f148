/** The port for the training pods and serving pods of Models with `code`. It is open once the charter has such a Model for this validator. */
import type { FastifyInstance } from 'fastify';
import { errorMessage } from '../../lib/base/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import { Wakeup } from '../wakeup.ts';
import type { Code } from './build-code.ts';
import { codeAddress, createCodeServer } from './server.ts';
import type { Predictors } from './serving/build-predictors.ts';

export interface CodePortComponents extends Pick<ValidatorContext, 'options' | 'world' | 'charter'> {
  /** Absent on a server. */
  readonly code: Pick<Code, 'callerOf' | 'areExpected'> | undefined;
  readonly predictors: Pick<Predictors, 'callerOf' | 'areExpected'>;
  readonly uploads: OpenUpload;
}

export interface CodePort extends Service {
  /** Why it cannot be opened. */
  readonly problem: () => string | undefined;
}

export function buildCodePort({ options, world, charter, code, predictors, uploads }: CodePortComponents): CodePort {
  let http: FastifyInstance | undefined;
  let problem: string | undefined;
  const modelOf = (tokenDigest: string) => charter()?.models.find((one) => one.code?.tokenDigest === tokenDigest);
  const listen = async (): Promise<void> => {
    if (http !== undefined || !(code?.areExpected() || predictors.areExpected())) return;
    const server = createCodeServer({
      callerOf(tokenDigest) {
        const model = modelOf(tokenDigest);
        return model && code?.callerOf(model);
      },
      predictorOf(tokenDigest, id) {
        const model = modelOf(tokenDigest);
        return model && predictors.callerOf(model, id);
      },
      uploads,
    });
    const address = codeAddress(options.listen);
    try {
      await server.listen(address);
      http = server;
      problem = undefined;
    } catch (error) {
      problem = `The validator cannot open port ${address.port} for training pods: ${errorMessage(error).slice(0, 300)}`;
      await server.close();
    }
  };
  const wakeup = new Wakeup(world.sleep);
  return {
    problem: () => problem,
    onCharter: () => wakeup.wake(),
    loops: [{ what: 'open the port for the pods of code', everyMs: 2_000, wakeup, run: listen }],
    stop: async () => http?.close(),
  };
}
