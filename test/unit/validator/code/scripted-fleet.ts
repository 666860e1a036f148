import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { eventually, Flock } from '../flock.ts';
import { runPod, type Script } from './scripted-pod.ts';

/** Real validators in this process, whose training pods follow scripts. */
export async function fleetOf(size: number) {
  const flock = await Flock.make();
  const birds = await Promise.all(Array.from({ length: size }, (_, at) => flock.hatch(`flock-${at}`)));
  const members = birds.map(({ member }) => member);
  const pods: ReturnType<typeof runPod>[] = [];
  const states = () => Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
  return {
    flock,
    birds,
    apply: (model: CharterModel) =>
      flock.charter(
        members,
        [model],
        [{ model: model.uid, index: 0, of: 1, holders: members.map((one) => one.peerId) }],
      ),
    startPod(at: number, script: Script) {
      pods.push(runPod(`http://127.0.0.1:${codeAddress(members[at]!.addresses[0]!).port}`, script));
      return pods.at(-1)!;
    },
    states,
    until: (what: string, holds: (state: Awaited<ReturnType<typeof states>>[number]) => boolean) =>
      eventually(what, 45, async () => {
        const all = await states();
        return all.every((state) => state !== undefined && holds(state)) ? all : undefined;
      }),
    async [Symbol.asyncDispose]() {
      await Promise.all(pods.map((pod) => pod.kill()));
      await flock[Symbol.asyncDispose]();
    },
  };
}
