// SPDX-License-Identifier: Apache-2.0
// Types that the page's modules share. Only scripts/check-web reads this file.

/** The content of an element. Arrays are flattened; null and false are skipped. */
type Content = Node | string | number | false | null | undefined | Content[];

/** The value of an attribute, or a listener for the event of that name. */
type Attribute = string | number | boolean | null | undefined | ((event: Event) => unknown);

interface Column<Item> {
  name: Content;
  cell: (item: Item) => Content;
  /** Whether narrow screens leave the column out. */
  aside?: boolean;
  /** `wraps` for text of any length, `narrow` for controls. */
  kind?: "wraps" | "narrow";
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
  /** Replaces the title, once the view knows the name of what it shows. */
  rename: (title: string) => void;
}

interface View {
  title: string;
  content: Content;
  /** Buttons beside the heading. */
  actions?: Content;
  /**
   * Reads the view's data again: after each event in `follows`, after each change that the user
   * makes, and every ten seconds.
   */
  refresh?: () => Promise<void>;
  /** Names of the server's events, or `tick` for every two seconds. */
  follows?: string[];
  close?: () => void;
}

/** A server-sent event, or one of the states of the connection that `follow` reports. */
interface LiveEvent {
  name: string;
  data?: unknown;
}

/** One page of any list of the API. */
interface ListPage<Item> {
  items: Item[];
  next_cursor: Api.NextCursor;
}

type Witness = NonNullable<Api.Health["witnesses"]>[number];

/** A row of the task list, or a stage of a pipeline. */
type Work = Api.TaskInfo | Api.Set;

/** The members of a submission, without its input and files. */
interface Submission {
  module_id: string;
  function?: string;
  /** JSON as it was typed, because JavaScript numbers cannot represent all 64-bit integers. */
  args?: string;
  argv?: string[];
  env?: Record<string, string>;
  limits?: object;
  success_codes?: number[];
  running_clock?: boolean;
  verification: object;
  [member: string]: unknown;
}
