// The C interface behind standard input and output, one line for each call, so that Node and Hermes can use it.

#include <stdio.h>

#include "../../engine/tertulia_vodozemac.h"

int main(void) {
  char *line = NULL;
  size_t capacity = 0;
  while (getline(&line, &capacity, stdin) > 0) {
    char *result = tertulia_vodozemac_call(line);
    puts(result);
    fflush(stdout);
    tertulia_vodozemac_free(result);
  }
  return 0;
}
