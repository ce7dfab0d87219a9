package checker

const RowsTogether = rowsTogether
const UnbatchedRows = unbatchedRows

var ReadDay = readDay
