/** Compares the status of a Model at rest with what its clients get, and follows the advice of its conditions. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { condition } from '../../cluster.ts';
import type { GatedLife, Reply } from './gated-life.ts';

const CLIENTS = 4;
const PAUSE_MS = 25;
/** A command ends with its sentence. */
const ADVICE = /murmur (?:train|promote|rollback) .*?(?=[.,;](?: |$)|$)/;

/** Waits until the status says that all pods answer with its version, and returns that version as the list has it. */
export const servedByAll = (life: GatedLife) =>
  life.until('all pods to serve one version', (status) => {
    const { ready, total } = status.serving?.validators ?? {};
    const isComplete = ready === total && total === life.replicas.flock + life.replicas.web;
    const served = status.versions?.find(({ cid }) => cid === status.servedVersion?.cid);
    return isComplete && condition({ status }, 'Serving').status === 'True' && served;
  });

/** Every pod answers at the first try, with the version of the status, and that is from the right data. Returns the figures. */
export async function checkAnswers(life: GatedLife): Promise<string> {
  // A first version passes no gate, so it can answer a second before it is measured.
  await life.until('the metrics of the served version', ({ servedVersion }) => servedVersion?.metrics);
  // An adapter can have metrics from one validator before the others have the lead that their gates need.
  await life.until('a lead of the served version', ({ servedVersion, versions }) =>
    versions?.find(({ cid, lead }) => cid === servedVersion?.cid && lead !== undefined),
  );
  const served = await servedByAll(life);
  const replies = await Promise.all((await life.endpoints()).map((pod) => life.ask(pod)));
  ok(replies.length > 0, 'the Service has no endpoint');
  for (const reply of replies) deepEqual([reply.status, reply.version], [200, served.cid], JSON.stringify(reply));
  equal(served.data?.digest, life.expectedData, `version ${served.age} is from other data than expected`);
  ok(served.metrics?.loss !== undefined, `version ${served.age} has no metrics`);
  const { heldBack, versions = [] } = (await life.model()).status ?? {};
  const held = heldBack === undefined ? '' : `, ${heldBack.age} is held back`;
  return `version ${served.age} answers with a loss of ${served.metrics.loss}${held}, stored are ${versions.map(({ age }) => age).join(' ')}`;
}

/** Runs the command that a False condition advises, and waits until that condition is no longer False. */
export async function followAdvice(life: GatedLife, type: string): Promise<void> {
  const { message } = condition(await life.model(), type);
  const [command] = ADVICE.exec(message) ?? [];
  ok(command !== undefined, `the condition ${type} advises no command: ${message}`);
  // Only the user knows where the file is.
  const words = command.replace(/(?<=^murmur train )\S+/, life.goodFile).split(' ');
  await life.done(...words.slice(1));
  await life.until(`${command} to help`, (status) => condition({ status }, type).status !== 'False');
}

/** Follows all advice but that to promote a version, which is a choice and has a step of its own. */
export async function followAllAdvice(life: GatedLife): Promise<void> {
  for (;;) {
    const { conditions = [] } = (await life.model()).status ?? {};
    const advising = conditions.find(
      ({ type, status, message }) => type !== 'Promoted' && status === 'False' && ADVICE.test(message),
    );
    if (advising === undefined) return;
    await followAdvice(life, advising.type);
  }
}

/**
 * Sends requests to all endpoints during a change, and returns the replies. None comes from weights without a certificate. If the fleets
 * have rested meanwhile, failed requests are left out.
 */
export async function underLoad(life: GatedLife, change: () => Promise<unknown>): Promise<readonly Reply[]> {
  const replies: Reply[] = [];
  const base = (await life.model()).status?.pretrained?.base?.cid;
  const { rests } = life;
  let isOver = false;
  const client = async (): Promise<void> => {
    for (; !isOver; await sleep(PAUSE_MS)) {
      if (life.isComingToRest) continue;
      for (const pod of await life.endpoints()) replies.push(await life.ask(pod));
    }
  };
  const clients = Promise.all(Array.from({ length: CLIENTS }, client));
  try {
    await change();
  } finally {
    isOver = true;
    await clients;
  }
  const wrong = replies.find(
    ({ status, version }) => status === 200 && (!version?.startsWith('bafy') || version === base),
  );
  ok(wrong === undefined, `no certified version has answered: ${JSON.stringify(wrong)}`);
  return life.rests === rests ? replies : replies.filter(({ status }) => status === 200);
}

export function checkNoneFailed(replies: readonly Reply[]): void {
  const failed = replies.filter(({ status }) => status !== 200);
  ok(replies.length > 0, 'no request was sent');
  ok(failed.length === 0, `${failed.length} of ${replies.length} requests failed: ${JSON.stringify(failed[0])}`);
}

export function checkOnlyFrom(cids: readonly string[], replies: readonly Reply[]): void {
  const other = replies.find(({ status, version = '' }) => status === 200 && !cids.includes(version));
  ok(other === undefined, `another version than ${cids.join(' or ')} has answered: ${JSON.stringify(other)}`);
}
