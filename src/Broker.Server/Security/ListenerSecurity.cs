using Broker.Server.Configuration.Authentication;
using Broker.Server.Security.Sasl;
using Broker.Server.Security.Tls;

namespace Broker.Server.Security;

/// <summary>What the connections of a TLS or SASL listener need for their handshakes.</summary>
internal sealed record ListenerSecurity(
    string Name,
    ListenerProtocol Protocol,
    TlsEndpoint? Tls,
    Authenticator Authenticator,
    UserSessions Sessions,
    AuditLog Audit,
    TimeProvider Time);
