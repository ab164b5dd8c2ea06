/** Shares the rows between the band and the news among services, guests and nodes. */

/** So many rows of 45 px fit on a screen of 1024 × 768. */
const ROWS = 11
const MOST_COLUMNS: GridCounts = { services: 3, names: 4, nodes: 2 }
/** The guests keep these rows however many services there are. */
const NAME_ROWS = 2

export type GridCounts = { services: number; names: number; nodes: number }

const rowsFor = (part: keyof GridCounts, count: number): number =>
  Math.ceil(count / MOST_COLUMNS[part])

/** How many services and names fit. Services come first, because they are what people use. */
export const shareRoom = (wanted: GridCounts): Omit<GridCounts, 'nodes'> => {
  const free = ROWS - rowsFor('nodes', wanted.nodes)
  const names = rowsFor('names', wanted.names)
  const most = free - Math.min(names, NAME_ROWS)
  const services = Math.min(rowsFor('services', wanted.services), most)
  return {
    services: services * MOST_COLUMNS.services,
    names: (free - services) * MOST_COLUMNS.names,
  }
}

/** The widest tiles come first, because they cut the fewest names. */
const GRIDS: readonly GridCounts[] = [
  { services: 2, names: 2, nodes: 1 },
  { services: 2, names: 3, nodes: 1 },
  { services: 3, names: 3, nodes: 1 },
  { services: 3, names: 3, nodes: 2 },
]

/** The columns of each part, and the rows that all of them then take. */
export const chooseGrid = (shown: GridCounts): { columns: GridCounts; rows: number } => {
  const countRows = ({ services, names, nodes }: GridCounts): number =>
    Math.ceil(shown.services / services) +
    Math.ceil(shown.names / names) +
    Math.ceil(shown.nodes / nodes)
  const columns = GRIDS.find((grid) => countRows(grid) <= ROWS) ?? MOST_COLUMNS
  return { columns, rows: countRows(columns) }
}
