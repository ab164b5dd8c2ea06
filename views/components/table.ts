/**
 * A table described once: its columns give the head, the rows and the sorting of the page, and the aligned text.
 *
 *   const table = createTable<TaskRow>({
 *     class: 'plain tasks',
 *     columns: [
 *       { key: 'task', head: 'Task', text: (r) => r.type },
 *       { key: 'took', head: 'Took', text: (r) => r.took, align: 'right', sort: (r) => r.source.seconds },
 *     ],
 *   })
 *   table.html(rows)     // <table>…</table>
 *   table.text(rows)     // lines for a terminal
 */
import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import type { Drawn } from '../panels/types.ts'
import { escaped, escapedAlready } from './markup.ts'
import { columns as textLines } from './text-table.ts'

export type Column<Row> = {
  /** Names the column in `?sort=`. */
  key: string
  head: string
  /** The cell as text, and on the page where `html` is absent; without it the column is on the page alone. */
  text?: ((row: Row) => string) | undefined
  /** The cell on the page; false = only in the text. */
  html?: ((row: Drawn<Row>) => Html | string) | false | undefined
  /** The cell in a table of so many rows that only figures fit. */
  small?: ((row: Drawn<Row>) => Html | string) | undefined
  /** Sorts ascending by this value. */
  sort?: ((row: Row) => string | number) | undefined
  /** The sort value falls as the figure that is shown rises. */
  isDescending?: boolean | undefined
  align?: 'right' | undefined
  /** Classes of the cells. */
  class?: string | ((row: Drawn<Row>) => string) | undefined
  /** Classes of the head; `n` above figures without it. */
  headClass?: string | undefined
  /** The cell that names the row. */
  isRowHead?: boolean | undefined
  /** How many columns the cell takes. */
  span?: ((row: Drawn<Row>) => number) | undefined
  /** The head is for screen readers alone. */
  isHeadHidden?: boolean | undefined
  /** Widest that the column may become in the text; 32 without it. */
  most?: number | undefined
}

export type TableQuery = {
  q?: string
  sort: string
  only?: string | undefined
  site?: string | undefined
}

export type Table<Row> = {
  /** How many columns the page shows: for a cell over the whole width. */
  span: number
  /** The heads; with `asked`, those of sortable columns are links. */
  head(asked?: TableQuery): Html
  row(row: Drawn<Row>, isSmall?: boolean): Html
  /** Returns the function that renders the cells of a column. */
  cell(key: string): (row: Drawn<Row>, isSmall: boolean) => string
  html(rows: readonly Row[]): Html
  text(rows: readonly Row[]): string[]
  columns: readonly Column<Row>[]
  /** A new list in the order of `?sort=`; any other word leaves the order. */
  sorted(rows: readonly Row[], by: string): Row[]
}

export type TableOptions<Row> = {
  columns: readonly Column<Row>[]
  class?: string
  /** The heads are for screen readers alone. */
  isHeadHidden?: boolean
  /** The id of a row's element; without it `row.id`, if that is a text. */
  id?(row: Drawn<Row>): string
  /** The state of a row: its `data-is`. */
  is?(row: Drawn<Row>): string
}

export const createTable = <Row extends object>(options: TableOptions<Row>): Table<Row> => {
  const { columns, is, id: idOf = ownId } = options
  const shown = columns.filter((c) => c.html !== false).map(drawer)

  const head = (asked?: TableQuery): Html =>
    html`<tr>${columns.map((c) => (c.html === false ? '' : headOf(c, asked)))}</tr>`

  const row = (r: Drawn<Row>, isSmall = false): Html => {
    const id = idOf(r)
    let cells = ''
    for (let i = 0; i < shown.length; i++) {
      const { draw, spanOf } = shown[i]!
      cells += draw(r, isSmall)
      if (spanOf) i += spanOf(r) - 1
    }
    const attributes = `${id ? ` id="${escaped(id)}"` : ''}${is ? ` data-is="${escaped(is(r))}"` : ''}`
    return escapedAlready(`<tr${attributes}>${cells}</tr>\n`)
  }

  return {
    columns,
    span: shown.length,
    head,
    row,
    cell: (key) => drawer(columns.find((c) => c.key === key)!).draw,
    html: (rows) =>
      html`<table${options.class ? html` class="${options.class}"` : ''}><thead${options.isHeadHidden ? html` class="unseen"` : ''}>${head()}</thead><tbody>
${rows.map((r) => row(r))}</tbody></table>
`,
    text: (rows) => textLines(columns, rows),
    sorted: (rows, by) => sorted(rows, columns.find(({ key }) => key === by)?.sort),
  }
}

const ownId = (row: object): string | undefined => {
  const { id } = row as { id?: unknown }
  return typeof id === 'string' ? id : undefined
}

/** Hundreds of rows are drawn at each poll: what is the same in all of them is put together once. */
const drawer = <Row>(c: Column<Row>) => {
  const tag = c.isRowHead ? 'th scope="row"' : 'td'
  const end = c.isRowHead ? '</th>' : '</td>'
  const classes = typeof c.class === 'function' ? undefined : (c.class ?? classOf(c))
  const start = classes === undefined ? undefined : openTag(tag, classes)
  const content = c.html || ((row: Drawn<Row>) => c.text?.(row as Row) ?? '')
  const spanOf = c.span
  return {
    spanOf,
    draw(row: Drawn<Row>, isSmall: boolean): string {
      const span = spanOf ? spanOf(row) : 1
      const open = start ?? openTag(tag, (c.class as (row: Drawn<Row>) => string)(row))
      const cell = (isSmall && c.small ? c.small : content)(row)
      return `${span > 1 ? open.replace('>', ` colspan="${span}">`) : open}${escaped(cell)}${end}`
    },
  }
}

const classOf = ({ align }: Column<never>) => (align === 'right' ? 'n' : '')
const openTag = (tag: string, classes: string) =>
  classes ? `<${tag} class="${escaped(classes)}">` : `<${tag}>`

const headOf = <Row>(c: Column<Row>, asked: TableQuery | undefined): Html => {
  const classes = c.headClass ?? classOf(c)
  const start = classes ? html` class="${classes}"` : ''
  if (asked && c.sort) return sortLink(c, asked)
  if (c.head === '') return html`<td${start}></td>`
  if (c.isHeadHidden)
    return html`<th scope="col"${start}><span class="unseen">${c.head}</span></th>`
  return html`<th scope="col"${start}>${c.head}</th>`
}

/** A link, so that the table is sorted without a script too. */
const sortLink = <Row>(
  { key, head, isDescending }: Column<Row>,
  { q, sort, only, site }: TableQuery,
): Html => {
  const isSorted = sort === key || (!sort && key === 'id')
  const query = new URLSearchParams({
    ...(q && { q }),
    ...(only && { only }),
    ...(site && { site }),
    sort: key,
  })
  const order = isDescending ? 'descending' : 'ascending'
  return html`<th scope="col"${isSorted ? html` aria-sort="${order}"` : ''}><a href="?${query.toString()}" data-sort="${key}">${head}</a></th>`
}

/** Rows of the same value keep their order. */
const sorted = <Row>(rows: readonly Row[], by: Column<Row>['sort']): Row[] => {
  if (!by) return [...rows]
  const least = (a: string | number, b: string | number) => (a < b ? -1 : a > b ? 1 : 0)
  return rows
    .map((row) => ({ row, value: by(row) }))
    .sort((a, b) => least(a.value, b.value))
    .map(({ row }) => row)
}
