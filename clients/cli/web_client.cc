#include "clients/cli/web_client.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <csignal>
#include <cstring>

#include "base/fd.h"
#include "base/http.h"
#include "clients/cli/errors.h"
#include "clients/cli/owned.h"
#include "clients/cli/sockets.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

// A sign-in can wait for other sign-ins, and then for its provider.
constexpr timeval webSendTimeout{15, 0}, webReadTimeout{60, 0};
constexpr size_t maxWebResponse = 16 * 1024 * 1024;  // bytes

base::Fd connectToWeb(const ServerAddress& server) {
  addrinfo hints{}, *first = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  const std::string failure = "cannot connect to " + server.url() + ": ";
  const int error =
      ::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), &hints, &first);
  if (error != 0) throw std::runtime_error(failure + ::gai_strerror(error));
  const Owned<addrinfo, ::freeaddrinfo> addresses(first);
  int cause = 0;
  for (const addrinfo* each = first; each; each = each->ai_next) {
    base::Fd socket = openSocket(each->ai_family);
    if (socket) {
      // On Linux, the timeout for sending also limits connect().
      ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &webSendTimeout, sizeof(timeval));
      ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &webReadTimeout, sizeof(timeval));
      if (::connect(socket.get(), each->ai_addr, each->ai_addrlen) == 0) return socket;
    }
    cause = errno == EINPROGRESS ? ETIMEDOUT : errno;
  }
  throw std::runtime_error(failure + std::strerror(cause) +
                           "; check the address, and that the node has the setting web_listen");
}

// The handshake proves that the server has the key of its certificate. The caller judges chain().
class WebConnection {
 public:
  explicit WebConnection(const ServerAddress& server)
      : url_(server.url()), socket_(connectToWeb(server)) {
    // OpenSSL writes without MSG_NOSIGNAL. Unlike SIG_IGN, a handler does not reach children.
    std::signal(SIGPIPE, [](int) {});
    const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
    if (context) session_.reset(SSL_new(context.get()));
    if (!session_ || SSL_set_fd(session_.get(), socket_.get()) != 1)
      throw std::runtime_error("cannot set up TLS");
    SSL_set_min_proto_version(session_.get(), TLS1_2_VERSION);
    SSL_set_options(session_.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
    const bool isAddress = server.host.contains(':') ||
                           server.host.find_first_not_of("0123456789.") == std::string::npos;
    if (!isAddress) SSL_set_tlsext_host_name(session_.get(), server.host.c_str());
    if (const int result = SSL_connect(session_.get()); result != 1) fail(result);
  }

  std::string chain() const {
    const Owned<BIO, BIO_free> text(BIO_new(BIO_s_mem()));
    const STACK_OF(X509)* all = SSL_get_peer_cert_chain(session_.get());
    for (int i = 0; i < sk_X509_num(all); i++) {
      if (!text || PEM_write_bio_X509(text.get(), sk_X509_value(all, i)) != 1)
        throw std::runtime_error("cannot read the certificate of " + url_);
    }
    char* data = nullptr;
    const long size = BIO_get_mem_data(text.get(), &data);
    return size > 0 ? std::string(data, static_cast<size_t>(size)) : "";
  }

  void write(const std::string& bytes) {
    const int result = SSL_write(session_.get(), bytes.data(), static_cast<int>(bytes.size()));
    if (result <= 0) fail(result);
  }

  // Returns the body.
  std::string readResponse(base::MessageReader& reader) {
    std::string body;
    reader.collectInto(&body);
    while (!reader.headDone() || !reader.bodyDone()) {
      const std::string bytes = read();
      if (bytes.empty() && reader.headDone() && reader.endOfStream()) break;
      if (bytes.empty()) throw std::runtime_error(url_ + " closed the connection");
      std::string_view rest = bytes;
      if (!reader.headDone()) rest.remove_prefix(reader.feedHead(rest));
      if (reader.headDone() && !reader.bodyDone() && !rest.empty()) reader.feedBody(rest);
      if (body.size() > maxWebResponse)
        throw std::runtime_error("the response of " + url_ + " is larger than 16 MiB");
    }
    reader.collectInto(nullptr);
    return body;
  }

 private:
  std::string read() {
    char buffer[16384];
    const int got = SSL_read(session_.get(), buffer, sizeof buffer);
    if (got > 0) return {buffer, static_cast<size_t>(got)};
    if (SSL_get_error(session_.get(), got) != SSL_ERROR_ZERO_RETURN) fail(got);
    return {};
  }

  [[noreturn]] void fail(int result) const {
    const int kind = SSL_get_error(session_.get(), result);
    if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE)
      throw std::runtime_error(url_ + " did not respond in time");
    const char* reason = ERR_reason_error_string(ERR_peek_last_error());
    throw std::runtime_error("TLS with " + url_ +
                             " failed: " + (reason ? reason : "the connection was closed") +
                             "; check that this is the address of web_listen");
  }

  std::string url_;
  base::Fd socket_;
  Owned<SSL, SSL_free> session_;
};

}  // namespace

rapidjson::Document WebClient::call(const std::string& method, const std::string& path,
                                    const std::string& body) const {
  WebConnection connection(server_);
  verify_(connection.chain());
  connection.write(method + " " + path + " HTTP/1.1\r\nHost: " + server_.authority() +
                   "\r\nUser-Agent: docker-drover/" DROVER_VERSION "\r\nConnection: close\r\n" +
                   (body.empty() ? "" : "Content-Type: application/json\r\n") +
                   "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  base::MessageReader reader(base::MessageReader::Kind::response, base::HttpLimits());
  rapidjson::Document json = base::parseJson(connection.readResponse(reader));
  const int status = reader.head().status();
  if (status < 300 && json.IsObject()) return json;
  const std::string message = printable(base::text(json, "message"));
  if (!message.empty()) throw ApiError(status, "Error response from daemon: " + message);
  throw ApiError(status, server_.url() + " is not the web_listen of a drover node (status " +
                             std::to_string(status) + ")");
}

std::string fetchCertificates(const ServerAddress& server) {
  return WebConnection(server).chain();
}

}  // namespace cli
