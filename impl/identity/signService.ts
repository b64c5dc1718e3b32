/**
 * # Signing a service file
 *
 * What an administrator's tool does when the servers of a service change; see signedService.ts. It is
 * loaded only where something is signed.
 */
import { createPrivateKey, type KeyObject, sign } from 'node:crypto';
import forge from 'node-forge';
import { UsageError } from '../commandLine/usageError.ts';
import { fromDer, toDer } from './asn1.ts';
import type { Credentials } from './certificate.ts';
import type { ServiceIdentity } from './identity.ts';
import { serviceFileText } from './identityText.ts';
import { readSigned, SIGNATURE_FORM, type SignedService, signedBytes } from './signedService.ts';

/**
 * The next service file of a service, signed by one of its administrators. Throws a {@link UsageError}
 * if those who have the present file would not believe it.
 */
export function signService(
  next: ServiceIdentity,
  present: ServiceIdentity,
  administrator: Credentials,
): SignedService {
  const unsigned = serviceFileText(next);
  const key = { key: privateKeyOf(administrator), ...SIGNATURE_FORM };
  const value = sign('sha256', signedBytes(JSON.parse(unsigned)), key).toString('base64');
  const signature = { Administrator: nameIn(present, administrator), Value: value };
  const text = `${unsigned.slice(0, -1)},"Signature":${JSON.stringify(signature)}}`;
  const signed = readSigned(text, present);
  if ('service' in signed) return signed;
  throw new UsageError(`The new service file would not be believed: it ${signed.problem}`);
}

/** Under which name the service knows an administrator: that in the key file may be another. */
const nameIn = ({ administrators }: ServiceIdentity, { endPoint, friendlyName }: Credentials) =>
  administrators?.find((one) => one.endPoint === endPoint)?.friendlyName ?? friendlyName;

export function privateKeyOf({ pkcs12, friendlyName }: Credentials): KeyObject {
  try {
    const file = forge.pkcs12.pkcs12FromAsn1(fromDer(pkcs12), true, '');
    const bags = [forge.pki.oids['pkcs8ShroudedKeyBag'], forge.pki.oids['keyBag']].flatMap(
      (type = '') => file.getBags({ bagType: type })[type] ?? [],
    );
    const key = bags.find((bag) => bag.key)?.key;
    if (key === undefined) throw new Error('it holds no key');
    const der = Buffer.from(toDer(forge.pki.privateKeyToAsn1(key)));
    return createPrivateKey({ key: der, type: 'pkcs1', format: 'der' });
  } catch (error) {
    throw new UsageError(
      `The private key of ${friendlyName} cannot be read to sign with it `
        + `(${error instanceof Error ? error.message : error})`,
    );
  }
}
