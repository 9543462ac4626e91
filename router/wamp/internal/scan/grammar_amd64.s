//go:build !purego

#include "go_asm.h"
#include "textflag.h"

#define G R8       // *grammar
#define M DI       // *block
#define SRC SI     // the bytes of M
#define OPEN R9    // grammar.open
#define STRING R10 // bytes from an opening quote up to the one before the closing quote
#define DICT R11   // bytes whose innermost container is a dictionary; an opening bracket is inside
#define WITHIN R12 // bytes up to the end of the value
#define WRONG R13  // bytes that violate a rule
#define ZERO R14

// BEHIND replaces each bit of x by the next higher bit that is not in skip. It overwrites CX.
#define BEHIND(x, skip, carry) \
	MOVQ x, CX; \
	ORQ skip, CX; \
	CMPB ZERO, carry(G); \
	ADCQ CX, x; \
	SETCS carry(G); \
	ANDNQ x, skip, x

// SHIFT moves each bit of x to the next byte.
#define SHIFT(x, carry) \
	CMPB ZERO, carry(G); \
	ADCQ x, x; \
	SETCS carry(G)

// func checkBlocks(state *grammar, blocks *block, src *byte, n int) (end int)
TEXT ·checkBlocks(SB), NOSPLIT, $0-40
	MOVQ state+0(FP), G
	MOVQ blocks+8(FP), M
	MOVQ src+16(FP), SRC
	MOVQ grammar_open(G), OPEN
	MOVQ $-1, WITHIN
	XORL ZERO, ZERO
	MOVQ ZERO, end+32(FP)

block:
	MOVQ block_quoted(M), STRING
	XORQ grammar_inString(G), STRING
	MOVQ block_control(M), WRONG
	ANDQ STRING, WRONG

	// The middle of a long string changes no state.
	MOVQ ZERO, block_unchecked(M)
	LEAQ 1(STRING), AX
	ORQ block_quote(M), AX
	ORQ WRONG, AX
	JZ next
	MOVQ STRING, AX
	SARQ $63, AX
	MOVQ AX, grammar_inString(G)

	// Brackets match. BX has those that are left. In ASCII, bit 1 means opening and bit 5 curly.
	BTL $0, OPEN
	SBBQ DICT, DICT
	ANDNQ block_bracket(M), STRING, BX
	JZ values

bracket:
	TZCNTQ BX, CX
	MOVBLZX (SRC)(CX*1), AX
	MOVL OPEN, DX
	TESTB $2, AL
	JZ closing
	BTL $5, AX
	ADCQ OPEN, OPEN
	BTQ $(const_MaxDepth+1), OPEN
	JCS unsure

changed:
	XORL OPEN, DX
	ANDL $1, DX
	NEGQ DX
	SHLXQ CX, DX, DX
	XORQ DX, DICT
	BLSRQ BX, BX
	JNZ bracket
	JMP values

closing:
	SHRL $5, AX
	XORL OPEN, AX
	TESTB $1, AL
	JNZ unsure
	SHRQ $1, OPEN
	CMPQ OPEN, $1
	JNE changed
	BLSMSKQ BX, WITHIN
	LEAQ 1(SRC)(CX*1), AX
	SUBQ src+16(FP), AX
	MOVQ AX, end+32(FP)

values:
	// AX: an element begins after each comma, and after an opening bracket unless a closing one follows.
	MOVQ block_space(M), R15
	ANDNQ block_comma(M), STRING, AX
	BEHIND(AX, R15, grammar_comma)
	ANDNQ block_opening(M), STRING, BX
	BEHIND(BX, R15, grammar_opening)
	MOVQ block_bracket(M), CX
	XORQ block_opening(M), CX
	ANDNQ BX, CX, BX
	ORQ BX, AX

	// An element of a dictionary begins with a string. Colons follow those strings, and nothing else.
	SHIFT(DICT, grammar_dict)
	ANDQ AX, DICT
	MOVQ block_quote(M), DX
	ANDNQ DICT, DX, CX
	ORQ CX, WRONG
	BEHIND(DICT, STRING, grammar_key)
	BEHIND(DICT, R15, grammar_keyEnd)
	ANDNQ block_colon(M), STRING, BX
	XORQ BX, DICT
	ORQ DICT, WRONG
	BEHIND(BX, R15, grammar_colon)
	ORQ BX, AX

	// R15: atoms are all other bytes. BX: their first bytes.
	ORQ STRING, R15
	ORQ DX, R15
	ORQ block_comma(M), R15
	ORQ block_colon(M), R15
	ORQ block_bracket(M), R15
	NOTQ R15
	MOVQ R15, BX
	SHIFT(BX, grammar_atom)
	ANDNQ R15, BX, BX
	MOVQ BX, block_atomStart(M)

	// A string, container or atom begins each element and follows each colon, and begins nowhere else.
	ANDQ STRING, DX
	ANDNQ block_opening(M), STRING, CX
	ORQ CX, DX
	ORQ BX, DX
	XORQ DX, AX
	ORQ AX, WRONG

	// Skip [1-9][0-9]*(\.[0-9]+)? of each number or literal. Refuse a second dot; the caller validates the rest.
	MOVQ block_digit(M), R11
	MOVQ block_nonZero(M), AX
	ANDQ BX, AX
	XORQ AX, BX
	BEHIND(AX, R11, grammar_whole)
	MOVQ R11, DX
	SHRQ $1, DX
	ANDQ block_dot(M), DX
	ANDQ AX, DX
	XORQ DX, AX
	BEHIND(DX, R11, grammar_fraction)
	ORQ DX, AX
	ANDQ R15, AX
	ORQ BX, AX
	ANDQ WITHIN, AX
	MOVQ AX, block_unchecked(M)
	ANDQ block_dot(M), DX
	ORQ DX, WRONG

	TESTQ WITHIN, WRONG
	JNZ unsure
	CMPQ OPEN, $1
	JEQ done

next:
	ADDQ $64, SRC
	ADDQ $block__size, M
	DECQ n+24(FP)
	JNZ block

done:
	MOVQ OPEN, grammar_open(G)
	RET

unsure:
	MOVQ $const_Unsure, end+32(FP)
	RET
