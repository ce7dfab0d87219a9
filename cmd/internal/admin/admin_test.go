package admin

import (
	"flag"

	"github.com/mintlog/mintlog/test/framework/commandline"
)

var program = commandline.Of(Commands)

var update = flag.Bool("update", false, "write the golden files anew")
