package serve

import "github.com/mintlog/mintlog/test/framework/commandline"

var program = commandline.Of(Commands)
