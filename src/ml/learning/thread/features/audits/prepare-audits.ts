import { type Unaudited, unauditedBySpec } from '../../../../../api/index.ts';
import { fileNameOf, notData, sha256OfData } from '../../../../data/index.ts';
import { AuditedRows } from '../../../audit/audited-rows.ts';
import { Audits } from '../../../audit/audits.ts';
import { Repeater } from '../../../audit/repeater.ts';
import { Stepper } from '../../../audit/stepper.ts';
import { termsOf } from '../../../audit/terms.ts';
import type { Claimant } from '../../../audit/types.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import { cpuSeconds } from '../../cpu-time.ts';
import { type Prepared, withProgress } from '../../prepared.ts';
import { stateBudget } from '../../state-budget.ts';

const MAX_MESSAGE_LENGTH = 512;

/**
 * The audits of a model, or why it has none.
 * @throws DataError
 */
export async function prepareAudits(context: FeatureContext, claimant: Claimant): Promise<Audits | Unaudited> {
  const { given, prepared } = context;
  const { model, log = () => {}, now = () => performance.now() } = given;
  const unaudited = unauditedBySpec(model.spec) ?? unauditedHere(prepared);
  if (unaudited !== undefined) return unaudited;
  const dataSha256 = await sha256OfData(
    given.data,
    notData(given.dataName ?? fileNameOf(model.spec.data.source)),
    given.onProgress,
  );
  const { compiled, options, tables, oversight } = prepared;
  const { uid, name, spec } = options.model;
  const { learning } = spec;
  const { batchSize, localSteps } = learning;
  const table = tables.shared;
  const { train, scaling } = context.model.rows;
  const rows = new AuditedRows({
    model: uid,
    table,
    watched: withProgress(table, options),
    rows: train,
    scaling,
    partition: spec.data.partition,
    batchSize,
    localSteps,
  });
  const stepper = new Stepper({ compiled, rows, repeating: oversight?.repeating ?? ((_, compute) => compute()) });
  const began = now();
  const repeater = new Repeater({ uid, learning, layout: compiled.layout, rows, stepper });
  const updateMilliseconds = ((now() - began) * localSteps) / 2;
  const terms = termsOf({
    model,
    effective: spec,
    dataSha256,
    base: given.base?.cid,
    table,
    task: compiled.task,
    rows: rows.digest,
    selfTest: repeater.selfTest,
  });
  return new Audits({
    name,
    claimant,
    terms,
    localSteps,
    compiled,
    rows,
    stepper,
    repeater,
    updateMilliseconds,
    now,
    log,
    budget: given.stateBudget ?? stateBudget(),
    cpuMilliseconds: given.cpuMilliseconds ?? (() => cpuSeconds() * 1000),
  });
}

function unauditedHere({ backend, compiled, inexact = compiled.inexact }: Prepared): Unaudited | undefined {
  if (backend !== 'wasm' && backend !== 'cpu') {
    const message = `The validator trains with ${backend}, whose results differ between machines. Use the default backend, without a GPU.`;
    return { reason: 'NativeRuntime', message };
  }
  return inexact === undefined ? undefined : { reason: 'InexactModel', message: inexact.slice(0, MAX_MESSAGE_LENGTH) };
}
