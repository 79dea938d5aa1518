// Each test is a process, in which Criterion initializes libgit2. That parses all of the system's
// certificates, which takes longer than most tests. Only the diffs of <criterion/new/assert.h> need
// libgit2, and no test uses them, so these functions replace its own.

extern "C" int git_libgit2_init() {
  return 1;
}

extern "C" int git_libgit2_shutdown() {
  return 0;
}
