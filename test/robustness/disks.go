package main

// disks are file systems in memory, by what lies on them: folders of the sandbox. One that shall be full gets the size of
// what is on it.
var disks = map[string]string{"stream": "nats", "checkpoint": "state", "log": "audit/" + apiserver(0)}
