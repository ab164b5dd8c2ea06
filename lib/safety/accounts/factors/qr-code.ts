/** Draws a QR code as one path of an SVG. */

export type QrCode = { size: number; path: string }

/** `size` in modules, without a margin; a reader needs four modules around it. */
export const qrCode = async (text: string): Promise<QrCode> => {
  const { generate } = await import('lean-qr')
  const code = generate(text)
  let path = ''
  for (let y = 0; y < code.size; y += 1)
    for (let x = 0; x < code.size; x += 1) if (code.get(x, y)) path += `M${x} ${y}h1v1h-1z`
  return { size: code.size, path }
}
