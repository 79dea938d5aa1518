#include "clients/cli/sign_in.h"

#include <algorithm>
#include <ostream>

#include "base/digest.h"
#include "base/text.h"
#include "clients/api/signin.h"
#include "clients/cli/browser.h"
#include "clients/cli/certificates.h"
#include "clients/cli/code_listener.h"
#include "clients/cli/output.h"
#include "clients/cli/prompts.h"
#include "clients/cli/web_client.h"

namespace cli {
namespace {

// Returns a fingerprint that the server matches, or nothing if the system's CAs vouch for it.
std::optional<std::string> establishTrust(Context& context, const SignInRequest& request) {
  const ServerAddress& server = request.link.server;
  const std::string chain = fetchCertificates(server), &expected = request.link.caHash;
  for (const std::string& each : expected.empty() ? request.knownAuthorities : Words{expected}) {
    if (matchesFingerprint(chain, each)) return each;
  }
  const std::string why = whyUnknownToSystem(chain, server.host);
  if (why.empty()) return std::nullopt;
  std::string fingerprint = fingerprintToConfirm(chain);
  if (!expected.empty())
    throw std::runtime_error("cannot verify " + server.url() +
                             ": it is not a node of the cluster " + "with the CA hash " + expected +
                             ", and " + why + ". Ask an admin for a new link or the current hash");
  context.err << "Cannot verify " << server.url() << ": " << why << ".\n";
  if (!request.knownAuthorities.empty())
    context.err << "WARNING: it does not match the CA of your earlier login.\n";
  context.err << "Its fingerprint is " << fingerprint << "\n"
              << "An admin sees the right one with: docker drover whoami\n";
  if (!hasTerminal() || context.has("password-stdin"))
    throw std::runtime_error("if the fingerprint is right, pass it with --ca-hash");
  const std::string reply = base::lowered(askLine(context, "Is the fingerprint right? [y/N] "));
  if (reply != "y" && reply != "yes") throw std::runtime_error("canceled");
  return fingerprint;
}

WebClient clientTrusting(const ServerAddress& server,
                         const std::optional<std::string>& fingerprint) {
  return {server, [server, fingerprint](const std::string& chain) {
            if (fingerprint ? !matchesFingerprint(chain, *fingerprint)
                            : !whyUnknownToSystem(chain, server.host).empty())
              throw std::runtime_error("the certificate of " + server.url() +
                                       " changed during the login");
          }};
}

class SignIn {
 public:
  SignIn(Context& context, const SignInRequest& request)
      : context_(context),
        request_(request),
        fingerprint_(establishTrust(context, request)),
        web_(clientTrusting(request.link.server, fingerprint_)) {}

  api::SignedIn run() {
    const auto offer = base::decodeJson<api::SignInOptions>(web_.get("/drover/login"));
    // With tls_cert, the system's CAs have verified the server, and it names its cluster's CA.
    const std::string& expected = request_.link.caHash;
    if (!expected.empty() && !fingerprint_ && offer.caHash != expected)
      throw std::runtime_error(request_.link.server.url() +
                               " is not a node of the cluster with the CA hash " + expected);
    if (isInvited()) {
      api::InvitationSignIn asked;
      asked.invitation = request_.link.invitation;
      const auto invitation = post<api::SignedIn>("invitation", asked);
      const std::string user = printable(cellText(invitation.user));
      if (!user.empty())
        return asInvitee("", readNewPassword(context_, "New password for " + user + ": "));
      context_.err << "You are invited to " << printable(cellText(invitation.environment))
                   << " with the role " << printable(cellText(invitation.role)) << ".\n";
    }
    const auto& [name, type] = chooseProvider(offer.providers);
    if (type != "local" && type != "ldap") return withBrowser(name);
    if (type == "local" && isInvited()) return asLocalInvitee();
    const std::string user = userName("User name: ");
    return withPassword(name, user,
                        readPassword(context_, "Password for " + printable(user) + ": "));
  }

 private:
  bool isInvited() const { return !request_.link.invitation.empty(); }
  bool canAsk() const { return hasTerminal() && !context_.has("password-stdin"); }

  template <class T>
  T post(const std::string& step, const auto& body) const {
    return base::decodeJson<T>(web_.post("/drover/login/" + step, base::encodeRequest(body)));
  }

  api::SignIn common() const {
    return {request_.link.invitation, request_.certificateRequest, context_.value("env")};
  }

  api::SignedIn withPassword(const std::string& provider, const std::string& user,
                             const std::string& password) const {
    return post<api::SignedIn>("password", api::PasswordSignIn{common(), provider, user, password});
  }

  api::SignedIn asInvitee(const std::string& user, const std::string& password) const {
    return post<api::SignedIn>("invitation", api::InvitationSignIn{common(), user, password});
  }

  // Returns the provider and the user, as far as the options or an earlier login name them.
  std::pair<std::string, std::string> givenIdentity() const {
    const std::string user = context_.value("user", isInvited() ? "" : request_.knownUser);
    const size_t slash = user.find('/');
    std::string provider = slash != user.npos ? user.substr(0, slash) : user.empty() ? "" : "local";
    if (context_.value("provider", provider) == provider) return {provider, user.substr(slash + 1)};
    return {context_.value("provider"), context_.value("user")};
  }

  const api::SignInOption& chooseProvider(std::span<const api::SignInOption> all) {
    Words names;
    names.reserve(all.size());
    for (const api::SignInOption& each : all) names.push_back(printable(each.name));
    std::string name = givenIdentity().first;
    if (name.empty() && all.size() == 1) return all.front();
    if (name.empty() && !canAsk())
      throw UsageError("choose a provider with --provider: " + joined(names));
    if (name.empty()) name = askLine(context_, "Sign in with (" + joined(names) + "): ");
    const auto found = std::ranges::find(names, name);
    if (found == names.end() && (name == "local" || names.empty()))
      throw std::runtime_error("local passwords are turned off; name a provider with --provider");
    if (found == names.end())
      throw std::runtime_error("no such provider: " + name + "; the server has: " + joined(names));
    return all[static_cast<size_t>(found - names.begin())];
  }

  std::string userName(const std::string& prompt) {
    std::string name = givenIdentity().second;
    if (name.empty() && canAsk()) name = askLine(context_, prompt);
    if (name.empty()) throw UsageError("a user name is required; give it with --user");
    return name;
  }

  api::SignedIn asLocalInvitee() {
    const std::string user = userName("User name (a new one, or your existing one): ");
    const std::string password =
        readNewPassword(context_, "Password for " + printable(user) + ": ");
    try {
      return asInvitee(user, password);
    } catch (const ApiError& error) {
      if (error.status != 409) throw;
    }
    context_.err << "The user " << printable(user) << " exists. Signing in as that user.\n";
    return withPassword("", user, password);
  }

  api::SignedIn withBrowser(const std::string& provider) {
    if (context_.has("password-stdin"))
      throw UsageError(provider + " signs in with a browser, so it takes no --password-stdin");
    std::optional<CodeListener> listener;
    if (!context_.has("no-browser") && hasDesktop()) listener.emplace();
    const std::string verifier = randomSecret();
    const api::OAuthStart start{provider,
                                base::sha256(verifier),
                                {listener ? std::to_string(listener->port()) : R"("show")"}};
    const std::string url = printable(post<api::OAuthRedirect>("start", start).url);
    if (!url.starts_with("https://") && !url.starts_with("http://"))
      throw std::runtime_error("the server's response has no URL for signing in");
    context_.err << (listener ? "Sign in with your browser. If it does not open, go to:"
                              : "Open this URL in a browser, and sign in:")
                 << "\n  " << url << std::endl;
    const std::string code = listener ? codeFromBrowser(url, *listener) : pastedCode();
    return post<api::SignedIn>("finish", api::CodeSignIn{common(), code, verifier});
  }

  std::string codeFromBrowser(const std::string& url, CodeListener& listener) {
    const TemporaryDirectory directory;
    try {
      openInBrowser(url, directory);
    } catch (const std::runtime_error& error) {
      context_.err << "cannot open a browser: " << error.what() << "\n";
    }
    return listener.waitForCode();
  }

  std::string pastedCode() {
    std::string code = askHidden(context_, "Paste the code that the browser shows: ");
    std::erase_if(code, [](char each) { return std::isspace(static_cast<uint8_t>(each)); });
    return code;
  }

  Context& context_;
  const SignInRequest& request_;
  std::optional<std::string> fingerprint_;
  WebClient web_;
};

}  // namespace

api::SignedIn signIn(Context& context, const SignInRequest& request) {
  return SignIn(context, request).run();
}

}  // namespace cli
