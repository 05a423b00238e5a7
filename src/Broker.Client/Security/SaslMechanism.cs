namespace Broker.Client.Security;

/// <summary>How a client proves its identity.</summary>
public enum SaslMechanism
{
    /// <summary>SCRAM-SHA-256: proves knowledge of the password without sending it.</summary>
    ScramSha256,

    /// <summary>SCRAM-SHA-512: proves knowledge of the password without sending it.</summary>
    ScramSha512,

    /// <summary>Sends the password itself; use it only with TLS.</summary>
    Plain,

    /// <summary>Sends an OAuth 2.0 access token; use it only with TLS.</summary>
    OAuthBearer,
}
