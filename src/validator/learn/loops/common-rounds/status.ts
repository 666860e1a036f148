/** What a validator reports of its rounds. Pure. */
import { type CommonRoundsStatus, MAX_LISTED_MEMBERS } from '../../../../api/index.ts';
import type { Group } from './agreement/group.ts';
import type { Member } from './agreement/member.ts';
import {
  figureOf,
  isStoppedForHarm,
  type Participation,
  type RunRules,
  type State,
  trainedRounds,
} from './rules/state.ts';
import { testedOf } from './rules/test-totals.ts';

const NOTABLE_WAIT_MS = 10_000;

export function progressOf(
  state: State,
  rules: RunRules,
  group: Group,
): Pick<CommonRoundsStatus, 'round' | 'members' | 'best' | 'optimizerBeganAgain' | 'summed' | 'endedUntrained'> {
  const names = new Set([...group.voters, ...state.members].map(({ name }) => name));
  const fullRounds = ({ rounds, shortened = 0 }: Participation): number => rounds - shortened;
  const members = [...names]
    .sort()
    .map(
      (name) =>
        state.members.find((one) => one.name === name) ?? {
          name,
          rounds: 0,
          ...(rules.masks === undefined && { share: 0 }),
        },
    )
    .sort((a, b) => (names.size > MAX_LISTED_MEMBERS ? fullRounds(a) - fullRounds(b) : 0))
    .map((one: Participation) => ({ ...one, ...(one.share && { share: Number(one.share.toPrecision(4)) }) }));
  const figure = state.best && figureOf(state.best, rules.best);
  const best = state.best && {
    round: trainedRounds({ ...state, result: state.best }, rules),
    ...(figure !== undefined && { loss: String(Number(figure.toPrecision(4))) }),
    without: members
      .flatMap(({ name }) => (state.best?.members.includes(name) ? [] : name))
      .slice(0, MAX_LISTED_MEMBERS),
  };
  const round = trainedRounds(state, rules);
  const forgotten = round - (state.moments?.steps ?? round);
  return {
    round,
    members: members.slice(0, MAX_LISTED_MEMBERS),
    ...(best && { best }),
    ...(forgotten > 0 && { optimizerBeganAgain: forgotten + 1 }),
    ...(state.isOver && best === undefined && { endedUntrained: true }),
    ...(rules.masks && { summed: summedOf(state) }),
  };
}

export function summedOf(state: State): NonNullable<CommonRoundsStatus['summed']> {
  const { rows, harmful, endedBy, leftOut, totals } = state.summed ?? {};
  const tested = totals && testedOf(totals);
  return {
    ...(rows && { rows }),
    ...(harmful && { harmful }),
    ...(isStoppedForHarm(state) && { stoppedForHarm: true }),
    ...(endedBy && { endedBy: endedBy.slice(0, MAX_LISTED_MEMBERS) }),
    ...(leftOut && { leftOut: leftOut.slice(0, MAX_LISTED_MEMBERS) }),
    ...(tested && { tested }),
  };
}

export function waitOf(
  waiting: Member['waiting'],
  group: Group,
  now: number,
): Pick<CommonRoundsStatus, 'waitingFor' | 'lacksQuorum'> {
  if (waiting === undefined || waiting.peers.length === 0 || now - waiting.since < NOTABLE_WAIT_MS) return {};
  return { waitingFor: namesOf(waiting.peers, group), ...(waiting.lacksQuorum && { lacksQuorum: true }) };
}

export function namesOf(peers: readonly string[], { voters, followers }: Group): string[] {
  const names = [...voters, ...followers].flatMap(({ peerId, name }) => (peers.includes(peerId) ? name : []));
  return [...new Set(names)].sort().slice(0, MAX_LISTED_MEMBERS);
}
