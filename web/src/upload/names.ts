// SPDX-License-Identifier: AGPL-3.0-or-later
// Pure rules for the entries of an uploaded folder. src/rules/ingest/name_rules.hpp has the same ones, and
// tests/unit/interface/upload_names.json tests both.

export type FileKind = 'audio' | 'unsupported' | 'hidden' | 'other' | 'metadata';

export const audioExtensions = [
  '.aac',
  '.adts',
  '.aif',
  '.aifc',
  '.aiff',
  '.alac',
  '.ape',
  '.asf',
  '.bwf',
  '.dsf',
  '.flac',
  '.m2a',
  '.m4a',
  '.m4b',
  '.m4r',
  '.mka',
  '.mp+',
  '.mp2',
  '.mp3',
  '.mp4',
  '.mpa',
  '.mpc',
  '.mpga',
  '.mpp',
  '.oga',
  '.ogg',
  '.opus',
  '.wav',
  '.wave',
  '.weba',
  '.webm',
  '.wma',
  '.wv',
];
const unsupportedExtensions = [
  '.aa',
  '.aa3',
  '.aax',
  '.ac3',
  '.amr',
  '.at3',
  '.au',
  '.awb',
  '.caf',
  '.dff',
  '.dts',
  '.dtshd',
  '.eac3',
  '.ec3',
  '.m4p',
  '.mid',
  '.midi',
  '.mlp',
  '.mod',
  '.mp1',
  '.ofr',
  '.ofs',
  '.oma',
  '.ra',
  '.s3m',
  '.shn',
  '.snd',
  '.spx',
  '.tak',
  '.thd',
  '.tta',
  '.voc',
  '.vqf',
  '.w64',
  '.xm',
];
const systemFolders = [
  '$recycle.bin',
  '#recycle',
  '#snapshot',
  '@eadir',
  '@recently-snapshot',
  '@recycle',
  '__macosx',
  '~snapshot',
  'lost+found',
];
/** Case matters: "Recycler" may be an album. */
const exactSystemFolders = ['RECYCLED', 'RECYCLER', 'Network Trash Folder', 'System Volume Information', 'trashbox'];

/** An ellipsis or a decimal point starts a title, not a hidden name. */
const hasHidingDot = (name: string): boolean => /^\.(?![. \d])/.test(name);

export const lowerExtension = (name: string): string => /\.[^.]*$/.exec(name)?.[0].toLowerCase() ?? '';

export function fileKind(name: string): FileKind {
  if (name.startsWith('._')) return 'metadata';
  const extension = lowerExtension(name);
  const supported = audioExtensions.includes(extension);
  if (!supported && !unsupportedExtensions.includes(extension)) return name.startsWith('.') ? 'metadata' : 'other';
  if (hasHidingDot(name)) return 'hidden';
  return supported ? 'audio' : 'unsupported';
}

/** Also true of recycle bins, snapshots and other system folders. */
export const isHiddenFolder = (name: string): boolean =>
  hasHidingDot(name) || systemFolders.includes(name.toLowerCase()) || exactSystemFolders.includes(name);

/** CUE sheets, lyrics and exported corrections: the node reads these before it plans a folder. */
export const isSidecarText = (name: string): boolean => /\.(cue|lrc)$|^kadenza\.json$/i.test(name);
export const isPicture = (name: string): boolean => /\.(jpe?g|png|gif|bmp|webp)$/i.test(name);

/** Disc and artwork folders belong to the album folder above them. */
export const isAlbumSubfolder = (name: string): boolean =>
  /(^|[^a-z])(cd|dis[ck]o?|disque|lp|side|cara|lado)[ ._-]*([0-9]+|[a-h])([^a-z0-9]|$)|^(art|artwork|covers?|scans?)$/i.test(
    name,
  );

/** "Vol. 2", "Disc Two", "02 - Live": planned with its siblings, since they may be the discs of one album. */
export const isNumberedFolder = (name: string): boolean =>
  /(^|[^a-z])(vol(umen?)?|parte?|pt|teil|cd|dis[ck]o?|disque|media|medium|tape|cassette|vinyl|record|dvd|sacd|set|act|book|chapter|libro|tomo|platte)([ ._#-]*\d{1,2}|[ ._-]+(one|two|three|four|five|six|seven|eight|nine|ten|[ivx]{1,4}|uno|dos|tres|cuatro|cinco|seis|siete|ocho|nueve|diez))([^a-z0-9]|$)|^\d{1,2}([ ._)-]+[^0-9 ._)-]|$)|^d\d{1,2}$|^(first|second|third|fourth|fifth) (dis[ck]|cd|set|part)$/i.test(
    name,
  );

/** 0: lossless; 1: it may be; 2: lossy. */
export const lossOf = (name: string): number =>
  /\.(flac|wave?|aif[fc]?|alac|ape|wv|dsf)$/i.test(name) ? 0 : /\.(m4a|mka|oga)$/i.test(name) ? 1 : 2;
