/** `GET /static/:file`, compressed once for all browsers. */
import { extname } from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, gzip } from 'node:zlib'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Encoding, encodingFor } from '../compress.ts'
import { route } from './route.ts'
import { type Asset, type AssetBytes, assetsOf } from './static-files.ts'

const SERVICE_WORKER = 'service-worker.js'

/** Without the hash in its name, a file is revalidated on each request. */
export const staticFile = route(
  {
    method: 'get',
    path: paths.asset(':file'),
    scope: 'none',
    isFile: true,
    taints: false,
    summary: 'A file of the pages; it never changes under an address with a hash.',
    params: { file: 'Its name with the hash.' },
    types: ['text/css'],
  },
  async ({ c, params }, app) => {
    const { file: asked } = params
    const [, name = asked, hash] = /^(.+)\.([0-9a-f]{12})(?=\.\w+$)/.exec(asked) ?? []
    const asset = assetsOf(app.config.root).find(hash ? name + extname(asked) : asked)
    if (!asset || (hash && hash !== asset.hash)) throw new AppError('not-found', 'No such file.')
    const etag = `"${asset.hash}"`
    c.header('ETag', etag)
    c.header('Cache-Control', hash ? 'public, max-age=31536000, immutable' : 'no-cache')
    c.header('Vary', 'Accept-Encoding')
    if (c.req.header('if-none-match')?.includes(etag)) return c.body(null, 304)
    c.header('Content-Type', asset.type)
    // It lies below /static, and opens pages of the whole site.
    if (name === SERVICE_WORKER) c.header('Service-Worker-Allowed', '/')
    const packing = packingFor(asset, c.req.header('accept-encoding'))
    if (!packing) return c.body(asset.body)
    c.header('Content-Encoding', packing)
    return c.body(await packed(asset, packing))
  },
)

/** Fonts and PNG are already compressed. */
const packingFor = ({ type }: Asset, accepted: string | undefined): Encoding | undefined =>
  type.startsWith('font/') || type === 'image/png' ? undefined : encodingFor(accepted)

const pack = { br: promisify(brotliCompress), gzip: promisify(gzip) }

/** Compresses each file once per encoding, off the main thread. */
const packed = (asset: Asset, packing: Encoding): Promise<AssetBytes> => {
  const before = asset.packed.get(packing)
  if (before) return before
  const made = pack[packing](asset.body).then((body) => new Uint8Array(body))
  asset.packed.set(packing, made)
  return made
}
