/** # A description's setting `wrong`, whose first value is the correct protocol and whose others plant a mistake */
import type { AnyProtocol, PlantedMistake } from '../simulator/mutation/protocolChanges.ts';
import { type AnyDescription, settingValuesOf } from './description.ts';
import type { AnyConfiguration } from './roles.ts';

/** Returns `undefined` unless the configuration has such a mistake. `protocolIn` builds the protocol of another. */
export function plantedMistakeIn(
  description: AnyDescription,
  configuration: AnyConfiguration,
  protocolIn: (configuration: AnyConfiguration) => AnyProtocol,
): PlantedMistake | undefined {
  if (!description.onlyIfAsked?.includes('wrong')) return undefined;
  const [correct] = settingValuesOf(description)['wrong'] ?? [];
  const wrong = configuration.settings['wrong'];
  if (correct === undefined || wrong === undefined || wrong === correct) return undefined;
  const explanations = description.settings?.['wrong'];
  const explanation = Array.isArray(explanations) ? undefined : Object(explanations)[String(wrong)];
  const settings = { ...configuration.settings, wrong: correct };
  return {
    name: explanation ?? String(wrong),
    correctProtocol: () => protocolIn({ ...configuration, settings }),
  };
}
