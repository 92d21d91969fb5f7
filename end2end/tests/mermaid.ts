// Checks shared Markdown with Mermaid's own parser. As a command: `node end2end/tests/mermaid.ts FILE...`.
import { readFileSync } from 'node:fs';
import MarkdownIt from 'markdown-it';
import mermaid from 'mermaid';

/** The source of each Mermaid diagram, as a Markdown parser finds it. */
export function diagramsOf(markdown: string): string[] {
  const tokens = new MarkdownIt().parse(markdown, {});
  return tokens.filter(({ type, info }) => type === 'fence' && info === 'mermaid').map(({ content }) => content);
}

/** Rejects unless the Markdown has a diagram, and Mermaid reads each as a sequence diagram without a warning. */
export async function parseDiagrams(markdown: string): Promise<void> {
  const diagrams = diagramsOf(markdown);
  if (diagrams.length === 0) throw new Error(`This Markdown has no Mermaid diagram:\n${markdown}`);
  for (const diagram of diagrams) {
    const { diagramType, warnings } = await mermaid.parse(diagram);
    if (diagramType !== 'sequence' || warnings.length > 0) {
      throw new Error(`Mermaid reads a diagram of the type ${diagramType}, with the warnings ${JSON.stringify(warnings)}:\n${diagram}`);
    }
  }
}

if (import.meta.main) {
  for (const file of process.argv.slice(2)) {
    try {
      await parseDiagrams(readFileSync(file, 'utf8'));
      console.log(`accepted: ${file}`);
    } catch (error) {
      console.error(`refused: ${file}\n${String(error)}`);
      process.exitCode = 1;
    }
  }
}
