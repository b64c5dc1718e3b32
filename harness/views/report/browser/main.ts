/** # The script of a report */
import type { PageBehaviour, PageData } from '../pageData.ts';
import { BehaviourView } from './behaviour.ts';
import { byId, element } from './dom.ts';
import { HistoryView } from './history.ts';
import { whenRoomChanges } from './paper.ts';

const TITLES = {
  sessions: 'Statements',
  behaviour: 'Behaviour',
  history: 'Calls of clients',
  campaign: 'Campaign',
};

const data: PageData = JSON.parse(byId('data').textContent);
const root = document.documentElement.classList;
root.add('scripted');
try {
  const isLinked = data.behaviour !== undefined && stepInAddress(data.behaviour) !== undefined;
  if (data.behaviour !== undefined) showInPage(data.behaviour);
  if (data.history !== undefined) new HistoryView(data.history);
  addSections(isLinked);
} catch (error) {
  root.remove('scripted'); // The text and the table are still there.
  throw error;
}

/** Shows the behaviour with the address and the keys of the page. */
function showInPage(behaviour: PageBehaviour): void {
  const section = byId('behaviour');
  // A page that opens with its statements has no step in its address yet.
  let isAddressed = document.getElementById('sessions') === null;
  const view = new BehaviourView(behaviour, byId('diagram'), {
    chosen: stepInAddress(behaviour),
    onChoose: (step) => isAddressed && history.replaceState(null, '', `#${step}`),
    hasFilters: true,
  });
  isAddressed = true;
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

/** Parts of a report are shown one at a time. A link to a step leads to the diagram. */
function addSections(isLinked: boolean): void {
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
  const diagram = sections.find(({ section }) => section.id === 'behaviour');
  for (const link of document.querySelectorAll('#sessions a'))
    link.addEventListener('click', () => diagram?.button.click());
  show((isLinked ? diagram : sections[0])?.section);
  if (sections.length > 1) {
    byId('sections').append(
      element('span', { class: 'choice' }, ...sections.map(({ button }) => button)),
    );
  }
}
