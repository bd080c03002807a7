/** The payload of the measured service, of about 400 bytes. `order-rows.ts` builds the same in SQL. */
export interface Order {
  readonly id: string;
  readonly type: string;
  readonly tenant: string;
  readonly cart: string;
  readonly customer: Readonly<Record<string, string>>;
  readonly lines: readonly object[];
}

/** Returns an order with a key of its own. */
export const orderOf = (id: string): Order => ({
  id,
  type: "order.placed",
  tenant: "tenant-3",
  cart: `cart-of-${id}`,
  customer: {
    name: "Zoë Müller",
    email: "new-customer@example.com",
    address: "12 Harbour Street, Bristol",
    note: 'Ring at "Müller".\nLeave the parcel at the door.',
  },
  lines: [
    { sku: "9b74c989", title: "Linen shirt, blue", quantity: 1, cents: 4_990 },
    { sku: "c4ca4238", title: "Wool socks, three pairs", quantity: 2, cents: 1_250 },
  ],
});
