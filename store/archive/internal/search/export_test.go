package search

const MinWatermarkPage = minWatermarkPage
const PageSize = pageSize
const ReplayBatch = replayBatch

var Matches = matches

var Records = (*Archive).records
