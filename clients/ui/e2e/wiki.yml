# A stack that the screens deploy twice, to have revisions.
services:
  web:
    image: busybox
    init: true
    command: [sleep, 1d]
    environment:
      TITLE: ${TITLE}
