import { createContext, Script } from 'node:vm';

/** Compiles an untrusted Jinja template. */
export async function limitedTemplate(source: string): Promise<(variables: Record<string, unknown>) => string> {
  const { Template } = await import('@huggingface/jinja');
  return (variables) =>
    new Script('work()').runInContext(createContext({ work: () => new Template(source).render(variables) }), {
      timeout: 2000,
    });
}
