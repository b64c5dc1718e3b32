/** # Completes an example: doc comments leave out the imports from this package */
import { parseModule } from '../../site/syntax.ts';
import { blocks } from '../markdown.ts';
import type { Api } from './readApi.ts';

export function withImports({ entries }: Api, example: string): string {
  const used = new Set(parseModule('example.ts', example).references.map(({ name }) => name));
  const imports = new Map<string, readonly string[]>();
  for (const { name, kind, importPaths } of entries) {
    const [path] = importPaths;
    if (path === undefined || !used.has(name)) continue;
    imports.set(path, [...(imports.get(path) ?? []), kind === 'type' ? `type ${name}` : name]);
  }
  const lines = [...imports].map(
    ([path, names]) => `import { ${names.toSorted().join(', ')} } from '${path}';`,
  );
  return blocks(lines.join('\n'), example);
}
