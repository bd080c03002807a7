import { lookup as dnsLookup } from "node:dns";
import { BlockList, isIPv4, isIPv6, type LookupFunction } from "node:net";

/** The URL leads to this machine, a private network, or the services of a cloud provider. */
export class PrivateAddressError extends Error {
  override readonly name = "PrivateAddressError";
}

/** From IANA's registry of special-purpose addresses. */
const special4 = subnets("ipv4", [
  ...["0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12"],
  ...["192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24"],
  ...["203.0.113.0/24", "224.0.0.0/4", "240.0.0.0/4"],
]);
/** Contains all public IPv6 addresses. The others are local, or other notations for IPv4 addresses. */
const global6 = subnets("ipv6", ["2000::/3"]);
const special6 = subnets("ipv6", ["2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20"]);

function subnets(family: "ipv4" | "ipv6", ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const range of ranges) {
    const [network = "", bits] = range.split("/");
    list.addSubnet(network, Number(bits), family);
  }
  return list;
}

/** Whether an address is not public. Also true for a text that is not an IP address. */
export function isPrivateAddress(address: string): boolean {
  const plain = address.replace(/%.*$/, "");
  if (isIPv4(plain)) return special4.check(plain, "ipv4");
  return !isIPv6(plain) || !global6.check(plain, "ipv6") || special6.check(plain, "ipv6");
}

/**
 * Resolves a name for a connection, and fails if it leads to a private address. Checking it earlier would not help: the next
 * lookup may give another address.
 */
export const publicLookup: LookupFunction = (hostname, options, callback) => {
  dnsLookup(hostname, { ...options, all: true }, (error, addresses) => {
    if (error !== null) return callback(error, []);
    const found = addresses.find(({ address }) => isPrivateAddress(address));
    if (found !== undefined) {
      return callback(
        new PrivateAddressError(`${hostname} leads to the private address ${found.address}.`),
        [],
      );
    }
    const [first] = addresses;
    if (options.all === true || first === undefined) return callback(null, addresses);
    callback(null, first.address, first.family);
  });
};
