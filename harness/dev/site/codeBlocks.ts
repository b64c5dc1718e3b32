/** # Renders the manual's code blocks, whose attributes are meant for the test that runs them */
import type { Markdown } from './markdownIt.ts';

export function codeBlocks({ renderer: { rules }, utils }: Markdown): void {
  const { fence } = rules;
  rules['fence'] = (tokens, index, ...rest) => {
    const token = tokens[index];
    if (token === undefined || fence === undefined) return '';
    const [language = '', ...attributes] = token.info.replace(/ skip="[^"]*"/, '').split(' ');
    if (language === 'console' || token.content.startsWith('$ ')) {
      return renderSession(utils.escapeHtml(token.content), attributes.includes('input'));
    }
    const name = / (?:file|from)=(\S+)/.exec(token.info)?.[1];
    const caption = name ? `<div class="file-name">${utils.escapeHtml(name)}</div>` : '';
    token.info = [language, ...attributes.filter((each) => each.startsWith('at='))].join(' ');
    return caption + fence(tokens, index, ...rest);
  };
  rules['code_inline'] = (tokens, index) => {
    const code = tokens[index]?.content ?? '';
    const isOption = /^--[\w-]+$/.test(code);
    // Without `v-pre`, Vue would evaluate double braces.
    return `<code v-pre${isOption ? ' class="option"' : ''}>${utils.escapeHtml(code)}</code>`;
  };
}

/** Renders commands and their output. The copy button skips the elements of the class `vp-copy-ignore`. */
function renderSession(html: string, isInput: boolean): string {
  const [first = '', ...parts] = html
    .trimEnd()
    .split(isInput ? /(?<=^&gt; )(.*\n?)/m : /(?<=^\$ )((?:.*\\\n)*.*\n?)/m);
  const output = (text: string) => `<span class="vp-copy-ignore">${text}</span>`;
  const rest = parts.map((part, index) => {
    if (index % 2 === 1) return output(part);
    // A copied line break would run the last command as soon as it is pasted.
    const command = index === parts.length - 2 ? part.replace(/\n$/, output) : part;
    return `<span class="command">${command}</span>`;
  });
  return `<div class="language-console"><button title="Copy the commands" class="copy"></button><span class="lang"></span><pre v-pre tabindex="0"><code>${output(first)}${rest.join('')}</code></pre></div>`;
}
