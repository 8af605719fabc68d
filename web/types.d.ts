// SPDX-License-Identifier: Apache-2.0
// Types that the page's modules share. Only scripts/check-web reads this file.

/** The content of an element. Arrays are flattened; null and false are skipped. */
type Content = Node | string | number | false | null | undefined | Content[];

/** The value of an attribute, or a listener for the event of that name. */
type Attribute = string | number | boolean | null | undefined | ((event: Event) => unknown);

interface Column<Item> {
  name: string;
  cell: (item: Item) => Content;
  /** Whether narrow screens leave the column out. */
  aside?: boolean;
}

/** A name and its value. A fact without a value is not shown. */
type Fact = [name: string, value: Content];

interface Session extends Api.WhoAmI {
  isAdmin: boolean;
  maySubmit: boolean;
}

/** The route `#/name/id?query` and the signed-in user. `id` is empty for a list. */
interface Place {
  name: string;
  id: string;
  query: URLSearchParams;
  session: Session;
}

interface View {
  title: string;
  content: Content;
  /** Reads the view's data again: after each event in `follows`, and every ten seconds. */
  refresh?: () => Promise<void>;
  follows?: string[];
  close?: () => void;
}

/** A server-sent event, or `begun` or `lost` for the state of the connection. */
interface LiveEvent {
  name: string;
  data?: unknown;
}
