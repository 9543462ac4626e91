//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// The classes of a byte are byLow[low nibble] & byHigh[high nibble]. From the top bit down they are
// quote, comma, colon, bracket, opening, digit, nonZero and dot.
DATA byLow<>+0(SB)/8, $0x0606060606860604
DATA byLow<>+8(SB)/8, $0x0001104018200606
GLOBL byLow<>(SB), RODATA|NOPTR, $16

DATA byHigh<>+0(SB)/8, $0x1800180026c10000
DATA byHigh<>+8(SB)/8, $0x0000000000000000
GLOBL byHigh<>(SB), RODATA|NOPTR, $16

// A byte is white space if it equals spaces[low nibble].
DATA spaces<>+0(SB)/8, $0x0000000000000020
DATA spaces<>+8(SB)/8, $0x00000d00000a0900
GLOBL spaces<>(SB), RODATA|NOPTR, $16

#define SPLAT(value, to) \
	MOVL value, AX; \
	VMOVD AX, X0; \
	VPBROADCASTB X0, to

#define CLASSES(from, to) \
	VPSRLW $4, from, Y4; \
	VPAND Y11, Y4, Y4; \
	VPSHUFB Y4, Y9, Y4; \
	VPSHUFB from, Y8, to; \
	VPAND Y4, to, to

// STORE writes the top bits of 64 bytes to a field, and leaves them in AX and BX.
#define STORE(first, second, field) \
	VPMOVMSKB first, AX; \
	VPMOVMSKB second, BX; \
	MOVL AX, field(DI); \
	MOVL BX, (field+4)(DI)

#define NEXTCLASS(field) \
	VPADDB Y2, Y2, Y2; \
	VPADDB Y3, Y3, Y3; \
	STORE(Y2, Y3, field)

// func classify(dst *block, src *byte, n int) (unusual bool)
TEXT ·classify(SB), NOSPLIT, $0-25
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ n+16(FP), CX
	VBROADCASTI128 byLow<>(SB), Y8
	VBROADCASTI128 byHigh<>(SB), Y9
	VBROADCASTI128 spaces<>(SB), Y10
	SPLAT($0x0f, Y11)
	SPLAT($0x5c, Y12)
	SPLAT($0x20, Y13)
	VPCMPEQB X7, X7, X7
	MOVB $0, unusual+24(FP)

loop:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y1
	CLASSES(Y0, Y2)
	CLASSES(Y1, Y3)
	STORE(Y2, Y3, block_quote)

	// A carry-less product with all ones is the running parity.
	SHLQ $32, BX
	ORQ BX, AX
	VMOVQ AX, X4
	VPCLMULQDQ $0, X7, X4, X4
	VMOVQ X4, block_quoted(DI)

	NEXTCLASS(block_comma)
	NEXTCLASS(block_colon)
	NEXTCLASS(block_bracket)
	NEXTCLASS(block_opening)
	NEXTCLASS(block_digit)
	NEXTCLASS(block_nonZero)
	NEXTCLASS(block_dot)

	VPSHUFB Y0, Y10, Y2
	VPSHUFB Y1, Y10, Y3
	VPCMPEQB Y0, Y2, Y2
	VPCMPEQB Y1, Y3, Y3
	STORE(Y2, Y3, block_space)

	// As signed numbers, control characters and bytes beyond ASCII are less than a space.
	MOVQ $0, block_backslash(DI)
	MOVQ $0, block_control(DI)
	VPCMPEQB Y0, Y12, Y2
	VPCMPEQB Y1, Y12, Y3
	VPMINSB Y0, Y1, Y4
	VPCMPGTB Y4, Y13, Y4
	VPOR Y2, Y4, Y4
	VPOR Y3, Y4, Y4
	VPMOVMSKB Y4, AX
	TESTL AX, AX
	JZ next
	MOVB $1, unusual+24(FP)
	STORE(Y2, Y3, block_backslash)
	VPCMPGTB Y0, Y13, Y2
	VPCMPGTB Y1, Y13, Y3
	VPANDN Y2, Y0, Y2
	VPANDN Y3, Y1, Y3
	STORE(Y2, Y3, block_control)

next:
	ADDQ $64, SI
	ADDQ $block__size, DI
	DECQ CX
	JNZ loop
	VZEROUPPER
	RET

// func skipText(src *byte, n int) (size int, beyondASCII bool)
TEXT ·skipText(SB), NOSPLIT, $0-25
	MOVQ src+0(FP), SI
	MOVQ n+8(FP), CX
	SHLQ $6, CX
	SPLAT($0x02, Y11)
	SPLAT($0x5c, Y12)
	SPLAT($0x20, Y13)
	VPXOR Y7, Y7, Y7
	XORL DX, DX

block:
	CMPQ DX, CX
	JGE done
	VMOVDQU (SI)(DX*1), Y0
	VMOVDQU 32(SI)(DX*1), Y1

	// Flipping one bit maps a quote to a space, so that it and the control characters are the bytes up to 0x20.
	VPXOR Y0, Y11, Y2
	VPXOR Y1, Y11, Y3
	VPMINUB Y2, Y3, Y2
	VPMINUB Y2, Y13, Y3
	VPCMPEQB Y2, Y3, Y2
	VPCMPEQB Y0, Y12, Y3
	VPCMPEQB Y1, Y12, Y4
	VPOR Y3, Y2, Y2
	VPOR Y4, Y2, Y2
	VPMOVMSKB Y2, AX
	TESTL AX, AX
	JNZ done
	VPOR Y0, Y7, Y7
	VPOR Y1, Y7, Y7
	ADDQ $64, DX
	JMP block

done:
	MOVQ DX, size+16(FP)
	VPMOVMSKB Y7, AX
	TESTL AX, AX
	SETNE beyondASCII+24(FP)
	VZEROUPPER
	RET
