using Broker.Server.Configuration.Authentication;
using Broker.Server.Security.Sasl;
using Broker.Server.Security.Tls;

namespace Broker.Server.Security;

/// <summary>What the HTTP API and the schema registry use to encrypt connections and authenticate requests.</summary>
/// <param name="Tls">Null unless <c>http.ssl.enable</c> is set.</param>
internal sealed record HttpSecurity(
    SecurityOptions Options, TlsEndpoint? Tls, Authenticator Authenticator, AuditLog Audit, TimeProvider Time);
