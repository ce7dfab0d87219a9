package controller

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/compat/surface"
)

// A released reason that is renamed is no longer in the list, and one that is removed does not compile.
func TestReleasedReasonsKeepTheirNames(t *testing.T) {
	assert.Subset(t, surface.Released(t)["reason"], []string{
		reasonReady, reasonNotEnrolled, reasonKindNotServed, reasonNameConflict, reasonProgressing, reasonFailed, reasonNotServed,
		reasonSourceFailed, reasonRefused, reasonTooMany, reasonUndeclared, reasonForeignSecret, reasonForeignRole, reasonGrantRefused,
		reasonFormatFailed, reasonKeptByChart, reasonNotInValues, reasonTakenAway, reasonStillWorks, reasonRemoved, reasonNotSeeded,
		reasonPasswordChanged, reasonNotGranted, reasonBootstrapOwner, reasonMintRequired, reasonWeakerFormat,
	})
}
