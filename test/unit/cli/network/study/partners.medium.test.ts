import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { API_VERSION, withValue } from '../../../../../src/api/index.ts';
import type { JointNetwork } from '../../../../../src/cli/network/joint-network.ts';
import { mailedFiles } from '../../../../../src/cli/network/study/mailed.ts';
import { markedVisits, markersIn } from '../../../ml/data/marked-visits.ts';
import { fileOf } from '../../../ml/learning/columns/tables.ts';
import { a, b, c, SPEC } from '../../../network/joint/owners.ts';
import { OwnerCluster } from '../owner-cluster.ts';
import { patients, scratchIo } from './patients.ts';

const INVITE = 'invite a.csv --label ill --name ward --owner a --address a.example:30401 --yes --partners';
const ANSWERS = 'ward-c-answer.json ward-b-answer.json';

const mailedBy = ({ network }: OwnerCluster): readonly string[] =>
  mailedFiles({ object: network } as JointNetwork).map(({ file, to }) => `${file} to ${to.join(', ')}`);

/** a has invited b and c, who have answered. */
async function answered({ invite = '', ofC = '', rare = 0 } = {}) {
  const { folder } = await scratchIo();
  const read = (name: string) => readFile(join(folder, name), 'utf8');
  const write = (name: string, text: string) => writeFile(join(folder, name), text);
  await write(
    'a.csv',
    patients(300, 1, (row, at) => ({ ...row, sex: at < rare ? 'rare' : row.sex })),
  );
  await write(
    'b.csv',
    patients(900, 2, (row) => ({ ...row, age: row.age + 20, sex: row.sex[0] })),
  );
  await write(
    'c.csv',
    patients(200, 3, (row, at) => ({ ...row, sex: at < 10 ? 'diverse' : row.sex })),
  );
  const [inviter, second, third] = await Promise.all([a, b, c].map((party) => OwnerCluster.start(party, folder, [])));
  onTestFinished(async () => {
    for (const one of [inviter, second, third]) await one?.[Symbol.asyncDispose]();
  });
  const invited = await inviter!.murmur(`${INVITE} b,c${invite}`);
  expect(invited.code, invited.err).toBe(0);
  await second!.murmur('accept ward-invitation.json b.csv --owner b --yes --map sex:m=male --map sex:f=female');
  const ofThird = await third!.murmur(`accept ward-invitation.json c.csv --owner c --yes${ofC}`);
  const change = async (name: string, path: string, value: unknown) =>
    write(name, JSON.stringify(withValue(JSON.parse(await read(name)), path, value)));
  return { invited, inviter: inviter!, second: second!, third: third!, ofThird, read, write, change };
}

it('makes one agreement from answers in any order, with the categories and the scaling of all', async () => {
  const { inviter, second, third, read } = await answered();
  expect([second, third].map(({ network }) => network?.spec.approved)).toEqual([undefined, undefined]);
  const made = await inviter.murmur(`train ${ANSWERS} a.csv --yes`);
  expect(made.err).toMatch(/COLUMN +YOU +B +C\n.*age: offset 70;.*categories female, male, diverse.*Send it to them/s);
  const sent = await read('ward-agreement.json');
  await inviter.murmur('train ward-b-answer.json ward-c-answer.json a.csv --yes');
  expect(await read('ward-agreement.json')).toBe(sent);

  // It remembers how b spells the sexes.
  const reviewed = await second.murmur('train ward-agreement.json b.csv', ['yes', 'yes']);
  expect(reviewed.err).toMatch(
    /COLUMN +YOU +A +C\n.*Type yes to sign.*waiting until these run murmur network train: c/s,
  );
  expect(reviewed.err).not.toMatch(/In your file, column sex/);
  expect(mailedBy(inviter)).toEqual(['ward-invitation.json to b, c', 'ward-agreement.json to b, c']);
  expect(mailedBy(second)).toEqual(['ward-b-answer.json to a, c']);
});

it.each(['--privacy epsilon=3', '--best last', '--bits 8', '--asynchronous', '--rounds 3'])(
  'refuses %s beside a manifest, which would not get it',
  async (flag) => {
    await using inviter = await OwnerCluster.start(a, (await scratchIo()).folder, []);
    const { code, err } = await inviter.murmur(`invite train.py --owner a --model model.yaml ${flag}`);
    expect([code, err]).toEqual([2, expect.stringContaining(`cannot be used with option '${flag.split(' ')[0]}`)]);
  },
);

it('keeps the flags for the file and the address when accept is repeated', async () => {
  const { second, read } = await answered();
  const accept = 'accept ward-invitation.json b.csv --owner b --yes';
  await second.murmur(`${accept} --address b.example:30402`);
  expect((await second.murmur(`${accept} --unknown chol=220`)).err).toMatch(
    /read with --unknown chol=220 --map sex:f=/,
  );
  expect(JSON.parse(await read('ward-b-answer.json')).categories.flat()).toEqual([]);
  expect(second.network?.spec.seats?.[0]?.address).toBe('b.example:30402');
  expect((await second.murmur(`${accept} --no-mapping`)).err).toMatch(/adds these .* add --map sex:f=female/);
});

it('keeps the flags for the file when invite is repeated', async () => {
  const { inviter, read } = await answered({ invite: ' --factor weight=2' });
  const first = await read('ward-invitation.json');
  expect((await inviter.murmur(`${INVITE} b,c`)).err).toContain('read with --factor weight=2');
  expect(await read('ward-invitation.json')).toBe(first);
  await inviter.murmur(`${INVITE} b,c --no-mapping`);
  expect(await read('ward-invitation.json')).not.toBe(first);
});

it('starts without a partner that does not answer, as its message says', async () => {
  const { inviter } = await answered();
  expect((await inviter.murmur('train ward-b-answer.json a.csv --yes')).err).toMatch(
    /answer of c is missing.*other --partners/s,
  );
  await inviter.murmur(`${INVITE} b`);
  expect((await inviter.murmur(`train ${ANSWERS} a.csv --yes`)).err).toContain('You have not invited c');
  expect((await inviter.murmur('train ward-b-answer.json a.csv --yes')).err).toContain('waits for b.');
});

it('refuses a site with too few rows for the privacy budget, and warns it if the Model has a lower minimum', async () => {
  const { inviter, third, write } = await answered();
  const schema = { columns: [{ name: 'age', offset: '58', factor: '0.08' }], classes: ['no', 'yes'] };
  const invite = async (privacy: object, minRows?: number) => {
    const data = { partition: 'own', label: 'ill', schema, source: { builtin: 'spambase' }, minRows };
    const spec = { data, learning: { privacy } };
    await write('m.yaml', JSON.stringify({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'ward' }, spec }));
    const { code, err } = await inviter.murmur(`${INVITE.replace('a.csv', 'b.csv')} b,c --model m.yaml`);
    expect([code, /mostly noise/.test(err)], err).toEqual([0, false]);
  };
  const accepting = async (file: string) => {
    const { code, err } = await third.murmur(`accept ward-invitation.json ${file} --owner c --yes`);
    return [code, /data.minRows is \d+|about \d+ rows is mostly noise/.exec(err)?.[0]];
  };
  await invite({ epsilon: '3' });
  expect(await accepting('c.csv')).toEqual([1, 'data.minRows is 480']);
  expect(await accepting('b.csv')).toEqual([0, undefined]);
  // A step now has 50 of the 200 rows, and nearly as much noise.
  await invite({ epsilon: '3', samplingRate: '0.25' }, 100);
  expect(await accepting('c.csv')).toEqual([0, 'about 380 rows is mostly noise']);
  await invite({ epsilon: '8', samplingRate: '0.25' });
  expect(await accepting('c.csv')).toEqual([0, undefined]);
});

it('refuses a site with a handful of rows', async () => {
  const { invited, third, write } = await answered();
  expect(invited.err).toContain('at least 30 rows at each owner');
  await write('c.csv', patients(29, 3));
  const { code, err } = await third.murmur('accept ward-invitation.json c.csv --owner c --yes');
  expect([code, err]).toEqual([1, expect.stringContaining('data.minRows is 30, but only 29 rows')]);
});

it('has nothing of one patient in its invitation, answers and agreement', async () => {
  const { inviter, second, read, write } = await answered();
  await write('a.csv', String(fileOf(markedVisits())));
  await write(
    'b.csv',
    String(fileOf(markedVisits(200)))
      .replaceAll('zzward', 'zzward2')
      .replace('patient', 'case'),
  );
  const ends = [
    await inviter.murmur(`${INVITE.replace('ill', 'diagnosis')} b --ignore remark`),
    await second.murmur('accept ward-invitation.json b.csv --owner b --yes --no-mapping'),
    await inviter.murmur('train ward-b-answer.json a.csv --yes'),
  ];
  expect(ends.map(({ err }) => err).at(-1), ends.map(({ err }) => err).join()).toContain('waits for b.');
  for (const name of ['invitation', 'b-answer', 'agreement']) {
    const { model, profile, categories, agreements, profiles } = JSON.parse(await read(`ward-${name}.json`));
    const told = [model?.spec, profile, categories, agreements?.[0].agreement.models[0].spec, profiles];
    expect([markersIn(told), JSON.stringify(told).includes('street')]).toEqual([[], false]);
  }
});

it('signs nothing for answers that do not fit, and refuses other owners and too few rows', async () => {
  const { inviter, second, third, change, ofThird } = await answered({ invite: ' --min-rows 250' });
  expect(ofThird.err).toContain('data.minRows is 250, but only 200 rows');
  expect(third.network).toBeUndefined();
  expect((await third.murmur('accept ward-invitation.json c.csv --owner d')).err).toContain(
    'is for b, c, and not for d',
  );
  expect((await second.murmur('train ward-b-answer.json b.csv')).err).toContain(
    'Send them to the owner who has invited',
  );
  await inviter.murmur(`${INVITE} b --min-rows 250`);
  await change('ward-b-answer.json', 'profile.columns', [{ name: 'other' }]);
  expect((await inviter.murmur('train ward-b-answer.json a.csv --yes')).err).toContain('not about the columns');
  await inviter.murmur(`${INVITE} b --ignore chol`);
  expect((await inviter.murmur('train ward-b-answer.json a.csv --yes')).err).toContain('answered another invitation');
  expect(inviter.network?.spec.approved).toBeUndefined();
});

it('lets no partner sign what the inviter has changed, even with --yes', async () => {
  const { inviter, second, read, write } = await answered();
  await inviter.murmur(`train ${ANSWERS} a.csv --yes`);
  const sent = await read('ward-agreement.json');
  for (const [from, to, said] of [
    ['"weight":1', '"weight":9', 'owner a: weight was 1, and becomes 9'],
    ['"owner":"c"', '"owner":"d"', 'owner d is added'],
    ['"offset":"70"', '"offset":"7"', 'offset was "70", and becomes "7"'],
  ] as const) {
    await write('ward-agreement.json', sent.replace(from, to));
    expect((await second.murmur('train ward-agreement.json b.csv --yes')).err).toContain(said);
  }
  expect(second.network?.spec.approved).toBeUndefined();
});

it('keeps the statistics of an owner back, and asks for none if the inviter gives none', async () => {
  const one = await answered({ ofC: ' --no-statistics' });
  expect(await one.read('ward-c-answer.json')).not.toContain('profile');
  expect(await one.read('ward-b-answer.json')).toContain('profile');
  const all = await answered({ invite: ' --no-statistics' });
  await all.inviter.murmur(`train ${ANSWERS} a.csv --yes`);
  for (const name of ['invitation', 'b-answer', 'agreement'])
    expect(await all.read(`ward-${name}.json`)).not.toContain('profile');
});

it('tells only what the study needs with a secure sum, and says what that is', async () => {
  const { invited, inviter, second, ofThird, read } = await answered({
    invite: ' --secure-sum --min-rows 100',
    rare: 3,
  });
  expect(invited.err).toMatch(/count as "other": 1 of sex.*comes from your rows alone: .* about its mean/s);
  expect(ofThird.err).toMatch(/further categories of sex.*diverse.*add --statistics.*would have to collude/s);
  await inviter.murmur(`train ${ANSWERS} a.csv --yes`);
  for (const name of ['invitation', 'b-answer', 'c-answer', 'agreement'])
    expect(await read(`ward-${name}.json`)).not.toMatch(/profile|bins|rare|diverse/);
  expect(await read('ward-agreement.json')).toMatch(/"minRows":100.*"secureSum":true/s);
  expect((await second.murmur('train ward-agreement.json b.csv --yes')).err).toMatch(
    /poisons the model.*waiting until these run/s,
  );
});

it('lets each owner choose to give statistics with a secure sum', async () => {
  const { inviter, second, read } = await answered({ invite: ' --secure-sum', ofC: ' --statistics' });
  expect((await inviter.murmur(`train ${ANSWERS} a.csv --yes`)).err).toMatch(/COLUMN +YOU +C\n.*male, diverse/s);
  await inviter.murmur(`${INVITE} b,c --secure-sum --statistics`);
  expect(await read('ward-invitation.json')).toMatch(/"bins".*"profile"/s);
  await inviter.murmur(`${INVITE} b,c --secure-sum --min-rows 250`);
  expect((await second.murmur('accept ward-invitation.json c.csv --owner b')).err).toContain('data.minRows is 250');
});

it('tells all owners if a repeated invitation has lost its secure sum', async () => {
  const { inviter, second } = await answered({ invite: ' --secure-sum' });
  const ends = [
    await inviter.murmur(`${INVITE} b,c`),
    await second.murmur('accept ward-invitation.json b.csv --owner b --yes'),
  ];
  for (const { err } of ends) expect(err).toContain('had a secure sum, and this one has none');
});

it('refuses what does not go with a secure sum, and --statistics where nobody is asked for any', async () => {
  const { inviter, second, write, change, ofThird } = await answered({
    invite: ' --no-statistics',
    ofC: ' --statistics',
  });
  expect(ofThird.err).toContain('--statistics has no effect, since the invitation asks for none');
  const refusalOf = async (flags: string) => (await inviter.murmur(`${INVITE} ${flags} --secure-sum`)).err;
  expect(await refusalOf('b')).toContain('learning.secureSum needs at least 3 owners');
  expect(await refusalOf('b,c --skip-absent-owners')).toContain('learning.skipAbsentOwners needs at least 4 owners');
  expect(await refusalOf('b,c,d --skip-absent-owners')).toContain('learning.skipAbsentOwners needs learning.privacy');
  expect(await refusalOf('b,c --no-common-rounds')).toContain('cannot be used with --no-common-rounds');
  const spec = { ...SPEC, learning: { commonRounds: { maxShare: '0.5' } } };
  await write(
    'model.yaml',
    JSON.stringify({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'ward' }, spec }),
  );
  expect(await refusalOf('b,c --model model.yaml')).toContain('maxShare cannot be used with learning.secureSum');
  await change('ward-invitation.json', 'model.spec.learning.secureSum', true);
  await change('ward-invitation.json', 'partners', ['b']);
  expect((await second.murmur('accept ward-invitation.json b.csv --owner b')).err).toContain('at least 3 owners');
});
