/** The items with the same name, in the order of their first. */
export const groupBy = <Item>(items: readonly Item[], nameOf: (item: Item) => string): Item[][] => [
  ...Map.groupBy(items, nameOf).values(),
];
