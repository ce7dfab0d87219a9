package search

const MinWatermarkPage = minWatermarkPage
const PageSize = pageSize
const ReplayBatch = replayBatch

var Matches = matches

var Records = (*Archive).records

// Counted returns a query that is read as the deriver reads, in pages of the given size.
func Counted(q Query, page int) Query {
	q.countFirst, q.page = true, page
	return q
}
