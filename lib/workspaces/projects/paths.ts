/** Whether `path` is `folder` or lies in it. */
export const isInFolder = (path: string, folder: string): boolean =>
  `${path}/`.startsWith(folder.endsWith('/') ? folder : `${folder}/`)
