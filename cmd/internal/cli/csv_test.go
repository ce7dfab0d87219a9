package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCSVCellsStayText(t *testing.T) {
	for value, want := range map[string]string{
		"jane@example.org": "jane@example.org", "201": "201", "=1+1": "'=1+1", " @SUM(A1)": "' @SUM(A1)", "a;-1": "a;'-1",
		"\t=1": `\t=1`, "110169484474386276334": "'110169484474386276334", "007": "'007",
	} {
		assert.Equal(t, want, csvCell(value))
	}
}
