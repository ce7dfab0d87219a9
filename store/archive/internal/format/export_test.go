package format

const DigestSize = digestSize
const MaxFieldName = maxFieldName
const MaxKeys = maxKeys
const MaxLine = maxLine
const ShrunkField = shrunkField
