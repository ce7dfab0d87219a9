package deriver

const ChunkRows = chunkRows
