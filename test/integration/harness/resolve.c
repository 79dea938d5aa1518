// Prints a line for each argument: the addresses that the C library finds for that name.

#include <netdb.h>
#include <stdio.h>

int main(int count, char** names) {
  for (int i = 1; i < count; i++) {
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
    printf("%s", names[i]);
    if (getaddrinfo(names[i], NULL, &hints, &found) != 0) found = NULL;
    for (struct addrinfo* each = found; each; each = each->ai_next) {
      char text[64];
      getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
      printf(" %s", text);
    }
    printf("\n");
  }
}
