#include "textflag.h"

// NARROW keeps in Y6 the words whose byte i fits. VPSHUFB looks up each byte's low four bits in the table, but
// yields zero for a byte that is not ASCII. Such a byte can follow a word that is shorter than the window.
#define NARROW(i, table) \
	VPAND   i(SI)(AX*1), Y9, Y7; \
	VPSHUFB Y7, table, Y7; \
	VPAND   Y7, Y6, Y6

// func nextCandidate(tables *vectorTables, b []byte) int
TEXT ·nextCandidate(SB), NOSPLIT, $0-40
	MOVQ           tables+0(FP), DI
	MOVQ           b_base+8(FP), SI
	MOVQ           b_len+16(FP), CX
	SUBQ           $38, CX           // lanes + window: no load passes the end of b
	XORQ           AX, AX
	VBROADCASTI128 0(DI), Y0
	VBROADCASTI128 16(DI), Y1
	VBROADCASTI128 32(DI), Y2
	VBROADCASTI128 48(DI), Y3
	VBROADCASTI128 64(DI), Y4
	VBROADCASTI128 80(DI), Y5
	VPXOR          Y8, Y8, Y8
	MOVL           $0x0f, DX
	VMOVD          DX, X9
	VPBROADCASTB   X9, Y9
	JMP            check

loop:
	PREFETCHT0 4096(SI)(AX*1)      // the processor does not prefetch across pages; this never faults
	VPSHUFB   (SI)(AX*1), Y0, Y6
	NARROW(1, Y1)
	NARROW(2, Y2)
	NARROW(3, Y3)
	NARROW(4, Y4)
	NARROW(5, Y5)
	VPCMPEQB  Y8, Y6, Y6
	VPMOVMSKB Y6, DX
	XORL      $-1, DX
	JNZ       found
	ADDQ      $32, AX

check:
	CMPQ AX, CX
	JLE  loop
	JMP  done

found:
	BSFL DX, DX
	ADDQ DX, AX

done:
	VZEROUPPER
	MOVQ AX, ret+32(FP)
	RET
