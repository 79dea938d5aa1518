FROM busybox
COPY . /app
CMD ["/app/start"]
ARG TAG
ENV IMAGE=$TAG
