import { createContext, Script } from 'node:vm';
import { errorMessage } from '../../../lib/base/index.ts';
import { type JinjaValue, limitedText, STEP, TemplateBudget } from './template-budget.ts';

/** The largest templates have about 20,000 characters. */
const MAX_SOURCE = 2 ** 17;
/** The budget ends a template long before this, unless single steps are slow. */
const TIMEOUT_MS = 5000;
/** The library makes all methods of a text when one is asked for. */
const METHODS_COST = 8 * STEP;
/** The filters whose result can be many times as large as their inputs. Jinja's `text * number` is not implemented. */
const MULTIPLYING = new Set<unknown>(['join', 'replace', 'indent', 'tojson']);

/** A node of the syntax tree. The type `Evaluated` is ours, and stands for a `result` that is known. */
interface Node {
  readonly type: string;
  readonly value?: unknown;
  readonly object?: Node;
  readonly property?: Node;
  readonly operand?: Node;
  readonly filter?: Node;
  readonly callee?: Node;
  readonly args?: readonly Node[];
  readonly result?: JinjaValue;
}

interface Scope {
  set(name: string, value: unknown): void;
}

/** The part of @huggingface/jinja that is used. Some of it is private, so the tests must pass with each new version. */
interface Library {
  readonly Template: new (source: string) => { readonly parsed: Node; render(variables: object): string };
  readonly Environment: new () => Scope;
  readonly Interpreter: new (
    scope: Scope,
  ) => {
    run(program: Node): JinjaValue;
    evaluate(node: Node | undefined, scope: Scope): JinjaValue;
    evaluateArguments(args: readonly Node[], scope: Scope): [JinjaValue[], Map<string, JinjaValue>];
    applyFilter(operand: JinjaValue, filter: Node, scope: Scope): JinjaValue;
    renderBlock(statements: readonly Node[], scope: Scope): string;
  };
}

/**
 * Returns a function that renders an untrusted Jinja template with limited time, memory and output, or throws.
 * A timeout alone would not do, because a single call of `range` or `join` can exhaust the heap, which ends the process.
 * @param hasDate whether `strftime_now` is defined
 */
export async function limitedTemplate(
  source: string,
  timeoutMs = TIMEOUT_MS,
  hasDate = true,
): Promise<(variables: object) => string> {
  const library = (await import('@huggingface/jinja')) as unknown as Library;
  const Interpreter = meteredInterpreter(library);
  let program: Node | undefined;
  const render = (variables: object): string => {
    if (source.length > MAX_SOURCE) throw new RangeError(`it has more than ${MAX_SOURCE} characters`);
    program ??= new library.Template(source).parsed;
    const budget = new TemplateBudget();
    const scope = new library.Environment();
    for (const [name, value] of Object.entries({ ...variables, ...globalsOf(library, budget, hasDate) }))
      scope.set(name, value);
    return String(new Interpreter(scope, budget).run(program).value);
  };
  // node:vm is no sandbox here. It only interrupts synchronous code.
  const context = createContext({ render });
  const script = new Script('render(variables)');
  return (variables) => {
    const before = process.threadCpuUsage();
    // On a busy machine, the time can pass while this thread hardly runs. That is no fault of the template or the request.
    for (let timeout = timeoutMs; ; timeout *= 2) {
      try {
        return script.runInContext(Object.assign(context, { variables }), { timeout });
      } catch (error) {
        const { user, system } = process.threadCpuUsage(before);
        const isTimeout = (error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
        if (!isTimeout || (user + system) / 1000 >= timeoutMs / 2) throw error;
      }
    }
  };
}

/** Why a template cannot be parsed; undefined if it can. */
export async function syntaxErrorIn(source: string): Promise<string | undefined> {
  const { Template } = (await import('@huggingface/jinja')) as unknown as Library;
  try {
    return void new Template(source);
  } catch (error) {
    return errorMessage(error).slice(0, 200);
  }
}

function globalsOf({ Template }: Library, budget: TemplateBudget, hasDate: boolean): object {
  return {
    ...{ true: true, false: false, none: null, True: true, False: false, None: null },
    raise_exception(message: unknown): never {
      throw new Error(String(message));
    },
    ...(hasDate && {
      strftime_now: (format: unknown) => new Template('{{ strftime_now(format) }}').render({ format: String(format) }),
    }),
    range(...bounds: readonly unknown[]): readonly number[] {
      const [start = 0, stop = 0, step = 1] = (bounds.length === 1 ? [0, ...bounds] : bounds).map(Number);
      const length = Math.max(0, Math.ceil((stop - start) / step));
      budget.require(length * STEP);
      return Array.from({ length }, (_, at) => start + at * step);
    },
  };
}

/** An interpreter that pays for each step, and for the size of each value that it handles. */
function meteredInterpreter({ Interpreter }: Library) {
  const evaluated = (result: JinjaValue): Node => ({ type: 'Evaluated', result });
  return class extends Interpreter {
    readonly #budget: TemplateBudget;

    constructor(scope: Scope, budget: TemplateBudget) {
      super(scope);
      this.#budget = budget;
    }

    override evaluate(node: Node | undefined, scope: Scope): JinjaValue {
      if (node?.result !== undefined) return node.result;
      const result = this.#step(node, scope);
      this.#budget.spend(this.#budget.sizeOf(result));
      return result;
    }

    override renderBlock(statements: readonly Node[], scope: Scope): string {
      this.#budget.spend(STEP * (1 + statements.length));
      return limitedText(super.renderBlock(statements, scope));
    }

    override applyFilter(operand: JinjaValue, filter: Node, scope: Scope): JinjaValue {
      if (!MULTIPLYING.has(filter.callee?.value)) return super.applyFilter(operand, filter, scope);
      const [positional, named] = this.evaluateArguments(filter.args ?? [], scope);
      this.#budget.requireProduct(operand, [...positional, ...named.values()]);
      const args = [
        ...positional.map(evaluated),
        ...[...named].map(([key, value]) => ({
          type: 'KeywordArgumentExpression',
          key: { value: key },
          value: evaluated(value),
        })),
      ];
      return super.applyFilter(operand, { ...filter, args }, scope);
    }

    #step(node: Node | undefined, scope: Scope): JinjaValue {
      this.#budget.spend(STEP);
      if (node?.operand !== undefined && node.filter?.value === 'length')
        return super.applyFilter(this.#container(node.operand, scope), node.filter, scope);
      if (node?.object === undefined) return super.evaluate(node, scope);
      const object =
        node.property?.type === 'SliceExpression'
          ? this.evaluate(node.object, scope)
          : this.#container(node.object, scope);
      const member = super.evaluate({ ...node, object: evaluated(object) }, scope);
      const { value: method } = member;
      if (typeof method !== 'function' || member !== object.builtins?.get('replace')) return member;
      const value = (args: readonly JinjaValue[]): unknown => {
        this.#budget.requireProduct(object, args.slice(1, 2));
        return method(args, scope);
      };
      return Object.create(member, { value: { value } });
    }

    /** Looking into a variable does not cost its size, or `messages[index]` in a loop would cost the square of it. */
    #container(node: Node, scope: Scope): JinjaValue {
      const result = node.type === 'Identifier' ? this.#step(node, scope) : this.evaluate(node, scope);
      if (typeof result.value === 'string') this.#budget.spend(METHODS_COST + result.value.length);
      return result;
    }
  };
}
