/** # A description's setting `wrong`, whose first value is the correct protocol and whose others plant a mistake */
import type { AnyProtocol, PlantedMistake } from '../../simulator/mutation/protocolChanges.ts';
import type { CompiledSystem } from './compiledSystem.ts';
import type { AnyConfiguration } from './roles.ts';

/** Returns `undefined` unless the configuration has such a mistake. `protocolIn` builds the protocol of another. */
export function plantedMistakeIn(
  { onlyIfAsked, settings: values, explanations }: CompiledSystem,
  configuration: AnyConfiguration,
  protocolIn: (configuration: AnyConfiguration) => AnyProtocol,
): PlantedMistake | undefined {
  if (!onlyIfAsked.includes('wrong')) return undefined;
  const [correct] = values['wrong'] ?? [];
  const wrong = configuration.settings['wrong'];
  if (correct === undefined || wrong === undefined || wrong === correct) return undefined;
  const settings = { ...configuration.settings, wrong: correct };
  return {
    name: explanations['wrong']?.[String(wrong)] ?? String(wrong),
    correctProtocol: () => protocolIn({ ...configuration, settings }),
  };
}
