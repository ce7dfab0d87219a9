package vlogs

import (
	"bufio"
	"maps"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnswersAreReadLineByLineHoweverTheyArrive(t *testing.T) {
	read := func(answer string) (rows []Row, err error) {
		err = ReadRows(iotest.DataErrReader(iotest.OneByteReader(strings.NewReader(answer))), func(r Row) error {
			rows = append(rows, maps.Clone(r))
			return nil
		})
		return rows, err
	}
	rows, err := read("{\"a\":\"1\"}\n\n{\"a\":\"2\"}")
	require.NoError(t, err)
	assert.Equal(t, []Row{{"a": "1"}, {"a": "2"}}, rows)
	_, err = read("{\"a\":\"1\"}\n{\"a\":")
	assert.ErrorContains(t, err, "unexpected EOF")
	err = ReadRows(strings.NewReader(strings.Repeat("x", MaxRow+1)), func(Row) error { return nil })
	assert.ErrorIs(t, err, bufio.ErrTooLong)
}
