/** Validators of one Model behind a transport, which answer by a function of the instance. */
import { Model } from '../../../src/api/index.ts';
import { unproxied } from '../../../src/client/pod/exchange.ts';
import type { TransportRequest } from '../../../src/lib/kube/index.ts';
import { type Cell, readRows, type TableSchema } from '../../../src/ml/data/index.ts';
import { model } from './fleet/objects.ts';

export interface MockVersion {
  /** What its metadata have besides the version. */
  readonly described: { task?: string; columns?: number; schema?: TableSchema } & Record<string, unknown>;
  readonly predict: (instance: Cell[]) => number[] | number;
}

export class MockValidators {
  readonly pods = ['a', 'b'];
  /** By their numbers. The last one is served. */
  readonly versions: Map<number, MockVersion>;
  readonly down = new Set<string>();
  readonly model: Model;
  /** The validator of each request for predictions. */
  readonly asked: string[] = [];
  /** Called before each of these requests, with its number from 1 on. */
  before: (request: number) => void = () => undefined;

  constructor(
    versions: Readonly<Record<number, MockVersion>>,
    { data, ...spec }: { readonly data?: object; readonly [field: string]: unknown } = {},
  ) {
    this.versions = new Map(Object.entries(versions).map(([age, version]) => [Number(age), version]));
    const { spec: usual } = Model.parse(model());
    this.model = { ...model(), spec: { ...usual, ...spec, data: { ...usual.data!, ...data } } };
  }

  readonly connection = {
    namespace: 'default',
    where: '-n default',
    transport: {
      host: 'h',
      refreshCredentials: () => undefined,
      close: async () => undefined,
      request: async (request: TransportRequest) => {
        const [status, answer] = this.#answer(request);
        const body = async function* () {
          yield Buffer.from(JSON.stringify(answer));
        };
        return { status, retryAfter: undefined, body: body() };
      },
    },
  };

  #answer({ path: proxied, body }: TransportRequest): readonly [number, object] {
    const { pod = '', path = '' } = unproxied(proxied) ?? {};
    if (body !== undefined) this.before(this.asked.push(pod));
    if (this.down.has(pod)) return [503, { error: 'It is down' }];
    const age = Number(/\/versions\/(\d+)/.exec(path)?.[1] ?? [...this.versions.keys()].at(-1));
    const found = this.versions.get(age);
    if (found === undefined) return [404, { error: 'No such version' }];
    const { described, predict } = found;
    const version = { cid: `cid${age}`, age };
    if (body === undefined) return [200, { version, columns: described.schema?.columns.length, ...described }];
    const { instances } = JSON.parse(String(body)) as { instances: Cell[][] };
    const classes = described.schema?.classes ?? described.classes;
    const options = { model: 'm', schema: described.schema, allowsUnknown: true, spec: {} };
    const { instances: rows, filled, unknown } = readRows(instances, options);
    const named = { ...(filled.length > 0 && { filled }), ...(unknown.length > 0 && { unknown }) };
    return [200, { version, classes, ...named, predictions: rows.map((row) => predict(row as Cell[])) }];
  }
}
