/*
 * MariaDB seeds each session from the processor's cycle counter, and some builds of Redis use it as their clock. The
 * instructions that read it are made to raise a signal, whose handler emulates them. Any other fault kills the process.
 */
#include "lockstep.h"
#include <elf.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <ucontext.h>

static void restore_default(int signal) { REAL(sigaction)(signal, &(struct sigaction){ .sa_handler = SIG_DFL }, NULL); }

static void handle(int signal, void (*handler)(int, siginfo_t *, void *)) {
  REAL(sigaction)(signal, &(struct sigaction){ .sa_sigaction = handler, .sa_flags = SA_SIGINFO }, NULL);
}

int sigaction(int signal, const struct sigaction *action, struct sigaction *before) {
  return REAL(sigaction)(signal, own_pid && signal == SIGSEGV ? NULL : action, before);
}

#if defined(__x86_64__)

static void emulate_cycle_counter(int signal, siginfo_t *info, void *context) {
  greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
  const unsigned char *code = (const unsigned char *)registers[REG_RIP];
  bool is_rdtsc = code[0] == 0x0f && code[1] == 0x31;
  bool is_rdtscp = code[0] == 0x0f && code[1] == 0x01 && code[2] == 0xf9;
  if (!is_rdtsc && !is_rdtscp) {
    restore_default(signal);
    return;
  }
  uint64_t cycles = read_cycles();
  registers[REG_RAX] = (uint32_t)cycles;
  registers[REG_RDX] = cycles >> 32;
  if (is_rdtscp) registers[REG_RCX] = 0;
  registers[REG_RIP] += is_rdtscp ? 3 : 2;
}

/* With PR_SET_TSC the instructions fault as they are. */
int patch_counter_reads(void) { return 0; }

void trap_cycle_counter(void) {
  handle(SIGSEGV, emulate_cycle_counter);
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
}

#elif defined(__aarch64__)

/*
 * Linux has PR_SET_TSC here only since 6.12, and not for the frequency. So breakpoints replace the instructions in the
 * memory of the server's executable. Its shared libraries stay as they are.
 */

/* `mrs x0, cntfrq_el0`. With IS_COUNT it reads `cntvct_el0`, and TARGET has the number of the register. */
#define READ_COUNTER 0xd53be000u
#define IS_COUNT 0x40u
#define TARGET 0x1fu
#define OPERANDS (IS_COUNT | TARGET)
#define ZERO_REGISTER 31
/* `brk #0x1f00`. The operands of the replaced instruction are added to its immediate value. */
#define IMMEDIATE_SHIFT 5
#define BREAKPOINT (0xd4200000u | 0x1f00u << IMMEDIATE_SHIFT)
#define CYCLES_PER_SECOND 1000000000

static void emulate_cycle_counter(int signal, siginfo_t *info, void *context) {
  mcontext_t *machine = &((ucontext_t *)context)->uc_mcontext;
  uint32_t instruction = *(const uint32_t *)machine->pc;
  if ((instruction & ~(OPERANDS << IMMEDIATE_SHIFT)) != BREAKPOINT) {
    restore_default(signal);
    return;
  }
  uint32_t operands = instruction >> IMMEDIATE_SHIFT, target = operands & TARGET;
  if (target != ZERO_REGISTER) machine->regs[target] = operands & IS_COUNT ? read_cycles() : CYCLES_PER_SECOND;
  machine->pc += sizeof instruction;
}

static int patch_instruction(uint32_t *instruction) {
  size_t page_bytes = getpagesize();
  void *page = (void *)((uintptr_t)instruction / page_bytes * page_bytes);
  if (mprotect(page, page_bytes, PROT_READ | PROT_WRITE) < 0) return -1;
  *instruction = BREAKPOINT | (*instruction & OPERANDS) << IMMEDIATE_SHIFT;
  __builtin___clear_cache((char *)instruction, (char *)(instruction + 1));
  return mprotect(page, page_bytes, PROT_READ | PROT_EXEC);
}

/* Reads the sections, because an executable segment also holds constants, which may look like these instructions. */
static int patch_sections(int executable) {
  Elf64_Ehdr header;
  Elf64_Shdr section;
  if (pread(executable, &header, sizeof header, 0) != sizeof header || header.e_shnum == 0) return FAIL(ENOEXEC);
  uintptr_t base = getauxval(AT_ENTRY) - header.e_entry;
  for (int index = 0; index < header.e_shnum; index++) {
    off_t offset = header.e_shoff + index * sizeof section;
    if (pread(executable, &section, sizeof section, offset) != sizeof section) return FAIL(ENOEXEC);
    if (!(section.sh_flags & SHF_EXECINSTR)) continue;
    uint32_t *code = (uint32_t *)(base + section.sh_addr), *end = code + section.sh_size / sizeof *code;
    for (; code < end; code++)
      if ((*code & ~OPERANDS) == READ_COUNTER && patch_instruction(code) < 0) return -1;
  }
  return 0;
}

int patch_counter_reads(void) {
  int executable = open("/proc/self/exe", O_RDONLY);
  if (executable < 0 || patch_sections(executable) < 0) return -1;
  return close(executable);
}

void trap_cycle_counter(void) { handle(SIGTRAP, emulate_cycle_counter); }

#else
#error "Only x64 and arm64 are supported."
#endif
