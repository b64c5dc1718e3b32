/** # The script of a report */
import type { PageBehaviour, PageData } from '../pageData.ts';
import { BehaviourView } from './behaviour.ts';
import { byId, element } from './dom.ts';
import { HistoryView } from './history.ts';
import { whenRoomChanges } from './paper.ts';

const TITLES = { behaviour: 'Behaviour', history: 'Calls of clients', campaign: 'Campaign' };

const data: PageData = JSON.parse(byId('data').textContent);
const root = document.documentElement.classList;
root.add('scripted');
try {
  if (data.behaviour !== undefined) showInPage(data.behaviour);
  if (data.history !== undefined) new HistoryView(data.history);
  addSections();
} catch (error) {
  root.remove('scripted'); // The text and the table are still there.
  throw error;
}

/** Shows the behaviour with the address and the keys of the page. */
function showInPage(behaviour: PageBehaviour): void {
  const section = byId('behaviour');
  const view = new BehaviourView(behaviour, byId('diagram'), {
    chosen: stepInAddress(behaviour),
    onChoose: (step) => history.replaceState(null, '', `#${step}`),
    hasFilters: true,
  });
  view.focus();
  whenRoomChanges(() => view.layOut());
  addEventListener('keydown', (event) => section.hidden || view.press(event));
  addEventListener('hashchange', () => {
    const step = stepInAddress(behaviour);
    if (step !== undefined) view.choose(step);
  });
}

/** The step that the address names, as in `report.html#12`. */
function stepInAddress({ steps }: PageBehaviour): number | undefined {
  const step = /^#(\d+)$/.exec(location.hash)?.[1];
  return step !== undefined && Number(step) < steps.length ? Number(step) : undefined;
}

/** Parts of a report are shown one at a time. */
function addSections(): void {
  const sections = Object.entries(TITLES).flatMap(([id, title]) => {
    const section = document.getElementById(id);
    return section === null
      ? []
      : [{ section, button: element('button', { type: 'button' }, title) }];
  });
  const show = (chosen: HTMLElement | undefined): void => {
    for (const { section, button } of sections) {
      section.hidden = section !== chosen;
      button.setAttribute('aria-pressed', String(section === chosen));
    }
  };
  for (const { section, button } of sections) {
    button.addEventListener('click', () => {
      show(section);
      dispatchEvent(new Event('resize')); // It had no room until now.
    });
  }
  show(sections[0]?.section);
  if (sections.length > 1) {
    byId('sections').append(
      element('span', { class: 'choice' }, ...sections.map(({ button }) => button)),
    );
  }
}
