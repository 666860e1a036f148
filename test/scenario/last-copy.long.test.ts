/** Fleets, validators and private Models are deleted with default settings. What had no other copy is there afterwards, and nothing else. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PersistentVolumeClaim, Secret } from '../../src/lib/kube/index.ts';
import { type Model, ValidatorNode } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, Home } from './cluster.ts';
import { adviceOf, loansCsv, lossSteps, object } from './losses.ts';

const namespace = 'default';
let home: Home;
const { shell, modelWhere, hasReason, atRest } = lossSteps(() => home);

beforeAll(async () => {
  home = await Home.make();
  await writeFile(join(home.folder, 'loans.csv'), loansCsv());
  await writeFile(join(home.folder, 'ask.csv'), 'income,debt\n0.9,0.1\n');
  await home.done('up', '--cluster', 'embedded', '--no-manifest');
  await shell(`kubectl create configmap rows --from-file=data.csv=${join(process.cwd(), 'data/digits.csv.gz')}`);
}, patient(300_000));
afterAll(() => home.remove());

/** Waits until only these validators have an object, a volume or a key. */
const areLeft = (...names: readonly string[]) =>
  eventually(`only ${names.join(', ') || 'nothing'} to be left`, 120, async () => {
    const lists = await Promise.all(
      [ValidatorNode, PersistentVolumeClaim, Secret].map((kind) =>
        home.client.list(kind as typeof Secret, { namespace }),
      ),
    );
    const all = lists.flatMap(({ items }) =>
      items.map(({ metadata }) => metadata.name.replace(/-(data|stake|identity)$/, '')),
    );
    expect([...new Set(all)].sort()).toEqual(names);
    return true;
  });

/** The command of a page that begins with these words. */
async function documented(page: string, start: string): Promise<string> {
  return new RegExp(`(?<=^    )${start}.*`, 'm').exec(await readFile(`docs/${page}.md`, 'utf8'))![0];
}

const isReady = (model: Model) => condition(model, 'Ready').status === 'True';

describe('a Model whose fleet is deleted', { timeout: patient(600_000) }, () => {
  let [cid, answer] = ['', ''];
  const ask = () => shell('murmur predict loans --file ask.csv -o csv 2>/dev/null');

  async function answersAsBefore(): Promise<void> {
    const { status } = await atRest('loans');
    expect([status?.servedVersion?.cid, status?.lostVersion]).toEqual([cid, undefined]);
    expect(await ask()).toBe(answer);
    await shell(`murmur pull loans --version ${cid} --out "$(mktemp -d ./pulled-XXXX)/loans"`);
  }

  test('is taken over by a fleet of the same name, with the same keys', async () => {
    await home.apply(object('ValidatorFleet', 'tern', { replicas: 3 }));
    await shell('murmur train loans.csv --label outcome --network default');
    // Each validator holds only a part.
    await shell(`kubectl patch mdl loans --type merge -p '{"spec":{"shards":{"count":3,"replicas":1}}}'`);
    await modelWhere('loans', 'to have three shards', ({ status }) => status?.shards?.summary === '3/3');
    cid = (await atRest('loans')).status!.servedVersion!.cid;
    answer = await ask();
    const keys = () => shell(`kubectl get vn -o jsonpath='{.items[*].status.stake.publicKey}'`);
    const before = await keys();

    await shell('kubectl delete vf tern --cascade=foreground');
    await modelWhere('loans', 'to name its volumes', (model) =>
      /kept on the volumes of tern-0, tern-1, tern-2/.test(condition(model, 'Ready').message),
    );
    await home.apply(object('ValidatorFleet', 'tern', { replicas: 3 }));
    await answersAsBefore();
    expect(await keys()).toBe(before);
  });

  test('is taken over by a smaller fleet of another name, after which the old volumes go', async () => {
    await shell('kubectl delete vf tern && kubectl wait vn --all --for=delete --timeout=5m');
    await hasReason('loans', 'Ready', 'ScaledToZero');
    await home.apply(object('ValidatorFleet', 'flock', { replicas: 2 }));
    await areLeft('flock-0', 'flock-1');
    await answersAsBefore();
  });

  test('keeps nothing for a validator whose copies others have', async () => {
    await shell('kubectl scale vf flock --replicas=1');
    await areLeft('flock-0');
  });

  test('is lost once the user gives its volumes up', async () => {
    await shell('kubectl delete vf flock --cascade=foreground');
    await hasReason('loans', 'Ready', 'ScaledToZero');
    await shell(await documented('operations/volumes', 'kubectl delete pvc'));
    await hasReason('loans', 'Replicated', 'VersionLost');
    await areLeft();
    await shell('kubectl delete mdl loans');
  });
});

test('the outputs of code outlast a replaced validator and a smaller fleet', {
  timeout: patient(600_000),
}, async () => {
  const script = [
    'import numpy as np, murmuration',
    'train = lambda w, round: murmuration.Trained({"w": (w["w"] + 1) / 2}, rows=100)',
    'murmuration.serve({"w": np.zeros(4)}, train, lambda w: {"loss": float(((w["w"] - 1) ** 2).sum())}, rounds=2)',
    '(murmuration.outputs() / "result.txt").write_text("a week of work")',
  ];
  await mkdir(join(home.folder, 'code'));
  await writeFile(join(home.folder, 'code/train.py'), script.join('\n'));
  await shell(`murmur train code/train.py --name mine --python "${await numpyPython()}"`);
  await shell(`kubectl patch mdl mine --type merge -p '{"spec":{"shards":{"replicas":1}}}'`);
  await shell('kubectl delete vn trainers-0 && kubectl scale vf trainers --replicas=1');
  await modelWhere('mine', 'to name the kept files', ({ status }) =>
    status?.warnings?.some((one) => /of trainers-1 are on kept volumes.*scale that fleet up/.test(one)),
  );
  await shell('kubectl scale vf trainers --replicas=2');
  await eventually('both files to be pulled', 120, async () => {
    const files = await shell('rm -rf mine; murmur pull mine >/dev/null 2>&1; ls mine/outputs/*/result.txt');
    return files.trim().split('\n').length === 2;
  });
  await shell('kubectl delete vf trainers --cascade=foreground && kubectl delete mdl mine');
  await areLeft();
});

describe('a private Model', { timeout: patient(600_000) }, () => {
  const spec = {
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
    learning: { privacy: { epsilon: '3', steps: 100 } },
    versions: { everyAge: 50 },
    shards: { replicas: 1 },
  };
  const fleet = { replicas: 2, template: { spec: { data: { configMap: 'rows' } } } };
  const isDone = (name: string) =>
    modelWhere(
      name,
      'to serve after its last step',
      (model) =>
        isReady(model) &&
        condition(model, 'Learning').reason === 'PrivacyBudgetSpent' &&
        condition(model, 'Replicated').status === 'True' &&
        (model.status?.version?.age ?? 0) >= (model.status?.updates ?? 0) &&
        model.status?.servedVersion,
    );

  test('answers with the same version after kubectl delete -f and apply -f, and spends nothing more', async () => {
    await writeFile(
      join(home.folder, 'all.json'),
      object('Model', 'mail', spec) + object('ValidatorFleet', 'tern', fleet),
    );
    await shell('kubectl apply -f all.json');
    const first = await isDone('mail');
    expect(first.status?.privacy).toMatchObject({ spentSteps: 100, spentByRows: first.status?.privacy?.spentEpsilon });

    // First only the Model, so that running validators see it go.
    await shell('kubectl delete mdl mail');
    await eventually('validators to drop it', 60, async () => (await home.status('tern-0')).models.length === 0);
    await shell('kubectl delete -f all.json --ignore-not-found --cascade=foreground && kubectl apply -f all.json');
    const { status } = await isDone('mail');
    expect(status).toMatchObject({ keptUid: first.metadata.uid, privacy: first.status!.privacy });
    expect(status?.servedVersion?.cid).toBe(first.status?.servedVersion?.cid);
    await shell(`murmur pull mail --version ${first.status?.servedVersion?.cid}`);
  });

  test('gets no step under another name, until the owner allows the total', async () => {
    await shell('kubectl delete mdl mail');
    await home.apply(object('Model', 'again', spec));
    const refused = await hasReason('again', 'Ready', 'PrivacyBudgetExceeded');
    await eventually('validators to ask for steps', 60, async () =>
      /"holder"/.test(JSON.stringify(await home.status('tern-1'))),
    );
    expect(await shell('murmur status || true')).toMatch(/its rows have spent 2\.99\d in all Models/);
    expect((await hasReason('again', 'Learning', 'PrivacyBudgetExceeded')).status?.privacy?.spentSteps).toBe(0);
    await shell(adviceOf(refused, 'Ready'));
    const { spec: raised, status } = await isDone('again');
    expect(Number(status?.privacy?.spentByRows)).toBeCloseTo(Number(raised.learning.privacy?.totalEpsilon), 1);
  });

  test('comes back from its record, and goes for good with it', async () => {
    await shell(await documented('guides/privacy', 'kubectl get configmap -l'));
    expect((await isDone('mail')).status?.keptUid).toBeDefined();
    await shell('kubectl delete vf tern --cascade=foreground && kubectl delete mdl --all');
    await areLeft('tern-0', 'tern-1');
    await shell(await documented('guides/privacy', 'kubectl delete configmap -l'));
    await shell('kubectl delete configmap -l murmuration.dev/kept-model');
    await areLeft();
    await home.apply(object('Model', 'mail', spec));
    await hasReason('mail', 'Ready', 'PrivacyBudgetExceeded');
    await shell('kubectl delete mdl mail');
  });

  test('answers without the files that were sent to it, and spends nothing when they are sent again', async () => {
    const sent = object('Model', 'sent', {
      ...spec,
      learning: { privacy: { ...spec.learning.privacy, otherRows: 'sent' } },
    });
    const send = async () => {
      for (const name of ['tern-0', 'tern-1'])
        await shell(`murmur own-data sent ${join(process.cwd(), 'data/digits.csv.gz')} --validator ${name}`);
      return (await isDone('sent')).status!;
    };
    await home.apply(object('ValidatorFleet', 'tern', { replicas: 2 }));
    await home.apply(sent);
    await hasReason('sent', 'Ready', 'DataUnreachable');
    const { servedVersion, privacy } = await send();

    await shell('kubectl delete mdl sent');
    await eventually('validators to drop it', 60, async () => (await home.status('tern-0')).models.length === 0);
    await home.apply(sent);
    const waiting = await modelWhere(
      'sent',
      'to answer without rows',
      (model) =>
        condition(model, 'Serving').status === 'True' && /spends nothing/.test(condition(model, 'Learning').message),
    );
    expect(condition(waiting, 'Ready').message).toContain('Send it a file with murmur own-data');
    expect(await send()).toMatchObject({ servedVersion: { cid: servedVersion!.cid }, privacy });
    await shell('kubectl delete vf tern --cascade=foreground && kubectl delete mdl sent');
    await shell('kubectl delete configmap -l murmuration.dev/kept-model');
    await areLeft();
  });
});

test('down --cluster current asks once, and leaves only the ledger of a private Model', {
  timeout: patient(300_000),
}, async () => {
  const spec = {
    data: { source: { builtin: 'digits' }, partition: 'own' },
    learning: { privacy: { epsilon: '3', steps: 100, otherRows: 'post' } },
  };
  const fleet = { replicas: 1, template: { spec: { data: { configMap: 'rows' } } } };
  await writeFile(
    join(home.folder, 'post.yaml'),
    `${object('Model', 'post', spec)}\n---\n${object('ValidatorFleet', 'tern', fleet)}`,
  );
  await shell('kubectl apply -f post.yaml');
  await modelWhere('post', 'to have a version', ({ status }) => status?.version);
  const down = 'murmur down --cluster current --manifest post.yaml';
  await expect(shell(down)).rejects.toThrow('the Model post');
  await shell(`${down} --yes`);
  await areLeft();
  expect(await shell('kubectl get configmap murmuration-privacy-ledger -o yaml')).toContain('"model":"post"');
  await home.done('up', '--no-manifest');
});

test('a namespace with a Model and its fleet can still be deleted', { timeout: patient(300_000) }, async () => {
  await shell('kubectl create namespace ward');
  await home.apply(object('ValidatorFleet', 'tern', { replicas: 2 }), 'ward');
  await shell('murmur train loans.csv --label outcome --network default -n ward');
  await shell('kubectl delete vf tern -n ward --cascade=foreground && kubectl get pvc tern-0-data -n ward');
  await shell('kubectl delete namespace ward');
});
