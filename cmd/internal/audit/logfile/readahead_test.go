package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadAhead(t *testing.T) {
	text := make([]byte, 2*aheadBlocks*aheadBlockSize+1)
	_, err := rand.NewChaCha8([32]byte{}).Read(text)
	require.NoError(t, err)
	for _, size := range []int{0, 1, aheadBlockSize, aheadBlockSize + 1, len(text)} {
		for _, end := range []error{io.EOF, io.ErrUnexpectedEOF, errors.New("damaged")} {
			t.Run(fmt.Sprintf("%d bytes, then %v", size, end), func(t *testing.T) {
				ahead := readAhead(io.MultiReader(iotest.HalfReader(bytes.NewReader(text[:size])), iotest.ErrReader(end)))
				defer ahead.Close()
				read, _ := io.ReadAll(ahead)
				assert.True(t, bytes.Equal(text[:size], read))
				_, err := ahead.Read(make([]byte, 1))
				assert.Equal(t, end, err)
			})
		}
	}
}
